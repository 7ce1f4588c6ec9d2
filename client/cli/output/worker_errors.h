// Decides which of a Consumer's errors a worker reports while it runs.
#ifndef TRIREME_CLIENT_CLI_OUTPUT_WORKER_ERRORS_H_
#define TRIREME_CLIENT_CLI_OUTPUT_WORKER_ERRORS_H_

#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "client/error.h"

namespace trireme::cli {

// These are reported each time, and nothing is retried.
inline bool IsWarning(const absl::Status& status) {
  const std::string reason = client::Reason(status);
  return reason == client::kRecordsSkipped ||
         reason == client::kProcessorStalled || reason == "LeaseLostException";
}

// An error that ends the worker is reported at the end instead.
inline bool IsRetriedError(absl::string_view shard,
                           const absl::Status& status) {
  if (absl::IsCancelled(status)) return false;
  return !shard.empty() ||
         client::Classify(status) != client::Failure::kRefused;
}

}  // namespace trireme::cli

#endif  // TRIREME_CLIENT_CLI_OUTPUT_WORKER_ERRORS_H_
