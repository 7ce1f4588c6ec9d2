#include "server/queues/queue_lookup.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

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
  return message;
}

struct QueueLookup::Call {
  StreamId stream;
  std::vector<QueuePlace> places;
  size_t bytes_max = 0;
  Done done;
  bool catalog_is_current = false;
};

void QueueLookup::Find(StreamId stream, std::vector<QueuePlace> places,
                       size_t bytes_max, Done done) const {
  Schedule(std::make_shared<Call>(
      Call{stream, std::move(places), bytes_max, std::move(done)}));
}

void QueueLookup::Schedule(std::shared_ptr<Call> call) const {
  const auto stream = catalog_->Find(call->stream);
  WorkPool* pool = pool_;
  for (const QueuePlace& place : call->places) {
    const Shard* const shard =
        stream == nullptr ? nullptr : stream->FindShard(place.shard);
    if (shard != nullptr)
      pool =
          reader_->PoolFor(stream->id, *shard, place.counter, pool, far_pool_);
  }
  pool->Schedule(
      [lookup = *this, call = std::move(call)] { lookup.Run(call); });
}

// A lagging catalog may lack a new shard, which looks like one that has
// expired. So nothing counts as expired before a read barrier on the meta
// group.
void QueueLookup::Run(std::shared_ptr<Call> call) const {
  LookedUp found = Read(*call);
  if (found.expired.empty() || call->catalog_is_current)
    return call->done(std::move(found));
  replicas_->ReadBarrier(
      {kMetaGroup, kCatalogTimeout,
       [lookup = *this, call = std::move(call),
        found = std::move(found)](const absl::Status& fresh) mutable {
         call->catalog_is_current = fresh.ok();
         if (fresh.ok()) return lookup.Schedule(call);
         found.expired.clear();
         found.must_retry = true;
         lookup.pool_->Schedule([call, found = std::move(found)]() mutable {
           call->done(std::move(found));
         });
       }});
}

LookedUp QueueLookup::Read(const Call& call) const {
  const auto stream = catalog_->Find(call.stream);
  LookedUp found;
  // For each shard, the counters that the last read passed over: [from, to).
  std::map<ShardIndex, std::pair<Counter, Counter>> passed;
  size_t bytes = 0;
  for (const QueuePlace& place : call.places) {
    if (bytes >= call.bytes_max) break;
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
      found.records.push_back(MessageOf(place, TakeRecord(&encoded)));
      bytes += found.records.back().data().size();
    } else {
      found.must_retry = true;
    }
  }
  return found;
}

}  // namespace trireme
