#include "server/streams/admin/direct_put_streams.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>

#include "absl/strings/str_cat.h"
#include "server/base/api/await.h"
#include "storage/base/errors.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

constexpr absl::Duration kDirectPutTimeout = absl::Seconds(10);
// What a new delivery stream takes on AWS.
constexpr uint32_t kFirehoseMibps = 5;

// A limited shard takes 1 MiB/s. Otherwise one shard is best for a light load,
// because it keeps the records in order and in few objects.
int32_t ShardCountFor(const v1::DirectPutSource& source, bool is_limited) {
  const uint32_t mibps =
      std::max(source.throughput_hint_mibps(), kFirehoseMibps);
  return static_cast<int32_t>(
      is_limited ? mibps : (mibps + kFirehoseMibps - 1) / kFirehoseMibps);
}

}  // namespace

RequestContext DirectPutStreams::NewContext() const {
  return {parts_.clock, kDirectPutTimeout};
}

absl::StatusOr<StreamId> DirectPutStreams::Create(
    const Channel& channel) const {
  RETURN_IF_ERROR(Await(parts_.router->Refresh(NewContext())));
  // Nobody would delete a stream that is created after its delivery stream has
  // gone.
  const std::optional<Channel> current = parts_.channels->Find(channel.id);
  if (!current || current->status() != OutletStatus::kCreating)
    return StreamId();
  const v1::DirectPutSource& source = channel.row.firehose().direct_put();
  const std::string& name = source.stream_name();
  const StreamPtr stream = parts_.router->catalog().Find(name);
  if (stream == nullptr) {
    CreateStreamRequest request;
    request.stream_name = name;
    request.shard_count =
        ShardCountFor(source, parts_.limits.LimitsStream(name));
    RETURN_IF_ERROR(Await(parts_.streams->CreateStream(request, NewContext())));
    return StreamId();
  }
  if (stream->status != StreamStatus::kActive) return StreamId();
  if (source.kms_key_id().empty() || stream->kms_key_id == source.kms_key_id())
    return stream->id;
  const EncryptionRequest request{{name}, true, source.kms_key_id()};
  RETURN_IF_ERROR(
      Await(parts_.settings->StartStreamEncryption(request, NewContext())));
  return StreamId();
}

absl::StatusOr<bool> DirectPutStreams::Delete(const Channel& channel) const {
  RETURN_IF_ERROR(Await(parts_.router->Refresh(NewContext())));
  // The name in a restored row could be that of somebody else's stream.
  const StreamId id(channel.row.stream_id());
  const StreamPtr stream =
      id == StreamId() ? parts_.router->catalog().Find(
                             channel.row.firehose().direct_put().stream_name())
                       : parts_.router->catalog().Find(id);
  if (stream == nullptr) return true;
  if (stream->status == StreamStatus::kDeleting) return false;
  RETURN_IF_ERROR(CheckHasNoOtherReader(*stream, channel));
  RETURN_IF_ERROR(Await(parts_.streams->DeleteNamed(
      stream->name, stream->id, /*enforce_consumer_deletion=*/true,
      NewContext())));
  return false;
}

absl::Status DirectPutStreams::CheckHasNoOtherReader(
    const Stream& stream, const Channel& channel) const {
  const auto in_use = [&](absl::string_view kind, absl::string_view name) {
    return MakeError(
        ErrorReason::kResourceInUse,
        absl::StrCat("its stream '", stream.name, "' is in use by ", kind, " '",
                     name, "'; delete that first"));
  };
  for (const Queue& queue : parts_.queues->List()) {
    if (queue.row.stream_id() == stream.id.value())
      return in_use("queue", queue.row.name());
  }
  for (const Channel& other : parts_.channels->List()) {
    if (other.row.stream_id() == stream.id.value() && other.id != channel.id)
      return in_use("channel", other.row.name());
  }
  return absl::OkStatus();
}

}  // namespace trireme
