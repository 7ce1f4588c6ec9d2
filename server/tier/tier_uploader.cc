#include "server/tier/tier_uploader.h"

#include <algorithm>
#include <limits>

#include "storage/base/machine.h"
#include "storage/base/status_macros.h"
#include "storage/tier/tier_frame.h"
#include "storage/tier/tier_object_writer.h"
#include "trireme/internal/command.pb.h"

namespace trireme {
namespace {

constexpr absl::Duration kUploadWindowMax = absl::Hours(1);
constexpr int kWindowsPerLocalRetention = 24;
// A stream with less to upload waits this many windows, to save requests.
constexpr uint64_t kQuietUploadBytes = 1U << 20;
constexpr int kQuietWindows = 12;

bool HasLocalRecords(const ShardRecord& log) {
  return log.exists() && log.next > log.tiered_until;
}

}  // namespace

// The objects of one stream and one span of time, which it fills log by log.
class TierUploader::Slice {
 public:
  Slice(const TierUploader* uploader, const StreamPlace& place, int64_t end_ms,
        absl::FunctionRef<void()> on_object)
      : uploader_(*uploader),
        place_(place),
        end_ms_(end_ms),
        on_object_(on_object) {}

  absl::Status AddLog(const Stream& stream, const ShardChange& log) {
    const bool takes_stored_blocks =
        uploader_.state_->catalog().format_level() >=
        std::max(kExactLinkFormatLevel, kPassedFramesFormatLevel);
    std::string expanded;
    std::string value;
    const auto add = [&](const StoredBlock& block) -> absl::StatusOr<bool> {
      if (block.stored.arrival_ms >= end_ms_) return false;
      if (takes_stored_blocks) {
        frame_.Add(block.stored);
      } else {
        ASSIGN_OR_RETURN(const BlockView plain, block.Expand(&expanded));
        frame_.Add(WithoutExactLink(plain, &value));
      }
      return !frame_.is_full();
    };
    const LogPlace place{place_.group, log.shard};
    const ShardLog& shard_log = uploader_.state_->shard_log();
    for (Counter from = log.record.tiered_until;; from = frame_.frame().until) {
      for (bool is_whole = false; !is_whole;) {
        frame_.Reset(from);
        ASSIGN_OR_RETURN(is_whole, uploader_.Read(place, from, stream, add));
        // A read that has begun in the tier ends there.
        if (shard_log.LocalFrom(place.group, place.log) > from)
          return absl::AbortedError("another upload has moved these records");
      }
      if (frame_.empty()) return absl::OkStatus();
      RETURN_IF_ERROR(WriteFrame(log.shard.shard));
      if (!frame_.is_full()) return absl::OkStatus();
    }
  }

  absl::Status Finish() {
    if (!writer_.has_value()) return absl::OkStatus();
    writer_->object().ends_slice = true;
    return FinishObject();
  }

 private:
  absl::Status WriteFrame(ShardIndex log) {
    if (writer_.has_value() && writer_->is_full())
      RETURN_IF_ERROR(FinishObject());
    if (!writer_.has_value()) {
      RETURN_IF_ERROR(uploader_.store_->CheckMarker());
      writer_.emplace(
          uploader_.store_,
          TierObjectId{place_, end_ms_, Machine::Current().RandomBits()},
          uploader_.state_->tier_options().object_bytes_max);
    }
    return writer_->Add(log, &frame_);
  }

  absl::Status FinishObject() {
    RETURN_IF_ERROR(writer_->Finish());
    // The object may have gone to another store that was in the tier's place
    // for a while, so it is read back between two checks.
    RETURN_IF_ERROR(uploader_.store_->CheckMarker());
    RETURN_IF_ERROR(writer_->ReadBack());
    RETURN_IF_ERROR(uploader_.store_->CheckMarker());
    // A node of release 0.4 would store the row without them.
    if (uploader_.state_->catalog().format_level() < kTierStepsFormatLevel)
      writer_->object().steps.clear();
    v1::Command command;
    command.set_register_tier_object(writer_->object().Encode());
    writer_.reset();
    RETURN_IF_ERROR(uploader_.groups_.Propose(place_.group, command));
    on_object_();
    return absl::OkStatus();
  }

  const TierUploader& uploader_;
  const StreamPlace place_;
  const int64_t end_ms_;
  const absl::FunctionRef<void()> on_object_;
  TierFrameBuilder frame_;
  std::optional<TierObjectWriter> writer_;  // Nothing between two objects.
};

absl::Duration TierUploader::window() const {
  return std::min(kUploadWindowMax, state_->tier_options().local_retention /
                                        kWindowsPerLocalRetention);
}

// It leaves out only trimmed records. A catalog that is not current would make
// other records look expired.
absl::StatusOr<bool> TierUploader::Read(const LogPlace& place, Counter from,
                                        const Stream& stream,
                                        ShardLog::Take take) const {
  return state_->shard_log().TryRead(place.group, place.log, from,
                                     std::numeric_limits<size_t>::max(),
                                     stream.trimmed_until_ms, take);
}

absl::StatusOr<std::vector<DueUpload>> TierUploader::Survey(
    GroupId group, absl::Time now) const {
  std::vector<ShardChange> logs = state_->shards().List(group);
  std::erase_if(logs, [](const ShardChange& log) {
    return !HasLocalRecords(log.record);
  });
  std::vector<DueUpload> all;
  for (auto begin = logs.begin(), end = begin; begin != logs.end();
       begin = end) {
    end = std::find_if(begin, logs.end(), [&](const ShardChange& log) {
      return log.shard.stream != begin->shard.stream;
    });
    // The journals of queues belong to no stream, and stay local.
    const auto stream = state_->catalog().Find(begin->shard.stream);
    if (stream == nullptr ||
        stream->retention <= state_->tier_options().local_retention + window())
      continue;
    ASSIGN_OR_RETURN(const std::optional<DueUpload> due,
                     SurveyStream(group, *stream, {begin, end}, now));
    if (due.has_value()) all.push_back(*due);
  }
  return all;
}

absl::StatusOr<std::optional<DueUpload>> TierUploader::SurveyStream(
    GroupId group, const Stream& stream, std::span<const ShardChange> logs,
    absl::Time now) const {
  const absl::Duration local = state_->tier_options().local_retention;
  const int64_t due_ms = absl::ToUnixMillis(now - local);
  int64_t oldest_ms = due_ms;
  uint64_t bytes = 0;
  for (const ShardChange& log : logs) {
    const auto count = [&](const StoredBlock& block) {
      if (block.stored.arrival_ms >= due_ms) return false;
      oldest_ms = std::min(oldest_ms, block.stored.arrival_ms);
      bytes += kBlockHeaderBytes + block.batch_bytes;
      return bytes < kQuietUploadBytes;
    };
    // A read that is not whole can only delay the upload.
    RETURN_IF_ERROR(
        Read({group, log.shard}, log.record.tiered_until, stream, count)
            .status());
  }
  const absl::Time since =
      absl::FromUnixMillis(oldest_ms) + local +
      window() * (bytes < kQuietUploadBytes ? kQuietWindows : 1);
  if (bytes == 0 || since > now) return std::nullopt;
  return DueUpload{{group, stream.id}, oldest_ms, since};
}

absl::Status TierUploader::Upload(const DueUpload& due, absl::Time now,
                                  absl::FunctionRef<void()> on_object) const {
  const GroupId group = due.place.group;
  // A new leader may not have applied the last registration yet.
  RETURN_IF_ERROR(groups_.CatchUp(group));
  const auto stream = state_->catalog().Find(due.place.stream);
  if (stream == nullptr) return absl::OkStatus();
  std::vector<ShardChange> logs = state_->shards().List(group);
  std::erase_if(logs, [&](const ShardChange& log) {
    return log.shard.stream != stream->id;
  });
  int64_t newest_ms = 0;
  for (const ShardChange& log : logs)
    newest_ms = std::max(newest_ms, log.record.last_arrival_ms);
  const int64_t end_ms = std::min(
      {absl::ToUnixMillis(now - state_->tier_options().local_retention),
       due.oldest_ms + kTierSliceMsMax, newest_ms + 1});
  Slice slice(this, due.place, end_ms, on_object);
  for (const ShardChange& log : logs) {
    if (HasLocalRecords(log.record))
      RETURN_IF_ERROR(slice.AddLog(*stream, log));
  }
  return slice.Finish();
}

}  // namespace trireme
