#include "server/delivery/channels/delivery_batch.h"

#include <algorithm>
#include <ranges>
#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "proto/common/text/quantity.h"
#include "server/delivery/channels/firehose/endpoint_stage.h"
#include "server/delivery/channels/firehose/firehose_keys.h"
#include "server/delivery/channels/firehose/function_stage.h"
#include "server/delivery/channels/object_key.h"
#include "server/delivery/channels/parquet_stage.h"
#include "server/delivery/channels/simple_stages.h"
#include "server/delivery/channels/transformer_stage.h"
#include "storage/base/logging.h"
#include "storage/base/status_macros.h"
#include "storage/objects/s3_answer.h"

namespace trireme {

DeliveryBatch::DeliveryBatch(BatchParts parts)
    : parts_(std::move(parts)),
      objects_(parts_.channel, parts_.stream_name, parts_.tools) {
  parts_.objects = &objects_;
}

bool DeliveryBatch::Takes(int64_t arrival_ms) const {
  if (stages_.empty()) return true;
  const v1::FirehoseDelivery* const firehose = channel().firehose();
  // A handler's stage decides how much keeps its calls busy.
  const uint64_t bytes_max = firehose == nullptr || firehose->has_function()
                                 ? kBatchBytesMax
                                 : firehose->buffer_bytes();
  return parts_.bytes < bytes_max && !parts_.tools.memory->is_full() &&
         arrival_ms >= start_ms_ && arrival_ms < end_ms_ &&
         absl::c_all_of(stages_, [arrival_ms](const auto& stage) {
           return stage->Takes(arrival_ms);
         });
}

void DeliveryBatch::OnNewRead() {
  for (const auto& stage : stages_) stage->OnNewRead();
}

absl::Status DeliveryBatch::Admit(const ChannelRecord& record) {
  ++parts_.events;
  parts_.bytes += record.data.size();
  if (!stages_.empty()) return absl::OkStatus();
  absl::TimeZone zone = absl::UTCTimeZone();
  if (channel().firehose() != nullptr) {
    ASSIGN_OR_RETURN(zone, TimeZoneOf(channel().firehose()->bucket()));
  }
  const int64_t period_ms = absl::ToInt64Milliseconds(
      DirectoryPeriodOf(channel().row.destination().key_template()));
  const int64_t offset_ms =
      int64_t{zone.At(absl::FromUnixMillis(record.arrival_ms)).offset} * 1'000;
  parts_.first_ms = record.arrival_ms;
  start_ms_ = record.arrival_ms - (record.arrival_ms + offset_ms) % period_ms;
  end_ms_ = start_ms_ + period_ms;
  RETURN_IF_ERROR(AddDestination());
  AddEarlierStages();
  return absl::OkStatus();
}

absl::Status DeliveryBatch::AddDestination() {
  const v1::FirehoseDelivery* const firehose = channel().firehose();
  if (firehose != nullptr && firehose->has_endpoint()) {
    stages_.push_back(std::make_unique<EndpointStage>(&parts_));
  } else if (firehose != nullptr ? firehose->has_conversion()
                                 : channel().row.parquet()) {
    ASSIGN_OR_RETURN(stages_.emplace_back(), ParquetStage::Open(&parts_));
  } else {
    stages_.push_back(std::make_unique<ObjectStage>(&parts_));
  }
  return absl::OkStatus();
}

template <typename NewStage>
void DeliveryBatch::Prepend() {
  stages_.push_back(std::make_unique<NewStage>(&parts_, stages_.back().get()));
}

void DeliveryBatch::AddEarlierStages() {
  const v1::FirehoseDelivery* const firehose = channel().firehose();
  if (firehose == nullptr) {
    if (!channel().row.transformer().empty()) Prepend<TransformerStage>();
    return Prepend<LineStage>();
  }
  if (firehose->appends_newline()) Prepend<NewlineStage>();
  if (firehose->has_function()) Prepend<FunctionStage>();
  processing_ = stages_.back().get();
  if (firehose->decompresses()) Prepend<GunzipStage>();
}

absl::Status DeliveryBatch::Add(const ChannelRecord& record, Stage from) {
  RETURN_IF_ERROR(Admit(record));
  if (from == Stage::kDecoding) return stages_.back()->Add(record);
  if (from == Stage::kProcessing) return processing_->Add(record);
  return stages_.front()->Add(record);
}

absl::Status DeliveryBatch::AddStored(const EncodedRecord& stored) {
  // AWS defines all that a delivery stream writes, and has no place for them.
  const std::string headers =
      channel().firehose() == nullptr ? stored.Headers() : std::string();
  return AddPacked({.partition_key = stored.partition_key,
                    .sequence_number = stored.sequence_number,
                    .arrival_ms = stored.arrival_ms,
                    .data = stored.data,
                    .headers = headers});
}

absl::Status DeliveryBatch::AddPacked(const ChannelRecord& stored) {
  const auto add = [this](ChannelRecord record, absl::string_view problem) {
    if (problem.empty()) return Add(record);
    RETURN_IF_ERROR(Admit(record));
    record.is_packed = true;
    return parts_.Reject(record, {Stage::kDecoding, kDecompressionFailed,
                                  std::string(problem), /*detail=*/""});
  };
  return UnpackForChannel(stored, channel(), parts_.tools.memory, add);
}

absl::Status DeliveryBatch::Finish() {
  if (stages_.empty()) return absl::OkStatus();
  for (const auto& stage : std::views::reverse(stages_))
    RETURN_IF_ERROR(stage->Finish());
  RETURN_IF_ERROR(objects_.Commit());
  if (!parts_.totals.rejection.empty()) {
    LogWarning(absl::StrCat(LogNameOf(channel()), " wrote ",
                            Quantity(parts_.totals.rejected, "failed record"),
                            " to its error prefix; the first reason was ",
                            PrintableText(parts_.totals.rejection)));
  }
  return absl::OkStatus();
}

// A transformer may print more lines than it has read, and all may be rejected.
BatchTotals DeliveryBatch::totals() const {
  BatchTotals totals = parts_.totals;
  totals.delivered =
      parts_.events - std::min(parts_.events, totals.rejected + totals.dropped);
  if (totals.witness.empty()) totals.witness = parts_.precautions.witness;
  return totals;
}

}  // namespace trireme
