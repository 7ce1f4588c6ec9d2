#include "client/internal/producer/lane_request.h"

#include <algorithm>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "absl/hash/hash.h"
#include "absl/time/clock.h"

namespace trireme::client {
namespace {

// Moves records into a request while they are within its limits.
class RequestLoader {
 public:
  RequestLoader(const ProducerShared& shared, LaneRequest& request)
      : shared_(shared), request_(request) {}

  // False when the request is full.
  bool TakeFrom(Strand& strand) {
    strand.BeginRequest();
    while (const Container* const next = strand.next_container()) {
      if (!HasRoom(*next)) return false;
      if (next->may_be_batched() &&
          !AddToBatch(next->shard(), EncodedBytes(next->bytes())))
        return true;
      if (!strand.MoveTo(request_.containers)) return true;
      const Container& taken = request_.containers.back();
      Count(1, taken.EntryBytes(), taken.has_headers());
      if (!taken.may_be_batched()) ++single_records_;
      request_.strands.push_back(&strand);
    }
    while (const Pack* const next = strand.next_pack()) {
      if (!HasRoom(next->count(), next->encoded().size())) return false;
      if (!AddToBatch(next->shard(), next->encoded().size()) ||
          !strand.MoveTo(request_.packs))
        return true;
      const Pack& taken = request_.packs.back();
      Count(taken.count(), taken.encoded().size(), taken.has_headers());
      request_.pack_strands.push_back(&strand);
    }
    return true;
  }

 private:
  bool HasRoom(size_t records, uint64_t bytes) const {
    if (request_.count == 0) return true;
    return (request_.containers.empty() || !request_.containers.back().alone) &&
           request_.count + records <= shared_.request_records_max() &&
           request_.bytes + bytes <= shared_.options.request_bytes_max;
  }
  bool HasRoom(const Container& next) const {
    if (request_.count == 0) return true;
    return HasRoom(1, next.EntryBytes()) && !next.alone &&
           (next.may_be_batched() ||
            single_records_ < shared_.options.request_records_max) &&
           (request_.containers.empty() ||
            next.stream_id() == request_.containers.back().stream_id());
  }
  bool AddToBatch(const ShardMap::Shard* shard, uint64_t bytes) {
    uint64_t& batch = batch_bytes_[shard];
    if (batch > 0 && batch + bytes > kBatchBytesMax) return false;
    batch += bytes;
    return true;
  }
  void Count(size_t records, uint64_t bytes, bool has_headers) {
    request_.count += records;
    request_.bytes += bytes;
    request_.has_headers |= has_headers;
  }

  const ProducerShared& shared_;
  LaneRequest& request_;
  int single_records_ = 0;  // That can be in no batch.
  absl::flat_hash_map<const ShardMap::Shard*, uint64_t> batch_bytes_;
};

}  // namespace

LaneRequest LaneRequest::Gather(Strands& from, const ProducerShared& shared) {
  std::vector<Strand*> ready;
  for (auto& [group, strand] : from) {
    if (strand.IsReady()) ready.push_back(&strand);
  }
  std::ranges::sort(ready, {}, &Strand::next_put_at);
  LaneRequest request;
  RequestLoader loader(shared, request);
  for (Strand* const strand : ready) {
    if (!loader.TakeFrom(*strand)) break;
  }
  return request;
}

void LaneRequest::Fill(const ProducerShared& shared, BatchForm form,
                       v1::PutRecordsRequest& request) {
  const ProducerOptions& options = shared.options;
  request.Clear();
  request.set_stream_name(options.stream_name);
  if (shared.is_numbered()) {
    // Its numbers are taken, and not settled before it is answered.
    v1::Producer& producer = *request.mutable_producer();
    producer.set_producer_id(options.identity->id);
    producer.set_epoch(options.identity->epoch);
    producer.set_oldest_number(shared.numbers.oldest());
    // Nodes of release 0.4 reject a reused number only on request.
    const bool rejects = options.identity->reject_reused_numbers;
    producer.set_reject_reused_numbers(rejects && shared.is_named);
    producer.set_keep_first_copy(!rejects);
    producer.set_is_transient(!shared.is_named);
  }
  if (containers.empty()) {
    records.Fill(packs, form, request);
  } else {
    Unpack(/*attempts=*/0);
    // Another one of its name may have other ranges: aggregates are not for it.
    request.set_stream_id(containers.front().stream_id());
    records.Fill(containers, form, request);
  }
  wire_bytes = request.ByteSizeLong();
}

void LaneRequest::OnSending(ProducerShared& shared) {
  ProducerMetrics counts;
  counts.requests_sent = 1;
  counts.container_records_sent = count;
  counts.container_bytes_sent = records.bytes();
  sent_at = absl::Now();
  for (Container& container : containers) {
    if (container.attempts++ > 0) {
      ++counts.retries;
      continue;
    }
    for (const Member& member : container.members())
      counts.buffering_time.Add(sent_at - member.put_at);
  }
  for (const Pack& pack : packs)
    pack.CountWaits(sent_at, counts.buffering_time);
  shared.counters.Add(counts);
  if (!shared.options.on_send) return;
  for (const Container& container : containers) {
    for (const Member& member : container.members())
      shared.options.on_send(member.tag);
  }
  for (const Pack& pack : packs) {
    for (const Member& member : pack.members())
      shared.options.on_send(member.tag);
  }
}

void LaneRequest::NamePredecessors(Strands& all,
                                   v1::PutRecordsRequest& request) const {
  const uint64_t oldest = request.producer().oldest_number();
  int index = 0;
  for (const uint32_t position : records.singles()) {
    const Container& one = containers[position];
    request.mutable_records(index++)->set_after_number(
        strands[position]->Follow(one.Chain(), one.number, one.number, oldest));
  }
  index = 0;
  for (const auto& [shard, positions] : records.batches()) {
    v1::RecordBatch& batch = *request.mutable_batches(index++);
    batch.set_after_number(all.at(shard->group)
                               .Follow(absl::HashOf(shard), batch.numbers(0),
                                       *batch.numbers().rbegin(), oldest));
  }
}

void LaneRequest::Unpack(int attempts) {
  for (size_t i = 0; i < packs.size(); ++i) {
    for (Container& container : std::move(packs[i]).ToContainers()) {
      container.attempts = attempts;
      containers.push_back(std::move(container));
      strands.push_back(pack_strands[i]);
    }
  }
  packs.clear();
  pack_strands.clear();
}

void LaneRequest::OnAnswered() const {
  for (Strand* const strand : strands) strand->OnAnswered();
  for (size_t i = 0; i < packs.size(); ++i)
    pack_strands[i]->OnAnswered(packs[i].count());
}

}  // namespace trireme::client
