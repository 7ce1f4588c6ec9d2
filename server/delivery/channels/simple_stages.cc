#include "server/delivery/channels/simple_stages.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "absl/strings/str_cat.h"
#include "server/delivery/channels/packed_object.h"
#include "storage/base/status_macros.h"

namespace trireme {

bool LineStage::Takes(int64_t /*arrival_ms*/) const {
  constexpr size_t kSchemasMax = 100;
  return schemas_.count() < kSchemasMax;
}

absl::Status LineStage::Add(const ChannelRecord& record) {
  const absl::StatusOr<absl::Span<const RecordLine>> lines = lines_.Of(record);
  if (absl::IsInvalidArgument(lines.status())) {
    return batch_.Reject(
        record, {RecordFailure::Stage::kDecoding, /*code=*/"",
                 /*summary=*/"", std::string(lines.status().message())});
  }
  RETURN_IF_ERROR(lines.status());
  batch_.events += lines->size() - 1;
  batch_.bytes -= record.data.size();
  ChannelRecord event = record;
  event.schema = lines_.schema_columns();
  for (const RecordLine& line : *lines) {
    batch_.bytes += line.text.size();
    event.data = line.text;
    // The other events of the record must not come again with a redelivery.
    event.source = line.event.empty() ? record.data : line.event;
    RETURN_IF_ERROR(next_.Add(event));
  }
  return absl::OkStatus();
}

absl::Status GunzipStage::Add(const ChannelRecord& record) {
  const absl::StatusOr<std::string> data =
      batch_.tools.memory->Decompress(CompressedFormat::kGzip, record.data);
  if (IsWaitingForMemory(data.status())) return data.status();
  if (!data.ok()) {
    return batch_.Reject(
        record, {RecordFailure::Stage::kDecoding, kDecompressionFailed,
                 absl::StrCat("cannot decompress the record with gzip: ",
                              data.status().message()),
                 /*detail=*/""});
  }
  batch_.bytes += data->size() - std::min(data->size(), record.data.size());
  ChannelRecord plain = record;
  plain.data = *data;
  return next_.Add(plain);
}

absl::Status NewlineStage::Add(const ChannelRecord& record) {
  line_.assign(record.data.data(), record.data.size()).push_back('\n');
  ChannelRecord delimited = record;
  delimited.data = line_;
  return next_.Add(delimited);
}

absl::Status ObjectStage::Add(const ChannelRecord& record) {
  const v1::FirehoseDelivery* const firehose = batch_.channel.firehose();
  if (firehose != nullptr && record.data.empty()) return absl::OkStatus();
  if (object_ == nullptr) {
    ASSIGN_OR_RETURN(std::unique_ptr<ObjectWriter> object,
                     batch_.objects->Create(/*tag=*/"", record.arrival_ms));
    object_ =
        PackedObject(firehose == nullptr
                         ? batch_.channel.packing()
                         : static_cast<Packing>(firehose->bucket().packing()),
                     std::move(object));
  }
  RETURN_IF_ERROR(object_->Write(record.data));
  object_bytes_ += record.data.size();
  // Only a batch with a handler is larger than the buffer.
  const bool is_full = firehose != nullptr && firehose->has_function() &&
                       object_bytes_ >= firehose->buffer_bytes();
  return is_full ? Finish() : absl::OkStatus();
}

absl::Status ObjectStage::Finish() {
  object_bytes_ = 0;
  if (object_ == nullptr) return absl::OkStatus();
  return std::exchange(object_, nullptr)->Finish();
}

}  // namespace trireme
