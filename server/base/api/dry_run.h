// What a call that only asks whether it would succeed is answered when it would
// (docs/reference/contract.md#dry-runs).
#ifndef TRIREME_SERVER_BASE_API_DRY_RUN_H_
#define TRIREME_SERVER_BASE_API_DRY_RUN_H_

#include "absl/status/status.h"
#include "storage/base/errors.h"

namespace trireme {

inline absl::Status DryRunSucceeded() {
  return MakeError(ErrorReason::kDryRunOperation,
                   "Request would have succeeded, but DryRun flag is set.");
}

}  // namespace trireme

#endif  // TRIREME_SERVER_BASE_API_DRY_RUN_H_
