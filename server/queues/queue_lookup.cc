#include "server/queues/queue_lookup.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "server/base/api/replica_tasks.h"

namespace trireme {
namespace {

constexpr absl::Duration kCatalogTimeout = absl::Seconds(5);

}  // namespace

v1::ReceivedRecord MessageOf(const QueuePlace& place,
                             const EncodedRecord& record) {
  v1::ReceivedRecord message;
  message.mutable_delivery()->set_shard(place.shard.value());
  message.mutable_delivery()->set_counter(place.counter);
  message.set_sequence_number(std::string(record.sequence_number));
  message.set_arrival_ms(record.arrival_ms);
  message.set_partition_key(std::string(record.partition_key));
  message.set_data(std::string(record.data));
  if (!record.header_fields.empty()) message.set_headers(record.Headers());
  return message;
}

Task<LookedUp> QueueLookup::Find(StreamId stream,
                                 std::vector<QueuePlace> places,
                                 size_t bytes_max) const {
  co_await PoolFor(stream, places)->Enter();
  LookedUp found = Read(stream, places, bytes_max);
  if (found.expired.empty()) co_return found;
  // A lagging catalog may lack a new shard, which looks like one that has
  // expired. So nothing counts as expired before a read barrier on the meta
  // group.
  const absl::Status fresh = co_await PassBarrier(
      replicas_, kMetaGroup, RequestContext(clock_, kCatalogTimeout));
  if (fresh.ok()) {
    co_await PoolFor(stream, places)->Enter();
    co_return Read(stream, places, bytes_max);
  }
  found.expired.clear();
  found.must_retry = true;
  co_await pool_->Enter();
  co_return found;
}

WorkPool* QueueLookup::PoolFor(StreamId id,
                               const std::vector<QueuePlace>& places) const {
  const auto stream = catalog_->Find(id);
  WorkPool* pool = pool_;
  for (const QueuePlace& place : places) {
    const Shard* const shard =
        stream == nullptr ? nullptr : stream->FindShard(place.shard);
    if (shard != nullptr)
      pool =
          reader_->PoolFor(stream->id, *shard, place.counter, pool, far_pool_);
  }
  return pool;
}

LookedUp QueueLookup::Read(StreamId id, const std::vector<QueuePlace>& places,
                           size_t bytes_max) const {
  const auto stream = catalog_->Find(id);
  LookedUp found;
  // For each shard, the counters that the last read passed over: [from, to).
  std::map<ShardIndex, std::pair<Counter, Counter>> passed;
  size_t bytes = 0;
  for (const QueuePlace& place : places) {
    if (bytes >= bytes_max) break;
    const Shard* const shard =
        stream == nullptr ? nullptr : stream->FindShard(place.shard);
    auto& [from, to] = passed[place.shard];
    if (shard == nullptr || (from <= place.counter && place.counter < to)) {
      found.expired.push_back(place);
      continue;
    }
    const absl::StatusOr<ShardRead> read =
        reader_->ReadLog(*stream, *shard, place.counter, {1, 1});
    if (!read.ok()) {
      found.must_retry = absl::IsUnavailable(read.status());
      if (!found.must_retry) found.status = read.status();
      break;
    }
    switch (read->outcome) {
      // The record was read before, so a replica without it lags.
      case ReadOutcome::kCaughtUp:
      case ReadOutcome::kNotHereYet:
        found.must_retry = true;
        continue;
      case ReadOutcome::kExpired:
      case ReadOutcome::kEnd:
        to = read->run.next;
        break;
      case ReadOutcome::kRecords:
        to = read->run.next - 1;
        break;
    }
    from = place.counter;
    if (place.counter < to) {
      found.expired.push_back(place);
    } else if (read->outcome == ReadOutcome::kRecords) {
      absl::string_view encoded = read->run.spans.front().bytes;
      const EncodedRecord record = TakeRecord(&encoded);
      found.records.push_back(MessageOf(place, record));
      bytes += record.data.size() + record.header_fields.size();
    } else {
      found.must_retry = true;
    }
  }
  return found;
}

}  // namespace trireme
