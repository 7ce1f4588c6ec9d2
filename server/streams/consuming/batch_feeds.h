// BatchFeeds reads the shards that the client of a Consume call holds, and
// passes their batches on in turns.
//
// Shared by the parts of the call, and used by its strand.
#ifndef TRIREME_SERVER_STREAMS_CONSUMING_BATCH_FEEDS_H_
#define TRIREME_SERVER_STREAMS_CONSUMING_BATCH_FEEDS_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "server/streams/consuming/batch_feed.h"
#include "server/streams/consuming/link_pace.h"

namespace trireme {

class BatchFeeds {
 public:
  // Errors: InvalidArgument for the filter.
  static absl::StatusOr<std::shared_ptr<BatchFeeds>> For(
      std::shared_ptr<ConsumeScope> scope);
  explicit BatchFeeds(std::shared_ptr<FeedCommons> commons);

  // Reads the shard after `from`. It does nothing after CloseAll.
  void Open(const StreamPtr& stream, const Shard& shard,
            const LeasePosition& from, std::vector<LeasePosition> skips = {});
  void Close(ShardIndex shard);
  void CloseAll();

  // Returns the content size of the batches that are now processed.
  uint64_t OnProcessed(ShardIndex shard, const LeasePosition& processed);
  void OnReceived(uint64_t batch_number);
  void OnTick();
  // The call is waiting for the client to catch up, so every batch asks for a
  // prompt report.
  void set_is_awaited(bool is_awaited) { is_awaited_ = is_awaited; }

  // The next batch to send. Call OnSent before you take another.
  std::optional<FedBatch> TakeBatch();
  void OnSent();
  // Lets waiting shards use the room that has been freed.
  void GiveTurns() { commons_->window.GiveTurns(/*always=*/false); }

  // The error of a shard, once the call should end with it.
  absl::Status Trouble() const;
  bool Holds(ShardIndex shard) const;
  // The shard whose batch has been unprocessed longest.
  std::optional<ShardIndex> OldestHeld() const;
  // See BatchFeed::HasProcessed. False for a shard that is not being read.
  bool HasProcessed(ShardIndex shard, Counter tip);

 private:
  ConsumeScope& scope() const { return *commons_->scope; }

  // Set at construction.
  const std::shared_ptr<FeedCommons> commons_;
  const absl::Duration opened_at_;

  std::map<ShardIndex, std::shared_ptr<BatchFeed>> feeds_;
  std::shared_ptr<BatchFeed> sending_;
  LinkPace pace_;
  bool is_awaited_ = false;
  bool is_closed_ = false;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_CONSUMING_BATCH_FEEDS_H_
