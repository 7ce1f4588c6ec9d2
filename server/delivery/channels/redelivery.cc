#include "server/delivery/channels/redelivery.h"

#include <cstddef>
#include <optional>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "proto/common/text/utf8.h"
#include "server/delivery/channels/error_line.h"
#include "server/delivery/channels/firehose/firehose_keys.h"
#include "server/delivery/channels/line_splitter.h"
#include "server/delivery/channels/object_names.h"
#include "server/delivery/channels/packed_object.h"
#include "server/delivery/channels/parquet_file.h"
#include "server/delivery/channels/piped_object.h"
#include "storage/base/error_context.h"
#include "storage/base/machine.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

using Stage = RecordFailure::Stage;

// The next redelivery takes the rest.
constexpr size_t kErrorObjectsMax = 100'000;

}  // namespace

void Redelivery::Run(const Publish& publish) {
  progress_.set_running(true);
  const absl::Status ended = RunAll(publish);
  if (absl::IsCancelled(ended)) return;
  if (!ended.ok()) progress_.set_problem(ToUtf8(ended.message()));
  progress_.set_running(false);
  publish(progress_).IgnoreError();  // Then the redelivery runs again.
}

absl::Status Redelivery::RunAll(const Publish& publish) {
  ASSIGN_OR_RETURN(errors_, parts_.tools.OpenErrorBucket(parts_.channel));
  // They are listed first, because records that fail again make new objects.
  RETURN_IF_ERROR(ListAll());
  progress_.set_error_objects(objects_.size());
  absl::Status skipped;
  for (const ErrorObject& object : objects_) {
    // After an update, the redelivery starts again with the new settings.
    if (StopsRetrying(parts_.channel, parts_.tools) || !publish(progress_).ok())
      return absl::CancelledError("the redelivery was cancelled");
    const absl::Status done = RedeliverObject(object);
    progress_.set_processed_objects(progress_.processed_objects() + 1);
    if (TracesRemain(done)) skipped.Update(done);
    if (done.ok() || TracesRemain(done)) continue;
    absl::Status failure = WithContext(
        absl::StrCat("cannot redeliver ", errors_->PathOf(object.key),
                     ", which was left in place"),
        done);
    // Other failures would hit the remaining objects too.
    if (!absl::IsDataLoss(done) && !IsProgramFailure(done)) return failure;
    skipped.Update(failure);
  }
  if (objects_.size() < kErrorObjectsMax) return skipped;
  return absl::ResourceExhaustedError(
      absl::StrCat("a redelivery processes at most ", kErrorObjectsMax,
                   " error objects; redeliver again for the rest"));
}

absl::Status Redelivery::ListAll() {
  const Channel& channel = parts_.channel;
  const ObjectNames names = ObjectNamesOf(channel, parts_.stream_name);
  const size_t stages =
      channel.firehose() == nullptr ? 1 : kErrorOutputTypes.size();
  for (size_t stage = 0; stage < stages; ++stage) {
    const absl::string_view type = kErrorOutputTypes.at(stage);
    ASSIGN_OR_RETURN(const std::string sample,
                     names.error_key(type, absl::UnixEpoch()));
    ASSIGN_OR_RETURN(
        const std::string directory,
        channel.firehose() == nullptr
            ? ErrorDirectoryOf(channel)
            : FirehoseErrorDirectory(channel.firehose()->bucket(), type));
    RETURN_IF_ERROR(List(directory,
                         static_cast<size_t>(absl::c_count(sample, '/')),
                         static_cast<Stage>(stage)));
  }
  return absl::OkStatus();
}

// `depth` is the number of slashes in the keys.
absl::Status Redelivery::List(const std::string& directory, size_t depth,
                              Stage stage) {
  const v1::FirehoseDelivery* const firehose = parts_.channel.firehose();
  ASSIGN_OR_RETURN(const std::vector<std::string> names,
                   errors_->List(directory));
  for (const std::string& name : names) {
    if (objects_.size() == kErrorObjectsMax) break;
    if (absl::EndsWith(name, "/")) {
      if (std::cmp_less_equal(absl::c_count(name, '/'), depth))
        RETURN_IF_ERROR(List(name, depth, stage));
    } else if (firehose == nullptr
                   ? absl::EndsWith(name, ".json")
                   : IsFirehoseErrorKey(
                         firehose->bucket(), parts_.channel.row.name(),
                         kErrorOutputTypes.at(static_cast<size_t>(stage)),
                         name)) {
      objects_.push_back({name, stage});
    }
  }
  return absl::OkStatus();
}

absl::Status Redelivery::RedeliverObject(const ErrorObject& object) {
  ChannelMemory& memory = *parts_.memory;
  ChannelMemory::Ticket ticket = memory.Request(
      /*on_granted=*/nullptr, parts_.channel.row.parquet()
                                  ? ParquetWriterBytes(0, memory.capacity())
                                  : 0);
  // A restart would repeat the object's earlier batches.
  ticket.may_restart = false;
  if (!ticket.share->Await(parts_.tools.stops))
    return absl::CancelledError("the redelivery was cancelled");
  RETURN_IF_ERROR(memory.Run(std::move(ticket), parts_.tools,
                             [&](const DeliveryTools& tools) {
                               absl::Status read = ReadObject(object, tools);
                               batch_.reset();
                               return read;
                             }));
  return errors_->Remove(object.key);
}

absl::Status Redelivery::ReadObject(const ErrorObject& object,
                                    const DeliveryTools& tools) {
  ASSIGN_OR_RETURN(const auto errors, tools.OpenErrorBucket(parts_.channel));
  LineSplitter lines;
  const auto add = [&](absl::string_view line) {
    return AddLine(line, object.stage, tools);
  };
  RETURN_IF_ERROR(ReadUnpacked(
      *errors, object.key,
      [&](absl::string_view bytes) { return lines.Add(bytes, add); }));
  RETURN_IF_ERROR(lines.Finish(add));
  return FinishBatch();
}

absl::Status Redelivery::AddLine(absl::string_view line, Stage stage,
                                 const DeliveryTools& tools) {
  Channel& channel = parts_.channel;
  const bool is_firehose = channel.firehose() != nullptr;
  RETURN_IF_ERROR(tools.memory->FitRecord(line.size()));
  ASSIGN_OR_RETURN(RejectedRecord record, is_firehose
                                              ? ParseFirehoseErrorLine(line)
                                              : ParseErrorLine(line));
  // A handler needs a unique ID for each record.
  if (is_firehose && record.sequence_number.empty())
    record.sequence_number = absl::StrCat(Machine::Current().RandomBits());
  if (record.is_transformed && !channel.row.parquet()) {
    return absl::DataLossError(
        "it contains transformed rows, which only a Parquet channel can "
        "redeliver");
  }
  if (batch_ != nullptr && !batch_->Takes(record.arrival_ms))
    RETURN_IF_ERROR(FinishBatch());
  if (batch_ == nullptr) {
    // Swapping the columns for themselves reads the current ones.
    if (!is_firehose && channel.row.parquet()) {
      ASSIGN_OR_RETURN(*channel.row.mutable_columns(),
                       tools.swap_columns("", ""));
    }
    batch_ = std::make_unique<DeliveryBatch>(
        BatchParts{channel, parts_.stream_name, parts_.retention, tools,
                   parts_.precautions, parts_.handlers, &outage_});
  }
  if (record.is_packed) return batch_->AddPacked(record.view());
  return batch_->Add(record.view(),
                     record.is_transformed ? Stage::kConversion : stage);
}

absl::Status Redelivery::FinishBatch() {
  const std::unique_ptr<DeliveryBatch> batch = std::move(batch_);
  if (batch == nullptr) return absl::OkStatus();
  RETURN_IF_ERROR(batch->Finish());
  parts_.precautions.witness = batch->totals().witness;
  progress_.set_delivered_records(progress_.delivered_records() +
                                  batch->totals().delivered);
  progress_.set_rejected_records(progress_.rejected_records() +
                                 batch->totals().rejected);
  return absl::OkStatus();
}

}  // namespace trireme
