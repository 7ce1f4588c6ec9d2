#include "server/tier/tier_filler.h"

#include <algorithm>
#include <set>
#include <vector>

#include "absl/strings/str_cat.h"
#include "storage/base/logging.h"
#include "storage/base/monotonic_event.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

constexpr absl::Duration kUploaderPollPeriod = absl::Milliseconds(500);
constexpr int kUploaderPollsPerLine = 120;

}  // namespace

TierFiller::TierFiller(StateMachine* state, const Options* options,
                       LogIndex position, absl::Time run_time)
    : state_(state),
      options_(options),
      position_(position),
      until_ms_(absl::ToUnixMillis(run_time - options->tier.local_retention)),
      store_(&options->tier, options->stops, [](const absl::Status& failure) {
        LogWarning(absl::StrCat("tier: ", failure.message(), "; retrying"));
      }) {}

absl::StatusOr<bool> TierFiller::Take(const Stream& stream,
                                      const BlockView& block) {
  if (options_->stops())
    return absl::CancelledError("the restore was interrupted");
  if (block.arrival_ms >= until_ms_ ||
      stream.retention <= options_->tier.local_retention)
    return false;
  const ShardKey& log = block.id.shard;
  Counter& next = next_[log];
  // Two runs may have the same block.
  if (block.id.first < next) return true;
  const Slice slice{
      {block.id.group, log.stream},
      std::min(until_ms_,
               (block.arrival_ms / kTierSliceMsMax + 1) * kTierSliceMsMax),
      stream.retention};
  if (slice != slice_ || log.shard < log_) {
    RETURN_IF_ERROR(WriteFrame());
    RETURN_IF_ERROR(FinishObject());
  } else if (log.shard != log_ || frame_.is_full()) {
    RETURN_IF_ERROR(WriteFrame());
  }
  slice_ = slice;
  log_ = log.shard;
  if (frame_.empty()) frame_.Reset(next);
  frame_.Add(block);
  next = block.last() + 1;
  return true;
}

absl::Status TierFiller::FinishGroup() {
  next_.clear();
  RETURN_IF_ERROR(WriteFrame());
  return FinishObject();
}

absl::Status TierFiller::BeginObject() {
  if (object_count_ == 0) {
    // With a marker, an earlier attempt has finished the uploads.
    ASSIGN_OR_RETURN(const std::string marker, store_.FindMarker());
    uploads_ = options_->self == options_->uploader && marker.empty();
  }
  // The cluster is new, so only an earlier attempt can have used that name.
  const TierObjectName name{{slice_.place, slice_.end_ms, ++object_count_},
                            log_,
                            frame_.frame().from};
  writer_.emplace(uploads_ ? &store_ : nullptr, name.id,
                  options_->tier.object_bytes_max);
  if (!uploads_) return absl::OkStatus();
  absl::Status removed = store_.Remove(name.ToString());
  // The sweeper deletes them with the new object.
  return TracesRemain(removed) ? absl::OkStatus() : removed;
}

absl::Status TierFiller::WriteFrame() {
  if (frame_.empty()) return absl::OkStatus();
  if (!writer_.has_value()) RETURN_IF_ERROR(BeginObject());
  RETURN_IF_ERROR(writer_->Add(log_, &frame_));
  frame_.Reset(0);
  return writer_->is_full() ? FinishObject() : absl::OkStatus();
}

absl::Status TierFiller::FinishObject() {
  if (!writer_.has_value()) return absl::OkStatus();
  RETURN_IF_ERROR(writer_->Finish());
  RETURN_IF_ERROR(writer_->ReadBack());
  TierObject& object = writer_->object();
  object.index = position_;
  // All slices are complete before anything reads them.
  object.ends_slice = true;
  rows_.Add(object.Encode());
  RETURN_IF_ERROR(
      state_->installer().RestoreTierObject(object, slice_.retention));
  writer_.reset();
  return absl::OkStatus();
}

// The rows have the checksum of each frame, so their digest also shows that
// this node expects the bytes that were uploaded.
absl::Status TierFiller::Finish() {
  if (object_count_ == 0) return absl::OkStatus();
  const std::string digest = rows_.Finish().substr(0, kTierMarkerBytes);
  if (uploads_) {
    RETURN_IF_ERROR(CheckObjectsExist());
    RETURN_IF_ERROR(store_.CreateMarker(digest));
  }
  RETURN_IF_ERROR(AwaitUploader(digest));
  return CheckObjectsExist();
}

// There is no marker during the uploads, so some may have gone to a directory
// that was in the tier's place for a while.
absl::Status TierFiller::CheckObjectsExist() {
  const TierIndex& index = state_->tier().index();
  for (const auto& [place, totals] : index.totals()) {
    ASSIGN_OR_RETURN(const std::vector<TierObjectId> ids, index.List(place));
    ASSIGN_OR_RETURN(const std::vector<std::string> listing,
                     store_.List(TierDirectoryOf(place)));
    std::set<TierObjectId> missing(ids.begin(), ids.end());
    for (const std::string& listed : listing) {
      if (const auto name = TierObjectName::Parse(listed))
        missing.erase(name->id);
    }
    if (missing.empty()) continue;
    return absl::FailedPreconditionError(absl::StrCat(
        "the tier lacks ", missing.size(), " of the restored objects in ",
        options_->tier.cluster_id, "/", TierDirectoryOf(place),
        "; check that the store is mounted and start this node again, or else "
        "empty all data directories and restore again"));
  }
  return absl::OkStatus();
}

absl::Status TierFiller::AwaitUploader(const std::string& digest) {
  const uint32_t node = options_->uploader.value();
  for (int polls = 0; !options_->stops(); ++polls) {
    const absl::StatusOr<std::string> marker = store_.FindMarker();
    if (!marker.ok() && !absl::IsUnavailable(marker.status()))
      return marker.status();
    if (marker.ok() && *marker == digest) return absl::OkStatus();
    if (marker.ok() && !marker->empty()) {
      return absl::FailedPreconditionError(absl::StrCat(
          "node ", node,
          " has restored other objects into the tier than this node expects; "
          "empty all data directories, and restore with one build of Trireme"));
    }
    if (polls % kUploaderPollsPerLine == 0) {
      LogInfo(absl::StrCat("waiting for node ", node,
                           " to finish its uploads; if it has, check that it "
                           "has the same `tier` as this node"));
    }
    MonotonicEvent().WaitFor(kUploaderPollPeriod);
  }
  return absl::CancelledError("the restore was interrupted");
}

}  // namespace trireme
