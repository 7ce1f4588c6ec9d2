// StreamFollower gives a Consume call without a group all shards of its stream,
// parents before their children. The client keeps the positions.
//
// Owned by a ConsumeSession.
#ifndef TRIREME_SERVER_STREAMS_CONSUMING_STREAM_FOLLOWER_H_
#define TRIREME_SERVER_STREAMS_CONSUMING_STREAM_FOLLOWER_H_

#include <map>
#include <memory>
#include <utility>

#include "server/streams/consuming/batch_feeds.h"
#include "server/streams/consuming/shard_source.h"

namespace trireme {

class StreamFollower : public ShardSource {
 public:
  StreamFollower(std::shared_ptr<ConsumeScope> scope,
                 std::shared_ptr<BatchFeeds> feeds)
      : scope_(std::move(scope)), feeds_(std::move(feeds)) {}

  // ShardSource
  Task<absl::Status> Open(int64_t clock_ms) override;
  absl::Status OnProgress(const ConsumeRequestPtr& request) override;
  bool OnTick() override { return false; }
  bool HasReached(ReadGoal& goal) override;

 private:
  struct Place {
    LeasePosition position;
    bool is_held = false;
  };

  // These fill `places_`.
  Task<absl::Status> Resume();
  absl::Status ParseSaved();
  Task<absl::Status> Begin();
  absl::StatusOr<LeasePosition> StartIn(const Shard& shard,
                                        const ReadGoal& newest) const;

  bool Reads(const Shard& shard) const;
  // Whether a shard has a saved position, but one of its parents has none.
  bool HasUnknownParent() const;
  // Starts the shards whose parents are finished.
  void StartDueShards();

  // Set at construction.
  const std::shared_ptr<ConsumeScope> scope_;
  const std::shared_ptr<BatchFeeds> feeds_;

  StreamPtr stream_;
  std::optional<ShardIndex> only_shard_;
  // A shard that is not listed is read from its oldest record.
  std::map<ShardIndex, Place> places_;
  // The saved shards that the stream lacks, and whether each was finished.
  std::map<std::string, bool> missing_;
  bool is_draining_ = false;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_CONSUMING_STREAM_FOLLOWER_H_
