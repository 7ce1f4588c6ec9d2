#include "server/channels/redelivery.h"

#include <cstddef>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "server/channels/error_line.h"
#include "server/channels/line_splitter.h"
#include "server/channels/object_names.h"
#include "server/channels/parquet_file.h"
#include "server/channels/piped_object.h"
#include "storage/base/status_macros.h"
#include "storage/text/utf8.h"

namespace trireme {
namespace {

// The directories of the year, the month, the day and the hour.
constexpr int kErrorDirectoryDepth = 4;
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
  ASSIGN_OR_RETURN(errors_, tools_.OpenBucket(ErrorBucketOf(channel_)));
  // They are listed first, because records that fail again make new objects.
  std::vector<std::string> keys;
  RETURN_IF_ERROR(ListObjects(ErrorDirectoryOf(channel_), 0, &keys));
  progress_.set_error_objects(keys.size());
  absl::Status skipped;
  for (const std::string& key : keys) {
    if (tools_.stops() || !publish(progress_).ok())
      return absl::CancelledError("the redelivery was cancelled");
    const absl::Status done = RedeliverObject(key);
    progress_.set_processed_objects(progress_.processed_objects() + 1);
    if (done.ok()) continue;
    absl::Status failure(
        done.code(),
        absl::StrCat("cannot redeliver ", errors_->PathOf(key),
                     ", which was left in place: ", done.message()));
    // Other failures would hit the remaining objects too.
    if (!absl::IsDataLoss(done) && !IsProgramFailure(done)) return failure;
    skipped.Update(failure);
  }
  if (keys.size() < kErrorObjectsMax) return skipped;
  return absl::ResourceExhaustedError(
      absl::StrCat("a redelivery processes at most ", kErrorObjectsMax,
                   " error objects; redeliver again for the rest"));
}

absl::Status Redelivery::ListObjects(const std::string& directory, int depth,
                                     std::vector<std::string>* keys) {
  ASSIGN_OR_RETURN(const std::vector<std::string> names,
                   errors_->List(directory));
  for (const std::string& name : names) {
    if (keys->size() == kErrorObjectsMax) break;
    if (absl::EndsWith(name, "/") && depth < kErrorDirectoryDepth) {
      RETURN_IF_ERROR(ListObjects(name, depth + 1, keys));
    } else if (absl::EndsWith(name, ".json")) {
      keys->push_back(name);
    }
  }
  return absl::OkStatus();
}

absl::Status Redelivery::RedeliverObject(const std::string& key) {
  ChannelMemory::Ticket ticket = memory_->Request(
      /*on_granted=*/nullptr,
      channel_.row.parquet() ? ParquetWriterBytes(0, memory_->capacity()) : 0);
  // A restart would repeat the object's earlier batches.
  ticket.may_restart = false;
  if (!ticket.share->Await(tools_.stops))
    return absl::CancelledError("the redelivery was cancelled");
  RETURN_IF_ERROR(
      memory_->Run(std::move(ticket), tools_, [&](const DeliveryTools& tools) {
        absl::Status read = ReadObject(key, tools);
        batch_.reset();
        return read;
      }));
  return errors_->Remove(key);
}

absl::Status Redelivery::ReadObject(const std::string& key,
                                    const DeliveryTools& tools) {
  ASSIGN_OR_RETURN(const auto errors,
                   tools.OpenBucket(ErrorBucketOf(channel_)));
  LineSplitter lines;
  const auto add = [&](absl::string_view line) { return AddLine(line, tools); };
  RETURN_IF_ERROR(errors->Read(
      key, [&](absl::string_view bytes) { return lines.Add(bytes, add); }));
  RETURN_IF_ERROR(lines.Finish(add));
  return FinishBatch();
}

absl::Status Redelivery::AddLine(absl::string_view line,
                                 const DeliveryTools& tools) {
  RETURN_IF_ERROR(tools.memory->FitRecord(line.size()));
  ASSIGN_OR_RETURN(const RejectedRecord record, ParseErrorLine(line));
  if (batch_ != nullptr && !batch_->Takes(record.arrival_ms))
    RETURN_IF_ERROR(FinishBatch());
  if (batch_ == nullptr) {
    // Swapping the columns for themselves reads the current ones.
    Channel current = channel_;
    if (current.row.parquet()) {
      ASSIGN_OR_RETURN(*current.row.mutable_columns(),
                       tools_.swap_columns("", ""));
    }
    batch_ = std::make_unique<ObjectBatch>(
        std::move(current), stream_name_, tools,
        TransformerUse{.isolates = true, .witness = witness_});
  }
  return record.is_transformed ? batch_->AddTransformed(record.view())
                               : batch_->Add(record.view());
}

absl::Status Redelivery::FinishBatch() {
  const std::unique_ptr<ObjectBatch> batch = std::move(batch_);
  if (batch == nullptr) return absl::OkStatus();
  RETURN_IF_ERROR(batch->Finish());
  witness_ = batch->totals().witness;
  progress_.set_delivered_records(progress_.delivered_records() +
                                  batch->totals().delivered);
  progress_.set_rejected_records(progress_.rejected_records() +
                                 batch->totals().rejected);
  return absl::OkStatus();
}

}  // namespace trireme
