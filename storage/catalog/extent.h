// An extent is one log of a shard, in one replication group. A shard begins
// with one. When it is moved it goes on with another, in another group; the
// records that it has stay where they are (docs/internals/decisions/0013).
#ifndef TRIREME_STORAGE_CATALOG_EXTENT_H_
#define TRIREME_STORAGE_CATALOG_EXTENT_H_

#include <cstdint>

#include "storage/base/ids.h"

namespace trireme {

// Positions before a shard's records, whose counters are higher. A read from 0
// asks for the oldest record that is left, so it never skips any. A read from
// kFirstPosition expects all that the shard has ever had. A read from
// kAfterLostParent does too, and has already missed records of a parent. So has
// one from the position before it, where a worker resumes at its checkpoint.
inline constexpr Counter kFirstPosition = 1;
inline constexpr Counter kAfterLostParent = 3;
constexpr bool HasLostParent(Counter position) {
  return position > kFirstPosition && position <= kAfterLostParent;
}

struct Extent {
  GroupId group;
  // What the group calls it: by the shard's own number, or, of a shard that was
  // moved, by one that no shard has.
  ShardIndex log;
  // The shard counts on: a record's counter is that of its place in the log, so
  // many entries later.
  LogIndex shift = 0;
  // Of those before a shard's newest.
  Counter end = 0;        // One beyond its records, as the shard counts.
  uint64_t closed_s = 0;  // Unix seconds; 0: it never had a record.
  // One beyond the shard's last record before this extent, so that a reader can
  // tell that it has missed some. 0 if there is none, and before format
  // level 4.
  Counter link = 0;

  Counter InShard(Counter in_log) const {
    return in_log + MakeCounter(shift, 0);
  }
  // 0: before all of the extent's records.
  Counter InLog(Counter in_shard) const {
    const Counter begin = MakeCounter(shift, 0);
    return in_shard < begin ? 0 : in_shard - begin;
  }
  friend bool operator==(const Extent&, const Extent&) = default;
};

// The log of the stream's move with this number, from 0 on.
constexpr ShardIndex LogOfMove(uint32_t number) {
  return ShardIndex(kShardIndexMax + 1 + number);
}

}  // namespace trireme

#endif  // TRIREME_STORAGE_CATALOG_EXTENT_H_
