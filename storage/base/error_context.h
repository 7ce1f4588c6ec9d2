// Says what was being done when an error occurred.
#ifndef TRIREME_STORAGE_BASE_ERROR_CONTEXT_H_
#define TRIREME_STORAGE_BASE_ERROR_CONTEXT_H_

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"

namespace trireme {

// Returns a status with the same code, and the message "context: message". It
// has no ErrorReason, because that described the inner operation. OK stays OK.
inline absl::Status WithContext(absl::string_view context,
                                const absl::Status& status) {
  return {status.code(), absl::StrCat(context, ": ", status.message())};
}

}  // namespace trireme

#endif  // TRIREME_STORAGE_BASE_ERROR_CONTEXT_H_
