#include "client/cli/bench/bench_readers.h"

#include <utility>

namespace trireme::cli {

BenchReaders::BenchReaders(client::Client& client, std::string stream,
                           BenchTally& tally)
    : client_(client), stream_(std::move(stream)), tally_(tally) {}

void BenchReaders::Follow(const std::string& shard,
                          const v1::StartingPosition& from) {
  if (!followed_.insert(shard).second) return;
  {
    const absl::MutexLock lock(&mu_);
    starting_.insert(shard);
  }
  client::SubscriberOptions options;
  options.stream_name = stream_;
  options.shard_id = shard;
  options.from = from;
  options.on_views = [this, shard](const auto& event, const auto& records) {
    OnEvent(shard, event, records);
  };
  options.on_end = [this](const absl::Status& status) {
    if (!status.ok() && !absl::IsCancelled(status)) tally_.OnFailure(status);
  };
  subscribers_.emplace_back(client_, std::move(options));
}

void BenchReaders::FollowChildren() {
  std::vector<std::string> children;
  {
    const absl::MutexLock lock(&mu_);
    children.swap(children_);
  }
  for (const std::string& child : children)
    Follow(child, client::FromTrimHorizon());
}

bool BenchReaders::are_ready() const {
  const absl::MutexLock lock(&mu_);
  return starting_.empty();
}

void BenchReaders::OnEvent(const std::string& shard,
                           const v1::SubscribeToShardEvent& event,
                           const client::RecordViews& records) {
  for (const client::RecordView& record : records)
    tally_.OnReceived(record.partition_key());
  const absl::MutexLock lock(&mu_);
  starting_.erase(shard);
  for (const v1::ChildShard& child : event.child_shards())
    children_.push_back(child.shard_id());
}

}  // namespace trireme::cli
