#include "server/delivery/channels/channel_record.h"

#include <string>

#include "absl/strings/str_cat.h"
#include "proto/common/records/aggregated_record.h"
#include "proto/common/records/compressed_record.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

// The equivalent in record bytes of the memory that one member takes.
constexpr uint64_t kMemberBytes = 38;

// Whether a zstd frame that the user made is delivered as it is.
bool KeepsPlainFrames(const Channel& channel) {
  if (const v1::FirehoseDelivery* const firehose = channel.firehose())
    return firehose->has_function() || !firehose->has_conversion();
  return channel.format() == RecordFormat::kByteArray &&
         channel.row.keeps_zstd_frames() &&
         channel.decompression() != Packing::kZstd;
}

}  // namespace

absl::Status UnpackForChannel(const ChannelRecord& stored,
                              const Channel& channel, BatchMemory* memory,
                              TakeChannelRecord take) {
  ChannelRecord record{.partition_key = stored.partition_key,
                       .sequence_number = stored.sequence_number,
                       .arrival_ms = stored.arrival_ms,
                       .data = stored.data,
                       .headers = stored.headers};
  // Records that were put into a delivery stream come from no Producer.
  if (channel.is_direct_put() ||
      (!MayBeCompressed(stored.data) && !MayBeAggregated(stored.data)))
    return take(record, "");
  absl::Status unpacked;
  if (MayBeCompressed(stored.data)) {
    const absl::Status fits = memory->FitZstdFrame(stored.data);
    if (IsWaitingForMemory(fits)) return fits;
    if (absl::IsResourceExhausted(fits)) unpacked = fits;
  }
  absl::StatusOr<std::string> plain =
      unpacked.ok() ? DecompressRecord(std::string(stored.data)) : unpacked;
  // Members that belong to another shard are delivered too. If their producer
  // puts them again, they are delivered twice.
  const auto members = plain.ok() ? ReadAggregate(*plain) : std::nullopt;
  // Older Producers did not mark their frames, but an aggregate shows itself.
  if (KeepsPlainFrames(channel) && !HasProducerMark(stored.data) &&
      !members.has_value())
    return take(record, "");
  if (!plain.ok()) return take(record, plain.status().message());
  if (!members.has_value()) {
    record.data = *plain;
    return take(record, "");
  }
  if (members->size() * stored.headers.size() > kRepeatedHeaderBytesMax) {
    return take(record,
                absl::StrCat("its ", members->size(), " members would have ",
                             members->size() * stored.headers.size(),
                             " bytes of headers; the limit is ",
                             kRepeatedHeaderBytesMax));
  }
  std::string().swap(*plain);  // The members have their own copies.
  // Many tiny members take far more memory than their bytes.
  RETURN_IF_ERROR(memory->FitRecord(members->size() * kMemberBytes));
  uint64_t index = 0;
  for (const AggregateMember& member : *members) {
    record.partition_key = member.partition_key;
    record.data = member.data;
    record.sub_sequence_number = index++;
    RETURN_IF_ERROR(take(record, ""));
  }
  return absl::OkStatus();
}

}  // namespace trireme
