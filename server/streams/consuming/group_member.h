// GroupMember is the worker of a consumer group that a Consume call stands for.
// It joins, turns the client's reports into heartbeats, and tells the client
// how its leases change (docs/internals/lease-path.md). It never renews a lease
// for a client that is silent.
//
// Shared by a ConsumeSession and its own tasks.
#ifndef TRIREME_SERVER_STREAMS_CONSUMING_GROUP_MEMBER_H_
#define TRIREME_SERVER_STREAMS_CONSUMING_GROUP_MEMBER_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <tuple>
#include <vector>

#include "server/streams/consuming/lease_commits.h"
#include "server/streams/consuming/membership.h"
#include "server/streams/consuming/shard_source.h"
#include "server/streams/consuming/stall_watch.h"

namespace trireme {

class GroupMember : public ShardSource,
                    public std::enable_shared_from_this<GroupMember> {
 public:
  GroupMember(std::shared_ptr<ConsumeScope> scope,
              std::shared_ptr<BatchFeeds> feeds);

  // ShardSource
  Task<absl::Status> Open(int64_t clock_ms) override;
  absl::Status OnProgress(const ConsumeRequestPtr& request) override;
  bool OnTick() override;
  bool HasReached(ReadGoal& goal) override;

 private:
  // A lease's shard and counter, and whether it is being handed off.
  using LeaseMarks = std::vector<std::tuple<ShardIndex, uint64_t, bool>>;

  // Sets `is_urgent` if the report should be stored now.
  absl::Status OnReport(const v1::ShardProgress& report,
                        const ConsumeRequestPtr& request, bool* is_urgent);
  // A record counts as progress once its outputs are written.
  void NoteAdvance(MemberLease& lease);
  StallWatch::Stalls CheckStalls();

  // Whether this node's replica of the lease table has news for the worker.
  bool HaveLeasesChanged() const;
  void MaybeSendHeartbeat(bool has_news);
  Task<absl::Status> SendHeartbeat(bool is_first);
  absl::Status Apply(const WorkerLeases& answer, int64_t clock_ms);
  absl::Status AddLease(const Shard& shard, const Lease& granted);
  // Until when the client may process a shard that a heartbeat has just shown
  // to be revoked.
  int64_t HandOffDeadline(int64_t clock_ms) const;
  void Evict(const std::vector<ShardIndex>& shards);

  // Set at construction.
  const std::shared_ptr<Membership> member_;
  ConsumeScope& scope_;
  const std::shared_ptr<LeaseCommits> commits_;

  StallWatch stalls_;
  // What the client holds from its previous call, until the first heartbeat.
  std::map<ShardIndex, const v1::ShardProgress*> resumed_;
  LeaseMarks marks_;      // Of the last heartbeat.
  int64_t clock_ms_ = 0;  // Of the client's last message.
  // The same of the last heartbeat that had a response.
  std::optional<int64_t> confirmed_clock_ms_;
  // Of its last report. A delayed call, whose client is gone, never gets one.
  absl::Duration heard_at_ = -absl::InfiniteDuration();
  absl::Duration heartbeat_at_;
  // After a stall, the worker takes no shards until then.
  absl::Duration declines_until_ = -absl::InfiniteDuration();
  bool is_draining_ = false;
  bool is_in_heartbeat_ = false;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_CONSUMING_GROUP_MEMBER_H_
