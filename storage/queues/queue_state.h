// QueueState is what a queue knows of its stream's records: of each shard the
// first that nobody has received yet, and of those before it the ones that are
// not settled: until when somebody has them, how often they were received,
// which are dead letters.
//
// A value: the same changes make the same state, wherever they are applied.
// Time comes with them. Not thread-safe.
#ifndef TRIREME_STORAGE_QUEUES_QUEUE_STATE_H_
#define TRIREME_STORAGE_QUEUES_QUEUE_STATE_H_

#include <array>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "storage/base/ids.h"
#include "trireme/internal/queue_rows.pb.h"

namespace trireme {

// A record, as its shard counts.
struct QueuePlace {
  ShardIndex shard;
  Counter counter = 0;

  friend auto operator<=>(const QueuePlace&, const QueuePlace&) = default;
};

// A record that was received and is not settled.
struct OpenRecord {
  uint32_t receives = 0;
  int64_t first_received_ms = 0;  // Unix, as all of them.
  int64_t visible_ms = 0;         // Nobody else gets it before.
  bool is_last = false;           // Next time it is visible it is dead.
  bool is_dead = false;

  friend bool operator==(const OpenRecord&, const OpenRecord&) = default;
};

inline void AddPlace(const QueuePlace& place, v1::QueueChange* change) {
  change->add_shards(place.shard.value());
  change->add_counters(place.counter);
}

struct QueueCounts {
  size_t in_flight = 0;  // In somebody's hands.
  size_t to_give_again = 0;
  size_t dead = 0;  // Dead letters.
  // Expired or trimmed before they were acknowledged; a lower bound.
  uint64_t missed = 0;
  int64_t missed_ms = 0;  // When the last of them was noticed.
};

class QueueState {
 public:
  // Later changes are later in time.
  void Apply(const v1::QueueChange& change);
  // What was in somebody's hands until now is not any more. Time never goes
  // back.
  void Advance(int64_t now_ms);
  // Hides the records that are in flight for so much longer.
  void ExtendTimeouts(int64_t by_ms);
  int64_t now_ms() const { return now_ms_; }

  // The first record of the shard that was never received; nothing: the queue
  // has not begun with it.
  std::optional<Counter> NextOf(ShardIndex shard) const;
  const absl::btree_map<ShardIndex, Counter>& positions() const {
    return next_;
  }
  // The queue begins there.
  void Begin(ShardIndex shard, Counter next) { next_[shard] = next; }
  void ForgetPosition(ShardIndex shard) { next_.erase(shard); }

  // Null: never received, or settled.
  const OpenRecord* Find(const QueuePlace& place) const;
  // What may be received again, `count` at most; who waits longest first.
  std::vector<QueuePlace> Visible(bool dead, size_t count) const;
  // What was received first before then, and is not settled.
  std::vector<QueuePlace> ReceivedBefore(int64_t ms) const;
  // The first `count` unsettled records of each shard, in order.
  std::vector<QueuePlace> OldestOfEachShard(size_t count,
                                            bool with_dead_letters) const;
  // The records for which this limit changes whether they are received again.
  std::vector<QueuePlace> AffectedByLimit(uint32_t receives_max) const;
  // When there will be more of it, if nothing is changed.
  std::optional<int64_t> NextVisibleMs(bool dead) const;
  // In somebody's hands, dead letters too.
  size_t in_flight() const;
  size_t open() const { return open_.size(); }
  QueueCounts Counts() const;

  // All of it in parts of so many records, and from such parts again.
  std::vector<v1::QueueSnapshot> Snapshot(size_t records_max) const;
  void Restore(const v1::QueueSnapshot& part);

  friend bool operator==(const QueueState& a, const QueueState& b) {
    return a.next_ == b.next_ && a.open_ == b.open_;
  }

 private:
  using Open = absl::btree_map<QueuePlace, OpenRecord>;
  using ByTime = absl::btree_set<std::pair<int64_t, QueuePlace>>;
  struct Line {
    ByTime in_flight;  // By visible_ms, as both.
    ByTime visible;
  };

  void ApplyTo(const QueuePlace& place, const v1::QueueChange& change);
  void Receive(const QueuePlace& place, const v1::QueueChange& change);
  void Add(const QueuePlace& place, const OpenRecord& record);
  // The record, which is in no line until it is added again.
  OpenRecord Take(Open::iterator found);
  Line& LineOf(const OpenRecord& record) { return lines_[record.is_dead]; }

  int64_t now_ms_ = 0;
  uint64_t missed_ = 0;
  int64_t missed_ms_ = 0;
  absl::btree_map<ShardIndex, Counter> next_;
  Open open_;
  std::array<Line, 2> lines_;  // Of records, and of dead letters.
};

}  // namespace trireme

#endif  // TRIREME_STORAGE_QUEUES_QUEUE_STATE_H_
