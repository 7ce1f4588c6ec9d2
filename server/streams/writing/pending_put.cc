#include "server/streams/writing/pending_put.h"

#include <algorithm>
#include <numeric>
#include <string>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "server/base/api/rate_limits.h"
#include "server/streams/writing/auto_placement.h"
#include "server/streams/writing/encoded_batches.h"
#include "server/streams/writing/put_stamps.h"
#include "storage/base/errors.h"
#include "storage/base/record.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

bool MustReroute(const absl::Status& status) {
  const ErrorReason reason = ReasonOf(status);
  return reason == ErrorReason::kShardSealed ||
         reason == ErrorReason::kResourceNotFound;
}

bool IsOfShardRate(const absl::Status& status) {
  return ReasonOf(status) == ErrorReason::kProvisionedThroughputExceeded;
}

// As the shard counts, of what its log says.
SequenceNumber NumberInShard(const Shard& shard, const Extent& extent,
                             SequenceNumber number) {
  // Of another log: an older extent's or a parent's, told when it ended.
  if (number.shard != extent.log) return number;
  number.shard = shard.index;
  number.counter = extent.InShard(number.counter);
  return number;
}

size_t EncodedBytesOf(const PutEntry& entry) {
  return kRecordHeaderBytes + entry.record().content_bytes();
}

// Null if the entry names none, or one that cannot take it.
const Shard* NamedShard(const Stream& stream, const PutEntry& entry) {
  if (!entry.shard.has_value()) return nullptr;
  const Shard* const named = stream.FindShard(*entry.shard);
  const bool takes_it = named != nullptr && !named->end.has_value() &&
                        HasExpectedRange(entry, *named);
  return takes_it ? named : nullptr;
}

void EncodeBatch(const PutRecordsRequest& request,
                 std::span<const uint32_t> records, bool passes_frames,
                 PutBatch* put) {
  const EncodedPutBatch* const sent = FindEncodedBatch(request, records);
  if (sent != nullptr && passes_frames && IsFrameWorthStoring(*sent)) {
    put->batch = std::string(sent->frame);
    put->expanded_bytes = static_cast<uint32_t>(sent->record_bytes);
  } else if (sent != nullptr) {
    put->batch = std::string(sent->records);
  } else {
    size_t bytes = 0;
    for (const uint32_t at : records)
      bytes += EncodedBytesOf(request.records[at]);
    put->batch.reserve(bytes);
    for (const uint32_t at : records)
      AppendPlainRecord(request.records[at].record(), &put->batch);
  }
}

// Returns the index of the shard's group in `parts`, and that of its new batch.
std::pair<size_t, size_t> AddBatch(StreamId stream, const Shard& shard,
                                   std::vector<GroupPut>& parts) {
  auto part = std::ranges::find(parts, shard.group, &GroupPut::group);
  if (part == parts.end())
    part = parts.insert(part, {shard.group, std::make_shared<ProposalBody>()});
  part->shards.push_back(&shard);
  part->batches.emplace_back();
  part->body->puts.emplace_back().shard = {stream, shard.NewestExtent().log};
  return {part - parts.begin(), part->batches.size() - 1};
}

}  // namespace

PendingPut::PendingPut(const PutRecordsRequest* request)
    : request_(*request),
      results_(request->records.size()),
      unplaced_(request->records.size()) {
  std::iota(unplaced_.begin(), unplaced_.end(), 0);
}

absl::StatusOr<std::vector<GroupPut>> PendingPut::Route(const Stream& stream,
                                                        uint32_t auto_turn,
                                                        bool archives_idle) {
  const bool names_shards =
      !request_.shards_stream_id.empty() &&
      request_.shards_stream_id == StreamIdToString(stream.id);
  AutoPlacement placement(stream, auto_turn);
  std::vector<GroupPut> parts;
  absl::flat_hash_map<const Shard*, std::pair<size_t, size_t>> places;
  places.reserve(std::min(unplaced_.size(), stream.open.size()));
  for (auto next = unplaced_.begin(); next != unplaced_.end();) {
    const auto first = next++;
    const uint32_t record = *first;
    const PutEntry& entry = request_.records[record];
    const Shard* shard = nullptr;
    if (stream.distribution == RecordDistribution::kAuto) {
      shard = &placement.Next(EncodedBytesOf(entry));
    } else if (names_shards && NamedShard(stream, entry) != nullptr) {
      shard = NamedShard(stream, entry);
      next = std::find_if(next, unplaced_.end(), [&](uint32_t at) {
        const PutEntry& other = request_.records[at];
        return other.shard != entry.shard ||
               other.range_digest != entry.range_digest;
      });
    } else {
      ASSIGN_OR_RETURN(
          shard, ShardOf(stream, entry.partition_key, entry.explicit_hash_key));
      // A numbered record is proposed anyway, because it may be a duplicate.
      if (!request_.producer.has_value() && IsInWrongShard(entry, *shard)) {
        results_[record].status = WrongShard(entry, stream);
        continue;
      }
    }
    const auto [place, is_new] = places.try_emplace(shard);
    if (is_new) place->second = AddBatch(stream.id, *shard, parts);
    GroupPut::Batch& batch =
        parts[place->second.first].batches[place->second.second];
    batch.insert(batch.end(), first, next);
  }
  for (GroupPut& part : parts) {
    for (size_t i = 0; i < part.batches.size(); ++i) {
      PutBatch& batch = part.body->puts[i];
      batch.record_count = static_cast<uint32_t>(part.batches[i].size());
      if (!request_.producer.has_value()) continue;
      batch.stamp =
          StampOf(*request_.producer, request_.records, part.batches[i],
                  {part.shards[i], names_shards, archives_idle});
    }
  }
  return parts;
}

void PendingPut::NoteOutcome(const Stream& stream, const GroupPut& part,
                             ProposalOutcome outcome, const Account& account,
                             TrafficMetrics* traffic) {
  const auto arrival_s = static_cast<uint64_t>(outcome.stamp_ms / 1000);
  for (size_t batch = 0; batch < part.batches.size(); ++batch) {
    const Shard& shard = *part.shards[batch];
    const Extent extent = shard.NewestExtent();
    const PutPlace place = outcome.status.ok()
                               ? std::move(outcome.places[batch])
                               : PutPlace{outcome.status, 0, 0};
    const GroupPut::Batch& records = part.batches[batch];
    absl::Status status = place.status;
    // The leader that counts knows no names.
    if (IsOfShardRate(status)) {
      status =
          ShardPutsExceeded(shard, stream.name, account, RetryAfterOf(status));
    }
    Flow flow;
    for (size_t i = 0; i < records.size(); ++i) {
      PutResult& result = results_[records[i]];
      if (i + place.refused == records.size())
        status = ShardPutsExceeded(shard, stream.name, account, std::nullopt);
      result.status = status;
      if (!status.ok()) {
        if (IsOfShardRate(status)) ++flow.throttled;
        continue;
      }
      const PutEntry& entry = request_.records[records[i]];
      if (i < place.fates.size()) {
        const RecordFate& fate = place.fates[i];
        result = {fate.status, NumberInShard(shard, extent, fate.number),
                  fate.duplicate};
        result.is_of_same_epoch = fate.is_of_same_epoch;
        if (!fate.status.ok() && IsInWrongShard(entry, shard) &&
            ReasonOf(fate.status) == ErrorReason::kOutOfOrderProducerNumber)
          result.status = WrongShard(entry, stream);
        if (!fate.status.ok() || fate.duplicate) continue;
      } else {
        result.sequence_number = {shard.created_s, shard.index,
                                  extent.InShard(place.first + i), arrival_s};
      }
      ++flow.records;
      flow.bytes += entry.record().content_bytes();
    }
    traffic->AddPut({stream.id, shard.index}, flow);
  }
}

bool PendingPut::KeepRecordsToReroute(const Stream& stream) {
  std::vector<uint32_t> kept;
  // A numbered record in a shard proves that those before it in its request are
  // there too. After a merge, that includes the records of the other parent.
  const bool keeps_order = request_.producer.has_value();
  bool follows_failure = false;
  for (const uint32_t record : unplaced_) {
    absl::Status& status = results_[record].status;
    if (!MustReroute(status)) {
      follows_failure |= keeps_order && !status.ok();
    } else if (follows_failure) {
      status = NotRerouted(stream);
    } else {
      kept.push_back(record);
    }
  }
  unplaced_ = std::move(kept);
  return !unplaced_.empty();
}

void PendingPut::FailUnplaced(const absl::Status& error) {
  for (const uint32_t record : unplaced_) results_[record].status = error;
}

void PendingPut::FailRequest(const absl::Status& error) {
  if (!is_partly_placed()) error_ = error;
  FailUnplaced(error);
}

absl::StatusOr<PutRecordsResponse> PendingPut::TakeResponse(
    const Stream& stream) {
  RETURN_IF_ERROR(error_);
  return PutRecordsResponse{std::move(results_), IsEncrypted(stream)};
}

void EncodeBatches(const PutRecordsRequest& request,
                   std::span<const GroupPut> parts, bool passes_frames) {
  for (const GroupPut& part : parts) {
    for (size_t i = 0; i < part.batches.size(); ++i)
      EncodeBatch(request, part.batches[i], passes_frames, &part.body->puts[i]);
  }
}

}  // namespace trireme
