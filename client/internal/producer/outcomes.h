// Outcomes of user records, gathered under a lane's lock and told outside it.
// One thread.
#ifndef TRIREME_CLIENT_INTERNAL_PRODUCER_OUTCOMES_H_
#define TRIREME_CLIENT_INTERNAL_PRODUCER_OUTCOMES_H_

#include <cstddef>
#include <cstdint>
#include <span>
#include <utility>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "client/internal/producer/byte_budget.h"
#include "client/internal/producer/failure_ledger.h"
#include "client/internal/producer/number_window.h"
#include "client/internal/producer/producer_counters.h"
#include "client/producer_record.h"

namespace trireme::client {

// Who waits for the outcome of a user record.
struct Member {
  PutCallback done;
  absl::Time put_at;
  absl::Time expires;
  uint64_t tag = 0;
  uint32_t bytes = 0;  // As ProducerRecord counts them.
  uint32_t data_bytes = 0;
  pid_t thread = 0;  // That has put it.
  ByteBudget::Half half = 0;
  bool has_time_to_live = false;  // Of its own.
  bool is_told = false;
};

// The times up to which records have expired.
struct Expiry {
  absl::Time now;
  absl::Time of_delivery = now;  // For records without a time to live.

  bool HasPassed(const Member& member) const {
    return member.expires <= (member.has_time_to_live ? now : of_delivery);
  }
};

class Outcomes {
 public:
  // Once for each member.
  void Add(Member& member, absl::StatusOr<PutOutcome> outcome);
  // The same for those members of a container that are not told yet. `first`
  // is the outcome of the first of all.
  void AddWritten(std::span<Member> members, PutOutcome first);
  // In its place, for one that is written and whom the caller tells.
  void CountPut(const Member& member) {
    ++counts_.user_records_put;
    counts_.user_records_data_put += member.data_bytes;
  }
  // So many are going to be added.
  void Reserve(size_t count) { told_.reserve(told_.size() + count); }
  // A failed attempt.
  void AddError(const absl::Status& error);
  // The container is written.
  void AddContainer() { ++counts_.container_records_put; }
  // It needs no room any more.
  void Release(const Member& member) {
    bytes_ += member.bytes;
    ++records_[member.half];
  }
  // It will not be sent any more. 0: none.
  void Settle(uint64_t number) {
    if (number != 0) numbers_.push_back(number);
  }
  void Settle(std::span<const uint64_t> numbers) {
    numbers_.insert(numbers_.end(), numbers.begin(), numbers.end());
  }
  void AddRequestTime(absl::Duration time) { counts_.request_time.Add(time); }

  // What Tell begins with: a callback finds its record in the metrics.
  void Report(ProducerCounters& counters) {
    counters.Add(std::exchange(counts_, {}));
  }
  // Calls the callbacks, then makes room. Nothing is left. Not under a lock.
  void Tell(NumberWindow& numbers, ByteBudget& budget,
            ProducerCounters& counters, FailureLedger& failures);

 private:
  // Members that share a record, and the outcome of the first. The others' are
  // made from it as they are told, outside the lane's lock.
  struct Told {
    absl::InlinedVector<PutCallback, 1> callbacks;  // Null: nobody waits.
    absl::StatusOr<PutOutcome> outcome;
    pid_t thread = 0;  // Of a failed record, which has one callback.

    void Call() &&;
  };

  std::vector<Told> told_;
  std::vector<uint64_t> numbers_;
  uint64_t bytes_ = 0;
  ByteBudget::Counts records_ = {};
  ProducerMetrics counts_;
};

}  // namespace trireme::client

#endif  // TRIREME_CLIENT_INTERNAL_PRODUCER_OUTCOMES_H_
