// What a Producer's methods return. These types notice when a program never
// looks at a failure (docs/reference/cpp-client.md#failed-records).
#ifndef TRIREME_CLIENT_PRODUCER_RESULTS_H_
#define TRIREME_CLIENT_PRODUCER_RESULTS_H_

#include <cstdint>
#include <future>
#include <memory>
#include <ostream>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "client/producer_record.h"

namespace trireme::client {

class FailureLedger;
class PutPromise;

// The result of Flush or Close, which converts to absl::Status. An error has
// the code and reason of the first failed record, and says how many failed.
class FlushStatus {
 public:
  FlushStatus() = default;
  explicit FlushStatus(absl::Status status) : status_(std::move(status)) {}

  const absl::Status& status() const;
  bool ok() const { return status().ok(); }
  // NOLINTNEXTLINE(google-explicit-constructor): it stands for the status.
  operator absl::Status() const { return status(); }
  // Accepts the failures, so that they do not change the exit code.
  void IgnoreError() const { status().IgnoreError(); }

  friend std::ostream& operator<<(std::ostream& out, const FlushStatus& self) {
    return out << self.status();
  }

 private:
  friend class FailureLedger;

  absl::Status status_;
  std::shared_ptr<FailureLedger> ledger_;  // Null without a failed record.
  uint64_t unseen_ = 0;                    // The ledger's count at that time.
};

// The future of a record's outcome.
class PutFuture : public std::future<absl::StatusOr<PutOutcome>> {
 public:
  PutFuture() = default;
  explicit PutFuture(std::shared_ptr<PutPromise> promise);
  PutFuture(PutFuture&&) noexcept = default;
  PutFuture& operator=(PutFuture&& other) noexcept;
  ~PutFuture();

 private:
  std::shared_ptr<PutPromise> promise_;
};

}  // namespace trireme::client

#endif  // TRIREME_CLIENT_PRODUCER_RESULTS_H_
