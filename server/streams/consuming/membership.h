// Membership is what a Consume call knows of its worker and the leases that it
// holds. The lease table has the truth, and heartbeats bring it here.
//
// Shared by a GroupMember and its LeaseCommits, and used by the call's strand.
#ifndef TRIREME_SERVER_STREAMS_CONSUMING_MEMBERSHIP_H_
#define TRIREME_SERVER_STREAMS_CONSUMING_MEMBERSHIP_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "server/base/api/consumer_group_api.h"
#include "server/streams/consuming/batch_feeds.h"
#include "server/streams/consuming/lease_outputs.h"

namespace trireme {

// The rate at which a client processes a shard, for balancing the group.
class LeaseLoad {
 public:
  explicit LeaseLoad(absl::Duration now) : since_(now) {}

  void Add(uint64_t bytes) { bytes_ += bytes; }
  // A moving average. Nothing if it is about what it has returned before.
  std::optional<uint64_t> Take(absl::Duration now, bool holds_records);

 private:
  absl::Duration since_;
  uint64_t bytes_ = 0;
  double rate_ = 0;
  double reported_ = 0;
};

struct MemberLease {
  uint64_t counter = 0;
  LeaseLoad load;
  LeasePosition stored = {};     // The checkpoint in the lease table.
  LeasePosition processed = {};  // As the client has reported.
  LeasePosition manual = {};     // The client's own checkpoint.
  LeasePosition advanced = {};   // As the StallWatch knows.
  std::vector<LeasePosition> skips = {};
  LeaseOutputs outputs = {};
  bool awaits_start = false;  // See `chooses_positions`.
  bool is_revoked = false;
  bool is_released = false;  // The client has stopped processing it.
  // A command to end or release it is in flight, so a heartbeat may lack it.
  bool is_ending = false;
  bool is_reported_lost = false;
  // After a stall, the node releases it then, unless the client does so first.
  absl::Duration releases_at = absl::InfiniteDuration();
};

struct Membership {
  Membership(std::shared_ptr<ConsumeScope> of_call,
             std::shared_ptr<BatchFeeds> reading)
      : scope(std::move(of_call)), feeds(std::move(reading)) {}

  // Null unless it holds the lease with this counter.
  MemberLease* Find(ShardIndex shard, uint64_t counter);
  // Stops reading the shard and tells the client, but keeps the lease.
  void ReportLost(ShardIndex shard, absl::string_view reason);
  // The same, and forgets the lease. An empty reason means that it has ended
  // as the client wanted.
  void Remove(ShardIndex shard, absl::string_view reason);
  // Frees the window of the records whose outputs are written.
  void NoteProcessed(ShardIndex shard, MemberLease& lease);
  void RefreshStream();
  // The error with which the call ends after a failed command.
  static absl::Status ErrorOfCommand(absl::Status error);

  const std::shared_ptr<ConsumeScope> scope;
  const std::shared_ptr<BatchFeeds> feeds;
  StreamPtr stream;
  WorkerHandle worker;
  ConsumerGroupSettings settings;
  std::map<ShardIndex, MemberLease> leases;
  // A new lease is likely until then, so the call looks for it often.
  absl::Duration hurries_until;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_CONSUMING_MEMBERSHIP_H_
