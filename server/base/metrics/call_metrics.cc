#include "server/base/metrics/call_metrics.h"

#include "absl/strings/str_cat.h"
#include "storage/base/logging.h"

namespace trireme {

void OperationMetrics::Add(absl::string_view error, absl::Duration took,
                           absl::string_view request_id) {
  times_.Add(took);
  if (took > slow_) TellSlow(error, took, request_id);
  if (error.empty()) return;
  absl::MutexLock lock(&mu_);
  auto known = errors_.find(error);
  if (known == errors_.end()) {
    const bool has_room = errors_.size() < kErrorsMax;
    known =
        errors_.try_emplace(has_room ? std::string(error) : "Other", 0).first;
  }
  ++known->second;
}

void OperationMetrics::TellSlow(absl::string_view error, absl::Duration took,
                                absl::string_view request_id) {
  const int64_t now_s = absl::ToUnixSeconds(absl::Now());
  if (told_s_.exchange(now_s) == now_s) return;
  LogWarning(absl::StrCat(
      "slow call: ", operation_, " took ", absl::FormatDuration(took),
      error.empty() ? "" : absl::StrCat(", and failed with ", error),
      request_id.empty() ? "" : absl::StrCat("; request ", request_id)));
}

OperationMetrics* CallMetrics::Of(absl::string_view operation) {
  absl::MutexLock lock(&mu_);
  const auto known = operations_.find(operation);
  if (known != operations_.end()) return &known->second;
  return &operations_.try_emplace(std::string(operation), operation)
              .first->second;
}

void CallMetrics::ForEach(
    absl::FunctionRef<void(const std::string&, const OperationMetrics&)> tell)
    const {
  absl::MutexLock lock(&mu_);
  for (const auto& [operation, metrics] : operations_) {
    tell(operation, metrics);
  }
}

}  // namespace trireme
