#include "storage/catalog/recent_moves.h"

#include <algorithm>

namespace trireme {

std::vector<RecentMove> RecentMoves(const Catalog& catalog, size_t count) {
  std::vector<RecentMove> moves;
  for (const auto& stream : catalog.List("", catalog.stream_count())) {
    for (const Shard& shard : stream->shards) {
      for (size_t i = 0; i < shard.earlier.size(); ++i) {
        const Extent& left = shard.earlier[i];
        if (left.closed_s == 0) continue;  // Without a record, nor a time.
        const bool was_last = i + 1 == shard.earlier.size();
        const GroupId next =
            was_last ? shard.group : shard.earlier[i + 1].group;
        if (next == left.group) continue;  // It was restored, not moved.
        moves.push_back(
            {stream->name, shard.index, left.group, next,
             absl::FromUnixSeconds(static_cast<int64_t>(left.closed_s))});
      }
    }
  }
  const size_t kept = std::min(count, moves.size());
  std::partial_sort(
      moves.begin(), moves.begin() + static_cast<std::ptrdiff_t>(kept),
      moves.end(),
      [](const RecentMove& a, const RecentMove& b) { return a.when > b.when; });
  moves.resize(kept);
  return moves;
}

}  // namespace trireme
