// LeaseOutputs has the outputs of one lease that are not written yet, and the
// plan of those that may have been (docs/internals/decisions/0027).
//
// Part of a MemberLease, and used by the call's strand.
#ifndef TRIREME_SERVER_STREAMS_CONSUMING_LEASE_OUTPUTS_H_
#define TRIREME_SERVER_STREAMS_CONSUMING_LEASE_OUTPUTS_H_

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "server/streams/consumers/relay_plan.h"
#include "server/streams/consuming/output_round.h"

namespace trireme {

class LeaseOutputs {
 public:
  // Takes over the plan that an earlier call has stored.
  absl::Status Inherit(const v1::RelayPlan& plan);

  // The outputs of one report, whose inputs are after `after` and not after
  // `through`. Earlier ones are repeats, and are left out.
  struct Report {
    const v1::ShardProgress* message = nullptr;
    std::shared_ptr<const void> owner;  // Of the message.
    uint64_t progress_number = 0;
    LeasePosition after;
    LeasePosition through;
  };
  // Errors: InvalidArgument.
  absl::Status Add(const Report& report, const Stream& stream,
                   const Shard& shard, const ConsumeScope& scope);

  bool empty() const { return queue_.empty(); }
  // The number of the oldest report that is not written. It must not be empty.
  uint64_t oldest_progress_number() const {
    return queue_.front().progress_number;
  }
  // Up to where all outputs are written, if `processed` is the client's
  // position.
  LeasePosition Written(const LeasePosition& processed) const {
    return queue_.empty() ? processed : queue_.front().after;
  }

  // Adds its next outputs to the round and to the plan. Returns whether the
  // plan has grown. Errors: InvalidArgument for headers.
  absl::StatusOr<bool> Plan(const Shard& shard, const ConsumeScope& scope,
                            OutputRound* round);
  void OnRoundWritten();

  struct StoredPlan {
    LeasePosition through;  // After the last input in it.
    std::string state;
  };
  // Forgets the outputs up to `checkpoint`. Nothing if none are left. If a
  // manual checkpoint is far behind, it also forgets the oldest up to
  // `written`.
  std::optional<StoredPlan> PlanAfter(const LeasePosition& checkpoint,
                                      const LeasePosition& written);

 private:
  struct Queued {
    const v1::Output* output = nullptr;
    LeasePosition input;
    LeasePosition after;  // The inputs up to here have only earlier outputs.
    uint64_t index = 0;   // See OutputSource.
    uint64_t progress_number = 0;
    std::shared_ptr<const void> owner;
  };
  struct Planned {
    v1::PlannedOutputs message;
    OutputSource last;
    std::vector<OutputSource> sources;  // Only if it is inherited.
  };
  struct Lane;

  // Null if no inherited plan has the output.
  const Planned* FindInherited(const std::string& stream_name,
                               const OutputSource& source,
                               uint64_t* number) const;
  void AddPlanned(const Lane& lane, const ConsumeScope& scope);

  std::deque<Queued> queue_;
  size_t in_round_ = 0;  // At the front of the queue.
  std::vector<Planned> planned_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_CONSUMING_LEASE_OUTPUTS_H_
