#include "storage/shards/rewrite_policy.h"

#include <algorithm>

namespace trireme {
namespace {

// A file is purged once this fraction of it is dead.
constexpr uint64_t kDeadShare = 8;
// Blocks may outlive their retention by this fraction of it.
constexpr int64_t kOverstayShare = 10;
// The rest of a file soon follows its first blocks into the tier, so for those
// it is purged only once no more than this fraction of it is left.
constexpr uint64_t kUntieredShare = 4;

constexpr size_t kMergeWidth = 8;
// Files that add up to less cost more in metadata than their merge does.
constexpr uint64_t kTinyBytes = 1u << 20;

// Larger files are never merged. A year's partitions must be large, because
// there would be too many otherwise. A day's have many files only if other
// streams cause the flushes.
uint64_t SmallFileBytes(RetentionClass retention, size_t file_count) {
  constexpr size_t kDayFilesMax = 32;
  if (retention == RetentionClass::kDay && file_count <= kDayFilesMax) return 0;
  return retention <= RetentionClass::kWeek ? 8u << 20 : 32u << 20;
}

// Of a log that is not dropped. Its blocks are assumed to be evenly spread.
uint64_t ExpiredBytes(const LogRange& range, int64_t horizon_ms,
                      int64_t overstay_ms) {
  if (range.first_ms >= horizon_ms - overstay_ms) return 0;
  if (range.last_ms < horizon_ms) return range.bytes;
  const double share = static_cast<double>(horizon_ms - range.first_ms) /
                       static_cast<double>(range.last_ms - range.first_ms);
  return static_cast<uint64_t>(share * static_cast<double>(range.bytes));
}

// Its blocks are assumed to be evenly spread over its counters.
uint64_t TieredBytes(const LogRange& range, Counter tiered_until) {
  if (tiered_until <= range.first) return 0;
  if (tiered_until >= range.until) return range.bytes;
  const double share = static_cast<double>(tiered_until - range.first) /
                       static_cast<double>(range.until - range.first);
  return static_cast<uint64_t>(share * static_cast<double>(range.bytes));
}

}  // namespace

DeadBytes CountDead(const BlockIndex& index, const LogHorizons& horizons,
                    int64_t now_ms, int64_t partition_ms) {
  DeadBytes dead;
  for (const LogRange& range : index.ranges()) {
    const int64_t horizon_ms = horizons.Of(range.place);
    if (horizon_ms == LogHorizons::kAllIsDead) {
      dead.all += range.bytes;
      if (range.place.log.stream < kFirstJournalStream)
        dead.deleted += range.bytes;
      continue;
    }
    const int64_t overstay_ms =
        std::max(partition_ms, (now_ms - horizon_ms) / kOverstayShare);
    // A trim need not advance, so waiting for it to pass the range is useless.
    const bool is_trimmed =
        range.first_ms < horizons.TrimOf(range.place.log.stream);
    if (is_trimmed) dead.deleted += range.bytes;
    const uint64_t expired = is_trimmed || index.last_ms() < horizon_ms
                                 ? range.bytes
                                 : ExpiredBytes(range, horizon_ms, overstay_ms);
    const Counter tiered_until = horizons.TieredUntil(range.place);
    dead.all += expired;
    dead.tiered +=
        std::max(expired, TieredBytes(range, tiered_until)) - expired;
    if (range.last_ms >= horizon_ms && range.until > tiered_until)
      dead.live_max += range.bytes;
    if (range.last_ms >= horizon_ms + kSweepPeriodMs)
      dead.is_all_dead_by_next_sweep = false;
  }
  return dead;
}

bool IsWorthPurging(const BlockIndex& index, const DeadBytes& dead,
                    bool is_sweep) {
  const uint64_t left = index.bytes() - dead.all - dead.tiered;
  return dead.all * kDeadShare >= index.bytes() ||
         left * kUntieredShare <= index.bytes() ||
         (is_sweep && dead.deleted > 0 && !dead.is_all_dead_by_next_sweep);
}

bool IsAllDead(const BlockIndex& index, const LogHorizons& horizons) {
  return std::ranges::all_of(index.ranges(), [&](const LogRange& range) {
    return horizons.IsDead(range.place, range.last_ms) ||
           range.until <= horizons.TieredUntil(range.place);
  });
}

std::span<const TableFile> ChooseMerge(std::span<const TableFile> files,
                                       RetentionClass retention,
                                       bool is_final) {
  const uint64_t small = SmallFileBytes(retention, files.size());
  for (size_t begin = 0; begin < files.size(); ++begin) {
    uint64_t bytes = 0;
    uint64_t largest = 0;
    size_t end = begin;
    for (; end < files.size() && bytes < 2 * small; ++end) {
      if (files[end].level != 0 || files[end].bytes >= small) break;
      bytes += files[end].bytes;
      largest = std::max(largest, files[end].bytes);
    }
    const size_t count = end - begin;
    if (count < 2) continue;
    // Each merge makes its files final or four times as large, which bounds how
    // often a block is rewritten.
    if (bytes >= 2 * small || (count >= kMergeWidth && bytes >= 4 * largest) ||
        (is_final && bytes <= kTinyBytes))
      return files.subspan(begin, count);
  }
  return {};
}

}  // namespace trireme
