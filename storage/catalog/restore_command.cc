#include "storage/catalog/restore_command.h"

#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "storage/base/errors.h"
#include "storage/base/status_macros.h"
#include "storage/base/validation.h"
#include "storage/catalog/catalog_tables.h"
#include "trireme/internal/command.pb.h"

namespace trireme {
namespace {

// The stream as it is to be, from what the backup has.
absl::StatusOr<std::shared_ptr<Stream>> Renewed(
    const CatalogState& state, const v1::RestoreStreamCommand& command,
    int64_t stamp_ms) {
  const auto kept = DecodeStream(command.stream());
  if (!kept.ok())
    return MakeError(ErrorReason::kInvalidArgument, kept.status().message());
  auto stream = std::make_shared<Stream>(**kept);
  stream->id = StreamId(state.next_stream_id);
  stream->name = command.name();
  stream->status = StreamStatus::kCreating;
  stream->restoring = true;
  stream->created = absl::FromUnixMillis(stamp_ms);
  if (command.retention_hours() != 0) {
    stream->retention = absl::Hours(command.retention_hours());
    stream->trimmed_until_ms = 0;
  }
  // What was under way is not taken up again.
  stream->retention_next.reset();
  stream->reshards.clear();
  stream->forgotten.clear();
  stream->shard_count_target = 0;
  for (const Shard& shard : stream->shards) {
    for (const Extent& extent : shard.Extents()) {
      if (extent.group != kMetaGroup &&
          extent.group.value() < state.group_count)
        continue;
      return MakeError(
          ErrorReason::kInvalidArgument,
          absl::StrCat("the backup has shards in replication group ",
                       extent.group.value(),
                       ", but this cluster keeps shards only in groups 1 to ",
                       state.group_count - 1));
    }
  }
  return stream;
}

}  // namespace

CatalogDecision RestoreStream(const CatalogState& state,
                              const v1::RestoreStreamCommand& command,
                              int64_t stamp_ms) {
  absl::Status named = CheckResourceName("streamName", command.name());
  if (!named.ok()) return Refuse(named);
  if (state.catalog.Find(absl::string_view(command.name())) != nullptr) {
    return Refuse(ErrorReason::kResourceInUse,
                  absl::StrCat("Stream ", command.name(), " already exists."));
  }
  absl::StatusOr<std::shared_ptr<Stream>> stream =
      Renewed(state, command, stamp_ms);
  if (!stream.ok()) return Refuse(stream.status());
  absl::Status room = CheckShardRoom(PlacesOf(state), (*stream)->open.size(),
                                     command.shards_open_max());
  if (!room.ok()) return Refuse(room);

  v1::CreateStreamReply reply;
  reply.set_stream_id((*stream)->id.value());
  CatalogDecision decision;
  decision.reply = reply.SerializeAsString();
  decision.next_stream_id = state.next_stream_id + 1;
  decision.put = *std::move(stream);
  return decision;
}

}  // namespace trireme
