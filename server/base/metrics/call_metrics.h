// CallMetrics counts the calls of one front end: how each operation went, and
// how long it took. Thread-safe.
#ifndef TRIREME_SERVER_BASE_METRICS_CALL_METRICS_H_
#define TRIREME_SERVER_BASE_METRICS_CALL_METRICS_H_

#include <atomic>
#include <cstdint>
#include <map>
#include <string>

#include "absl/base/thread_annotations.h"
#include "absl/functional/function_ref.h"
#include "absl/strings/match.h"
#include "absl/strings/string_view.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "storage/base/histogram.h"

namespace trireme {

class OperationMetrics {
 public:
  // Kinds of errors that are told apart; what comes later is "Other".
  static constexpr size_t kErrorsMax = 50;
  // The log tells of calls that take longer, one a second; of those that may
  // wait for records, when they take longer than callers may have them wait.
  static constexpr absl::Duration kSlow = absl::Seconds(2);
  static constexpr absl::Duration kWaitMax = absl::Seconds(20);

  explicit OperationMetrics(absl::string_view operation)
      : operation_(operation),
        slow_(kSlow + (absl::StartsWith(operation, "Receive")
                           ? kWaitMax
                           : absl::ZeroDuration())) {}

  // `error` as the caller sees it; empty: it went well. `request_id` names the
  // call to its caller, if it has one.
  void Add(absl::string_view error, absl::Duration took,
           absl::string_view request_id = "");

  Histogram::Counts times() const { return times_.Read(); }
  std::map<std::string, uint64_t, std::less<>> errors() const {
    absl::MutexLock lock(&mu_);
    return errors_;
  }

 private:
  void TellSlow(absl::string_view error, absl::Duration took,
                absl::string_view request_id);

  // Set at construction.
  const std::string operation_;
  const absl::Duration slow_;

  Histogram times_;
  std::atomic<int64_t> told_s_ = 0;  // When the log last told of a slow one.

  mutable absl::Mutex mu_;
  std::map<std::string, uint64_t, std::less<>> errors_ ABSL_GUARDED_BY(mu_);
};

// One call, from here until it ends.
class CallTimer {
 public:
  // Null: nobody counts it.
  explicit CallTimer(OperationMetrics* metrics = nullptr)
      : metrics_(metrics), begun_(absl::Now()) {}

  void End(absl::string_view error, absl::string_view request_id = "") const {
    if (metrics_ == nullptr) return;
    metrics_->Add(error, absl::Now() - begun_, request_id);
  }

 private:
  OperationMetrics* metrics_;
  absl::Time begun_;
};

class CallMetrics {
 public:
  // Of an operation that there is; valid as long as this. "PutRecord".
  OperationMetrics* Of(absl::string_view operation);
  // In the order of their names.
  void ForEach(
      absl::FunctionRef<void(const std::string&, const OperationMetrics&)> tell)
      const;

 private:
  mutable absl::Mutex mu_;
  std::map<std::string, OperationMetrics, std::less<>> operations_
      ABSL_GUARDED_BY(mu_);
};

}  // namespace trireme

#endif  // TRIREME_SERVER_BASE_METRICS_CALL_METRICS_H_
