#include "server/cluster/inspection/record_merge.h"

#include <algorithm>

#include "absl/container/flat_hash_map.h"
#include "storage/base/sequence_number.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

constexpr size_t kChunkBytes = 256U << 10;
constexpr size_t kChunksBytesMax = 32U << 20;

uint32_t ChunkRecordsFor(size_t shards) {
  return static_cast<uint32_t>(
      std::clamp<size_t>(16'384 / std::max<size_t>(shards, 1), 16, 512));
}

}  // namespace

RecordMerge::RecordMerge(const ShardReader* reader, const Stream* stream,
                         const std::vector<const Shard*>& shards,
                         const v1::SearchCursor& cursor)
    : reader_(reader),
      stream_(stream),
      newest_first_(cursor.newest_first()),
      start_ms_(cursor.start_ms()),
      chunk_records_(ChunkRecordsFor(shards.size())) {
  absl::flat_hash_map<ShardIndex, int> entered;
  const int count =
      std::min({cursor.shards_size(), cursor.positions_size(),
                cursor.distances_ms_size(), cursor.members_done_size()});
  for (int i = 0; i < count; ++i) entered[ShardIndex(cursor.shards(i))] = i;
  lanes_.resize(shards.size());
  for (size_t rank = 0; rank < shards.size(); ++rank) {
    Lane& lane = lanes_[rank];
    lane.shard = shards[newest_first_ ? shards.size() - 1 - rank : rank];
    lane.state = reader_->StateOf(*stream_, *lane.shard);
    if (const auto at = entered.find(lane.shard->index); at != entered.end()) {
      lane.position = cursor.positions(at->second);
      lane.distance_ms = cursor.distances_ms(at->second);
      lane.members_done = cursor.members_done(at->second);
    } else if (newest_first_) {
      lane.distance_ms = DistanceOf(lane.state.last_arrival_ms);
    }
    if (!IsExhausted(lane)) queue_.emplace(lane.distance_ms, rank);
  }
}

uint64_t RecordMerge::DistanceOf(int64_t arrival_ms) const {
  return static_cast<uint64_t>(std::max<int64_t>(
      0, newest_first_ ? start_ms_ - arrival_ms : arrival_ms - start_ms_));
}

bool RecordMerge::IsExhausted(const Lane& lane) const {
  // A log that this replica lacks is not empty; Fill reports it.
  if (!lane.chunk.records.empty() || !lane.state.exists) return false;
  if (lane.position.has_value())
    return newest_first_ ? lane.position == 0
                         : lane.position >= lane.state.next;
  const int64_t newest_ms = lane.state.last_arrival_ms;
  return newest_ms == 0 || (!newest_first_ && newest_ms < start_ms_);
}

absl::StatusOr<std::optional<MergedRecord>> RecordMerge::Step() {
  Lane& lane = NextLane();
  if (!lane.chunk.records.empty()) {
    return MergedRecord{lane.shard, lane.chunk.records.front().record,
                        lane.members_done};
  }
  RETURN_IF_ERROR(Fill(&lane));
  LimitMemory(lane);
  Requeue();
  return std::nullopt;
}

void RecordMerge::Pop() {
  Lane& lane = NextLane();
  lane.position = lane.chunk.records.front().counter + (newest_first_ ? 0 : 1);
  lane.members_done = 0;
  lane.chunk.records.pop_front();
  Requeue();
}

void RecordMerge::KeepPartly(uint32_t members_done) {
  NextLane().members_done = members_done;
}

// It runs after every change of a chunk, so a lane's position and distance are
// always those of its next buffered record.
void RecordMerge::Requeue() {
  const size_t rank = queue_.top().second;
  queue_.pop();
  Lane& lane = lanes_[rank];
  if (lane.chunk.records.empty()) {
    lane.chunk.spans.clear();
  } else {
    const Buffered& next = lane.chunk.records.front();
    lane.position = next.counter + (newest_first_ ? 1 : 0);
    lane.distance_ms = DistanceOf(next.record.arrival_ms);
  }
  if (!IsExhausted(lane)) queue_.emplace(lane.distance_ms, rank);
}

absl::Status RecordMerge::Fill(Lane* lane) {
  if (!lane->state.exists) return NotHereYet(*stream_, *lane->shard);
  Counter position = lane->position.value_or(lane->state.next);
  if (!lane->position.has_value() &&
      (!newest_first_ || lane->state.last_arrival_ms > start_ms_)) {
    const int64_t time_ms = start_ms_ + (newest_first_ ? 1 : 0);
    ASSIGN_OR_RETURN(position,
                     reader_->FindTime(*stream_, *lane->shard,
                                       absl::FromUnixMillis(time_ms)));
  }
  RETURN_IF_ERROR(newest_first_ ? FillBackward(position, lane)
                                : FillForward(position, lane));
  // If the record that was partly used has expired, the next one is whole.
  const Counter partly_used = newest_first_ ? position - 1 : position;
  if (lane->chunk.records.empty() ||
      lane->chunk.records.front().counter != partly_used)
    lane->members_done = 0;
  return absl::OkStatus();
}

absl::Status RecordMerge::FillForward(Counter from, Lane* lane) {
  ASSIGN_OR_RETURN(lane->chunk, Read(*lane->shard, from, chunk_records_));
  if (lane->chunk.records.empty()) {
    lane->position = lane->chunk.next;
    lane->state.next = lane->chunk.next;
  }
  return absl::OkStatus();
}

// Logs are read forward only, and counters are not dense. So it searches for a
// window before `end` that has records, and that one read can cover.
absl::Status RecordMerge::FillBackward(Counter end, Lane* lane) {
  end = std::min(end, lane->state.next);
  lane->position = 0;
  std::optional<Counter> oldest;
  while (end > oldest.value_or(0)) {
    const Counter from = end - std::min(lane->window, end);
    ASSIGN_OR_RETURN(Chunk chunk, Read(*lane->shard, from, chunk_records_));
    if (chunk.next < end && !chunk.at_tip) {
      lane->window =
          std::max<Counter>(1, std::min(lane->window / 2, end - chunk.next));
      continue;
    }
    std::erase_if(chunk.records,
                  [end](const Buffered& one) { return one.counter >= end; });
    if (chunk.records.size() < chunk_records_ / 4)
      lane->window = std::min(lane->window, kCounterMax / 4) * 4;
    if (!chunk.records.empty()) {
      std::reverse(chunk.records.begin(), chunk.records.end());
      lane->chunk = std::move(chunk);
      break;
    }
    end = from;
    if (oldest.has_value()) continue;
    ASSIGN_OR_RETURN(const Chunk first, Read(*lane->shard, 0, 1));
    oldest = first.records.empty() ? end : first.records.front().counter;
  }
  return absl::OkStatus();
}

absl::StatusOr<RecordMerge::Chunk> RecordMerge::Read(
    const Shard& shard, Counter from, uint32_t records_max) const {
  ASSIGN_OR_RETURN(ShardRead read, reader_->Read(*stream_, shard, from,
                                                 {records_max, kChunkBytes}));
  if (read.outcome == ReadOutcome::kNotHereYet)
    return NotHereYet(*stream_, shard);
  Chunk chunk{std::move(read.run.spans),
              {},
              read.run.next,
              read.at_tip || read.run.record_count == 0};
  for (const EncodedSpan& span : chunk.spans) {
    for (absl::string_view rest = span.bytes; !rest.empty();) {
      const EncodedRecord record = TakeRecord(&rest);
      ASSIGN_OR_RETURN(const SequenceNumber number,
                       SequenceNumber::Parse(record.sequence_number));
      chunk.records.push_back({number.counter, record});
    }
  }
  return chunk;
}

// A lane keeps its position and its turn, and reads again when that comes.
void RecordMerge::LimitMemory(const Lane& filled) {
  for (const EncodedSpan& span : filled.chunk.spans)
    read_bytes_ += span.owner->size();
  if (read_bytes_ <= kChunksBytesMax) return;
  read_bytes_ = 0;
  for (Lane& lane : lanes_) {
    if (&lane == &filled || lane.chunk.records.empty()) continue;
    const Counter next = lane.chunk.records.front().counter;
    lane.state.next = std::max(lane.state.next, next + 1);
    lane.chunk = {};
  }
}

v1::SearchCursor RecordMerge::Cursor() const {
  v1::SearchCursor cursor;
  cursor.set_stream(stream_->id.value());
  cursor.set_newest_first(newest_first_);
  cursor.set_start_ms(start_ms_);
  for (const Lane& lane : lanes_) {
    if (!lane.position.has_value()) continue;
    cursor.add_shards(lane.shard->index.value());
    cursor.add_positions(*lane.position);
    cursor.add_distances_ms(lane.distance_ms);
    cursor.add_members_done(lane.members_done);
  }
  return cursor;
}

}  // namespace trireme
