#include "storage/catalog/catalog_decision.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"

namespace trireme {
namespace {

absl::Status NotActive(const Stream& stream) {
  return MakeError(
      ErrorReason::kResourceInUse,
      absl::StrCat("Stream ", stream.name, " not ACTIVE, instead in state ",
                   StreamStatusName(stream.status)));
}

}  // namespace

CatalogDecision Refuse(absl::Status status) {
  CatalogDecision decision;
  decision.status = std::move(status);
  return decision;
}

CatalogDecision Refuse(ErrorReason reason, absl::string_view message) {
  return Refuse(MakeError(reason, message));
}

CatalogDecision RefuseUnknown(uint32_t stream_id) {
  return Refuse(ErrorReason::kResourceNotFound,
                absl::StrCat("Stream number ", stream_id, " not found."));
}

absl::StatusOr<std::shared_ptr<Stream>> TakeActive(const CatalogState& state,
                                                   uint32_t stream_id) {
  auto stream = TakeLiving(state, stream_id);
  if (!stream.ok() || (*stream)->status == StreamStatus::kActive) return stream;
  return NotActive(**stream);
}

absl::StatusOr<std::shared_ptr<Stream>> TakeResting(const CatalogState& state,
                                                    uint32_t stream_id) {
  auto stream = TakeActive(state, stream_id);
  if (!stream.ok() || (*stream)->reshards.empty()) return stream;
  return MakeError(
      ErrorReason::kResourceInUse,
      absl::StrCat("shards of stream '", (*stream)->name,
                   "' are being moved; retry when the move has finished"));
}

absl::StatusOr<std::shared_ptr<Stream>> TakeLiving(const CatalogState& state,
                                                   uint32_t stream_id) {
  const auto stream = state.catalog.Find(StreamId(stream_id));
  if (stream == nullptr) return RefuseUnknown(stream_id).status;
  if (stream->status != StreamStatus::kActive &&
      stream->status != StreamStatus::kUpdating)
    return NotActive(*stream);
  return std::make_shared<Stream>(*stream);
}

void MakeActive(Stream* stream) {
  stream->status = StreamStatus::kActive;
  stream->restoring = false;
  if (!stream->warm) return;
  // A shard takes 1 MiB/s; the scaling that makes the rest of them comes next.
  stream->warm->current_mibps =
      std::min<uint32_t>(stream->warm->target_mibps, stream->open.size());
}

absl::Status CheckOnDemandRoom(const CatalogState& state,
                               uint32_t on_demand_streams_max) {
  const size_t count = state.catalog.on_demand_stream_count();
  if (on_demand_streams_max == 0 || count < on_demand_streams_max)
    return absl::OkStatus();
  return MakeError(
      ErrorReason::kLimitExceeded,
      absl::StrCat("the cluster has ", count,
                   " on-demand streams, and the limit is ",
                   on_demand_streams_max,
                   "; use provisioned mode, or delete an on-demand stream"));
}

absl::Status CheckModeSettings(const Stream& stream) {
  if (stream.mode == StreamMode::kOnDemand) return absl::OkStatus();
  absl::string_view what;
  if (stream.distribution == RecordDistribution::kAuto) {
    what = "the record distribution strategy AUTO";
  } else if (stream.warm) {
    what = "warm throughput";
  } else {
    return absl::OkStatus();
  }
  return MakeError(ErrorReason::kInvalidArgument,
                   absl::StrCat("stream '", stream.name, "' cannot use ", what,
                                " in provisioned mode; use on-demand mode"));
}

absl::Status CheckShardCount(uint32_t shard_count) {
  if (shard_count >= 1 && shard_count <= kStreamShardsMax)
    return absl::OkStatus();
  return MakeError(ErrorReason::kInvalidArgument,
                   absl::StrCat("the shard count is ", shard_count,
                                "; it must be 1 to ", kStreamShardsMax));
}

ShardPlaces PlacesOf(const CatalogState& state) {
  const Cells cells = state.catalog.cells();
  std::vector<bool> drained(state.group_count);
  std::vector<size_t> cell_of(state.group_count);
  for (uint32_t i = 0; i < std::min(state.group_count, cells.group_count());
       ++i) {
    drained[i] = cells.IsDrained(GroupId(i));
    cell_of[i] = cells.CellOf(GroupId(i));
  }
  return ShardPlaces(state.catalog.OpenShardsByGroup(state.group_count),
                     std::move(drained), std::move(cell_of));
}

absl::Status CheckShardRoom(const ShardPlaces& places, uint64_t more,
                            uint64_t shards_open_max) {
  if (shards_open_max == 0 || places.shard_count() + more <= shards_open_max)
    return absl::OkStatus();
  return MakeError(
      ErrorReason::kLimitExceeded,
      absl::StrCat("the cluster has ", places.shard_count(),
                   " open shards, and ", more,
                   " more would exceed the limit of ", shards_open_max,
                   "; use fewer shards, or add a cell"));
}

}  // namespace trireme
