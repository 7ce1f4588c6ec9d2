// LeaseCommits stores what the client of a Consume call has reported: it writes
// the outputs, then the checkpoints, and then releases leases or leaves. One
// round of that runs at a time, for all shards together.
//
// Owned by a GroupMember, and used by the call's strand.
#ifndef TRIREME_SERVER_STREAMS_CONSUMING_LEASE_COMMITS_H_
#define TRIREME_SERVER_STREAMS_CONSUMING_LEASE_COMMITS_H_

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "server/streams/consuming/membership.h"
#include "server/streams/consuming/output_round.h"

namespace trireme {

class LeaseCommits : public std::enable_shared_from_this<LeaseCommits> {
 public:
  explicit LeaseCommits(std::shared_ptr<Membership> member);

  // Call it after the leases have the message's reports. With `is_urgent`, it
  // does not wait for the checkpoint interval.
  void OnProgress(const v1::ConsumeProgress& progress, bool is_urgent);
  void CommitNow();
  void OnTick();
  bool is_leaving() const { return is_leaving_; }

 private:
  // One lease's part of a round.
  struct Entry {
    ShardIndex shard;
    uint64_t counter = 0;
    LeasePosition position;
    std::optional<std::string> plan;  // It makes the checkpoint a pending one.
  };

  Task<absl::Status> Run();
  Task<absl::Status> CommitRound();
  absl::StatusOr<std::vector<Entry>> PlanRound(OutputRound* round);
  void AddEntries(const Shard& shard, MemberLease& lease, bool has_new_plan,
                  std::vector<Entry>* entries) const;
  // The last report whose outputs are all written.
  uint64_t WrittenNumber() const;
  Task<absl::Status> Store(std::span<const Entry> entries, OutputRound* round);
  absl::Status OnStored(const Entry& entry, const absl::Status& result,
                        OutputRound* round);
  // The leases that may go once the current round's checkpoints are stored.
  std::vector<Entry> Releasable() const;
  Task<absl::Status> Release(std::span<const Entry> entries);

  const std::shared_ptr<Membership> member_;  // Set at construction.

  OutputNumbers numbers_;
  ShardIndex next_shard_;  // The first whose outputs the next round takes.
  uint64_t reported_number_ = 0;
  uint64_t committed_number_ = 0;
  absl::Duration committed_at_;
  bool is_due_ = false;
  bool is_running_ = false;
  bool leaves_ = false;
  bool is_leaving_ = false;  // Everything is stored.
};

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_CONSUMING_LEASE_COMMITS_H_
