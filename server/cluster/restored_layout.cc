#include "server/cluster/restored_layout.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "storage/backup/restored_index.h"
#include "storage/base/clock.h"
#include "storage/base/errors.h"
#include "storage/base/sequence_number.h"
#include "storage/catalog/catalog_decision.h"

namespace trireme {

RestoredLayout::RestoredLayout(const Stream& backed_up, const Catalog& catalog,
                               int64_t backup_ms, int64_t now_ms)
    : backup_ms_(backup_ms), now_ms_(now_ms), stream_(backed_up) {
  const Cells cells = catalog.cells();
  ShardPlaces places = PlacesOf({catalog, 0, cells.group_count()});
  const auto place = [&](GroupId group, ShardIndex log) {
    const bool takes_shards =
        group != kMetaGroup && !cells.NodesOf(group).empty() &&
        !cells.IsDrained(group) && !cells.IsLeaving(group);
    return groups_[log] = takes_shards ? group : places.Take();
  };
  for (Shard& shard : stream_.shards) {
    for (Extent& extent : shard.earlier)
      extent.group = place(extent.group, extent.log);
    shard.group = place(shard.group, shard.NewestExtent().log);
    if (shard.end.has_value()) continue;
    Extent imported = shard.NewestExtent();
    imported.end =
        std::max(imported.InShard(MakeCounter(1, 0)),
                 shard.earlier.empty() ? 0 : shard.earlier.back().end);
    shard.earlier.push_back(imported);
    shard.moved_log = LogOfMove(stream_.moves_begun++);
  }
}

absl::Status RestoredLayout::Continue(ShardIndex index,
                                      const Imported& imported,
                                      LogIndex opened_index) {
  Shard& shard = stream_.shards[static_cast<size_t>(stream_.FindShard(index) -
                                                    stream_.shards.data())];
  Extent& ended = shard.earlier.back();
  constexpr LogIndex kIndexMax = CounterIndex(kCounterMax) / 2;
  const LogIndex last =
      std::max(CounterIndex(imported.next), imported.source_index);
  if (last >= kIndexMax || ended.shift >= kIndexMax - last) {
    return MakeError(
        ErrorReason::kInvalidArgument,
        absl::StrCat("cannot restore shard ", index.value(),
                     " of the backup: it has too few sequence numbers left"));
  }
  const LogIndex resumed =
      RestoredIndex(ended.shift + last + 1, backup_ms_, now_ms_);
  ended.end = std::max(ended.end, MakeCounter(resumed, 0));
  ended.closed_s = UnixSecondOf(imported.last_arrival_ms);
  if (imported.next != 0) shard.link = ended.InShard(imported.next);
  const LogIndex next = CounterIndex(ended.end + kEntryPositionsMax - 1);
  // If this whole cluster was restored, the shard has had its old shift here.
  shard.shift = std::max(next - std::min(next, opened_index), ended.shift);
  return absl::OkStatus();
}

}  // namespace trireme
