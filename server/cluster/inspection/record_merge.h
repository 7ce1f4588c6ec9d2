// RecordMerge reads many shards as one sequence in the order of arrival,
// forward or backward. Its position is a cursor from which any node can
// continue without skipping or repeating a record.
//
// One thread. Step blocks on the disk and on other cells.
#ifndef TRIREME_SERVER_CLUSTER_INSPECTION_RECORD_MERGE_H_
#define TRIREME_SERVER_CLUSTER_INSPECTION_RECORD_MERGE_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <queue>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "server/base/api/record_encoding.h"
#include "server/streams/reading/shard_reader.h"
#include "storage/catalog/catalog.h"
#include "trireme/internal/search_cursor.pb.h"

namespace trireme {

struct MergedRecord {
  const Shard* shard = nullptr;
  EncodedRecord stored;
  uint32_t members_done = 0;  // Of an aggregated record; see KeepPartly.
};

class RecordMerge {
 public:
  // `reader` and `stream` must outlive it, and the shards' logs must be fresh.
  // `shards` are in ascending order.
  RecordMerge(const ShardReader* reader, const Stream* stream,
              const std::vector<const Shard*>& shards,
              const v1::SearchCursor& cursor);

  bool done() const { return queue_.empty(); }
  // Returns the next record, or nothing if it had to read first. The record
  // stays the next one until Pop, and its views are valid until then.
  absl::StatusOr<std::optional<MergedRecord>> Step();
  void Pop();
  // Notes in the cursor that only a part of the next record was used.
  void KeepPartly(uint32_t members_done);

  v1::SearchCursor Cursor() const;

 private:
  struct Buffered {
    Counter counter = 0;
    EncodedRecord record;
  };
  struct Chunk {
    std::vector<EncodedSpan> spans;  // They own the records.
    std::deque<Buffered> records;
    Counter next = 0;
    bool at_tip = false;
  };
  struct Lane {
    const Shard* shard = nullptr;
    ShardState state;
    std::optional<Counter> position;  // As in SearchCursor.
    uint64_t distance_ms = 0;         // The same.
    uint32_t members_done = 0;
    Counter window = MakeCounter(16, 0);  // How far back the next read begins.
    Chunk chunk;
  };
  // A distance and a rank; the lowest comes first.
  using Turn = std::pair<uint64_t, size_t>;

  uint64_t DistanceOf(int64_t arrival_ms) const;
  bool IsExhausted(const Lane& lane) const;
  Lane& NextLane() { return lanes_[queue_.top().second]; }
  void Requeue();
  absl::Status Fill(Lane* lane);
  absl::Status FillForward(Counter from, Lane* lane);
  absl::Status FillBackward(Counter end, Lane* lane);
  absl::StatusOr<Chunk> Read(const Shard& shard, Counter from,
                             uint32_t records_max) const;
  void LimitMemory(const Lane& filled);

  // Set at construction.
  const ShardReader* const reader_;
  const Stream* const stream_;
  const bool newest_first_;
  const int64_t start_ms_;
  const uint32_t chunk_records_;

  // By rank. Within one millisecond, a parent comes before its children.
  std::vector<Lane> lanes_;
  std::priority_queue<Turn, std::vector<Turn>, std::greater<>> queue_;
  size_t read_bytes_ = 0;  // Since the chunks were last dropped.
};

}  // namespace trireme

#endif  // TRIREME_SERVER_CLUSTER_INSPECTION_RECORD_MERGE_H_
