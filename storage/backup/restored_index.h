// The log index at which a restored group or shard continues
// (docs/internals/decisions/0018). A restore cannot know of earlier restores of
// the same backup, so the index grows with the time, faster than any log does.
#ifndef TRIREME_STORAGE_BACKUP_RESTORED_INDEX_H_
#define TRIREME_STORAGE_BACKUP_RESTORED_INDEX_H_

#include <algorithm>
#include <cstdint>

#include "storage/base/ids.h"

namespace trireme {

// `lowest` is the index that the backup requires, and `backup_ms` is the stamp
// of its meta group. A later release must never return less.
constexpr LogIndex RestoredIndex(LogIndex lowest, int64_t backup_ms,
                                 int64_t now_ms) {
  constexpr int64_t kEpochMs = 1'704'067'200'000;  // The start of 2024.
  constexpr LogIndex kIndexesPerMs = 50;
  // Each term is bounded, so that no date can use up the sequence numbers.
  const auto indexes_in = [](int64_t span_ms) {
    constexpr int64_t kSpanMsMax = (LogIndex{1} << 44) / kIndexesPerMs;
    return kIndexesPerMs *
           static_cast<LogIndex>(std::clamp<int64_t>(span_ms, 0, kSpanMsMax));
  };
  const int64_t since_ms = std::max(std::min(backup_ms, now_ms), kEpochMs);
  // Counting from the epoch also orders the restores of different runs.
  return std::max(lowest, indexes_in(since_ms - kEpochMs)) +
         indexes_in(now_ms - since_ms);
}

}  // namespace trireme

#endif  // TRIREME_STORAGE_BACKUP_RESTORED_INDEX_H_
