// LineSplitter cuts bytes that come in pieces into lines.
//
// One thread.
#ifndef TRIREME_SERVER_DELIVERY_CHANNELS_LINE_SPLITTER_H_
#define TRIREME_SERVER_DELIVERY_CHANNELS_LINE_SPLITTER_H_

#include <cstddef>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"

namespace trireme {

class LineSplitter {
 public:
  using TakeLine = absl::FunctionRef<absl::Status(absl::string_view line)>;

  // The longest record, in base64, fits.
  static constexpr size_t kLineBytesMax = 96U << 20;

  // Lines come without their line break, and blank lines are left out. Errors:
  // those of `take`, and ResourceExhausted.
  absl::Status Add(absl::string_view bytes, TakeLine take);
  // Passes on a last line that has no line break.
  absl::Status Finish(TakeLine take) { return Add("\n", take); }

 private:
  std::string unfinished_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_DELIVERY_CHANNELS_LINE_SPLITTER_H_
