#include "server/channels/firehose/firehose_batch.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "server/channels/batch_memory.h"
#include "server/channels/firehose/conversion_stage.h"
#include "server/channels/firehose/endpoint_stage.h"
#include "server/channels/firehose/firehose_keys.h"
#include "server/channels/firehose/function_stage.h"
#include "server/channels/packed_object.h"
#include "storage/base/logging.h"
#include "storage/base/status_macros.h"
#include "storage/text/quantity.h"

namespace trireme {
namespace {

constexpr int64_t kHourMs = 3'600'000;

class ObjectStage : public RecordStage {
 public:
  ObjectStage(Packing packing, StagedObjects* objects)
      : packing_(packing), objects_(objects) {}

  absl::Status Add(const ChannelRecord& record) override {
    if (record.data.empty()) return absl::OkStatus();
    if (object_ == nullptr)
      object_ = PackedObject(packing_, objects_->Create(""));
    return object_->Write(record.data);
  }
  absl::Status Finish() override {
    return object_ == nullptr ? absl::OkStatus() : object_->Finish();
  }

 private:
  const Packing packing_;
  StagedObjects* const objects_;
  std::unique_ptr<ObjectWriter> object_;
};

class NewlineStage : public RecordStage {
 public:
  explicit NewlineStage(std::unique_ptr<RecordStage> next)
      : next_(std::move(next)) {}

  absl::Status Add(const ChannelRecord& record) override {
    line_.assign(record.data.data(), record.data.size()).push_back('\n');
    ChannelRecord delimited = record;
    delimited.data = line_;
    return next_->Add(delimited);
  }
  absl::Status Finish() override { return next_->Finish(); }

 private:
  const std::unique_ptr<RecordStage> next_;
  std::string line_;
};

}  // namespace

FirehoseBatch::FirehoseBatch(Channel channel, std::string stream_name,
                             const DeliveryTools& tools,
                             HandlerProcesses* handlers)
    : channel_(std::move(channel)),
      settings_(*channel_.firehose()),
      stream_name_(std::move(stream_name)),
      tools_(tools),
      handlers_(handlers),
      objects_(Names(), tools),
      failed_(settings_, tools, &objects_) {}

bool FirehoseBatch::Takes(int64_t arrival_ms) const {
  return stages_ == nullptr ||
         (bytes_ < settings_.buffer_bytes() && !tools_.memory->is_full() &&
          arrival_ms >= hour_start_ms_ &&
          arrival_ms < hour_start_ms_ + kHourMs);
}

absl::Status FirehoseBatch::Admit(const ChannelRecord& record) {
  ++records_;
  bytes_ += record.data.size();
  if (stages_ != nullptr) return absl::OkStatus();
  ASSIGN_OR_RETURN(const absl::TimeZone zone, TimeZoneOf(settings_.bucket()));
  // Shards are claimed in the order of their oldest records.
  oldest_ms_ = record.arrival_ms;
  const int64_t offset_ms =
      int64_t{zone.At(absl::FromUnixMillis(oldest_ms_)).offset} * 1'000;
  hour_start_ms_ = oldest_ms_ - (oldest_ms_ + offset_ms) % kHourMs;
  stages_ = NewStages();
  return absl::OkStatus();
}

ObjectNames FirehoseBatch::Names() const {
  const auto packing = static_cast<Packing>(settings_.bucket().packing());
  const auto new_key = [this, packing](absl::string_view error_type) {
    const bool is_parquet = settings_.has_conversion() && error_type.empty();
    return NewFirehoseKey(
        settings_.bucket(),
        {channel_.row.name(), channel_.row.firehose().version(),
         absl::FromUnixMillis(oldest_ms_),
         is_parquet ? ".parquet" : ExtensionOf(packing), error_type});
  };
  const std::string& bucket = settings_.bucket().arn();
  return {bucket, [new_key](absl::string_view) { return new_key(""); }, bucket,
          new_key, packing};
}

std::unique_ptr<RecordStage> FirehoseBatch::NewStages() {
  std::unique_ptr<RecordStage> stages;
  if (settings_.has_endpoint()) {
    stages = std::make_unique<EndpointStage>(channel_, tools_, &failed_);
  } else if (settings_.has_conversion()) {
    stages = std::make_unique<ConversionStage>(settings_.conversion(), tools_,
                                               &objects_, &failed_);
  } else {
    stages = std::make_unique<ObjectStage>(
        static_cast<Packing>(settings_.bucket().packing()), &objects_);
  }
  if (settings_.appends_newline())
    stages = std::make_unique<NewlineStage>(std::move(stages));
  if (!settings_.has_function()) return stages;
  return std::make_unique<FunctionStage>(
      FunctionStage::Parts{&channel_, stream_name_, &tools_, handlers_,
                           &failed_, &dropped_},
      std::move(stages));
}

absl::Status FirehoseBatch::Add(const ChannelRecord& record) {
  RETURN_IF_ERROR(Admit(record));
  if (!settings_.decompresses()) return stages_->Add(record);
  const absl::StatusOr<std::string> data =
      tools_.memory->Decompress(CompressedFormat::kGzip, record.data);
  if (IsWaitingForMemory(data.status())) return data.status();
  if (!data.ok()) {
    return failed_.Add(
        record, {RecordFailure::Stage::kDecompression, "Decompression.Failed",
                 absl::StrCat("cannot decompress the record with gzip: ",
                              data.status().message())});
  }
  bytes_ += data->size() - std::min(data->size(), record.data.size());
  ChannelRecord plain = record;
  plain.data = *data;
  return stages_->Add(plain);
}

absl::Status FirehoseBatch::Reject(const ChannelRecord& record,
                                   absl::string_view reason) {
  RETURN_IF_ERROR(Admit(record));
  return failed_.Add(record, {RecordFailure::Stage::kDecompression,
                              "Decompression.Failed", std::string(reason)});
}

absl::Status FirehoseBatch::Finish() {
  if (stages_ == nullptr) return absl::OkStatus();
  RETURN_IF_ERROR(stages_->Finish());
  RETURN_IF_ERROR(objects_.Commit());
  if (failed_.count() > 0) {
    LogWarning(absl::StrCat(LogNameOf(channel_), " wrote ",
                            Quantity(failed_.count(), "failed record"),
                            " to its error prefix; the first reason was ",
                            PrintableText(failed_.first_reason())));
  }
  return absl::OkStatus();
}

BatchTotals FirehoseBatch::totals() const {
  return {.delivered = records_ - failed_.count() - dropped_,
          .rejected = failed_.count(),
          .dropped = dropped_,
          .rejection = failed_.first_reason()};
}

}  // namespace trireme
