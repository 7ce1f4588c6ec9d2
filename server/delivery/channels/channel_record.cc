#include "server/delivery/channels/channel_record.h"

#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "client/internal/format/compression.h"
#include "client/unpack.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

constexpr absl::string_view kKplMagic = "\xF3\x89\x9A\xC2";

// Whether a zstd frame that the user made is delivered as it is.
bool KeepsPlainFrames(const Channel& channel) {
  if (const v1::FirehoseDelivery* const firehose = channel.firehose())
    return firehose->has_function() || !firehose->has_conversion();
  return channel.format() == RecordFormat::kByteArray &&
         channel.row.keeps_zstd_frames() &&
         channel.decompression() != Packing::kZstd;
}

}  // namespace

absl::Status UnpackForChannel(const EncodedRecord& stored,
                              const Channel& channel, BatchMemory* memory,
                              TakeChannelRecord take) {
  ChannelRecord record{.partition_key = stored.partition_key,
                       .sequence_number = stored.sequence_number,
                       .arrival_ms = stored.arrival_ms,
                       .data = stored.data};
  // Records that were put into a delivery stream come from no Producer.
  if (channel.is_direct_put() || (!client::MayBeCompressed(stored.data) &&
                                  !absl::StartsWith(stored.data, kKplMagic)))
    return take(record, "");
  absl::Status unpacked;
  if (client::MayBeCompressed(stored.data)) {
    const absl::Status fits = memory->FitZstdFrame(stored.data);
    if (IsWaitingForMemory(fits)) return fits;
    if (absl::IsResourceExhausted(fits)) unpacked = fits;
  }
  v1::Record message;
  message.set_partition_key(std::string(stored.partition_key));
  message.set_data(std::string(stored.data));
  std::vector<client::UserRecord> members;
  // Members that belong to another shard are delivered too. If their producer
  // puts them again, they are delivered twice.
  if (unpacked.ok())
    unpacked = client::Unpack(std::move(message), /*range=*/nullptr, &members);
  const bool is_plain = members.size() == 1 && !members[0].aggregated;
  // Older Producers did not mark their frames, but an aggregate shows itself.
  if (KeepsPlainFrames(channel) && !client::HasProducerMark(stored.data) &&
      (is_plain || !unpacked.ok()))
    return take(record, "");
  if (!unpacked.ok()) return take(record, unpacked.message());
  // Many tiny members take far more memory than their bytes.
  RETURN_IF_ERROR(
      memory->FitRecord(members.size() * sizeof(client::UserRecord) / 4));
  for (const client::UserRecord& member : members) {
    record.partition_key = member.partition_key;
    record.data = member.data;
    if (member.aggregated)
      record.sub_sequence_number = member.position.sub_sequence_number;
    RETURN_IF_ERROR(take(record, ""));
  }
  return absl::OkStatus();
}

}  // namespace trireme
