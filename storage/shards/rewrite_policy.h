// Which files of a time partition are worth rewriting
// (docs/internals/storage-format.md#reclaiming-space). Pure functions.
#ifndef TRIREME_STORAGE_SHARDS_REWRITE_POLICY_H_
#define TRIREME_STORAGE_SHARDS_REWRITE_POLICY_H_

#include <cstdint>
#include <span>

#include "storage/store/block_index.h"
#include "storage/store/keys.h"
#include "storage/store/log_horizons.h"
#include "storage/store/store.h"

namespace trireme {

// Once in each such period, deleted records are removed however few they are.
inline constexpr int64_t kSweepPeriodMs = 24 * 3'600'000LL;

struct DeadBytes {
  // An estimate. It leaves out expired blocks whose neighbors expire soon, so
  // that a file is rewritten once and not for each of them.
  uint64_t all = 0;
  uint64_t deleted = 0;  // The part that users have deleted or trimmed.
  // An estimate of what is dead besides, because it has moved to the tier.
  uint64_t tiered = 0;
  // No less than what a rewrite keeps.
  uint64_t live_max = 0;
  bool is_all_dead_by_next_sweep = true;
};

// `horizons` are those at `now_ms`. `partition_ms` is how long a partition of
// this class stays open.
DeadBytes CountDead(const BlockIndex& index, const LogHorizons& horizons,
                    int64_t now_ms, int64_t partition_ms);
bool IsWorthPurging(const BlockIndex& index, const DeadBytes& dead,
                    bool is_sweep);
bool IsAllDead(const BlockIndex& index, const LogHorizons& horizons);

// Neighbors among `files` that should become one file, or none. `is_final` says
// that the partition gets no more files.
std::span<const TableFile> ChooseMerge(std::span<const TableFile> files,
                                       RetentionClass retention, bool is_final);

}  // namespace trireme

#endif  // TRIREME_STORAGE_SHARDS_REWRITE_POLICY_H_
