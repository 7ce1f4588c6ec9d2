#include "storage/tier/tier_object_writer.h"

#include "storage/base/status_macros.h"

namespace trireme {
namespace {

// This bounds the command and the row of an object.
constexpr size_t kObjectFramesMax = 4096;

}  // namespace

bool TierObjectWriter::is_full() const {
  return stored_bytes_ >= bytes_max_ || frame_count_ >= kObjectFramesMax;
}

absl::Status TierObjectWriter::Add(ShardIndex log, TierFrameBuilder* frame) {
  const absl::string_view stored = frame->Finish(stored_bytes_);
  if (object_.ranges.empty() || object_.ranges.back().log != log)
    object_.ranges.push_back({log, {}});
  object_.ranges.back().frames.push_back(frame->frame());
  for (const SizeStep& block : frame->steps()) {
    object_.bytes += block.bytes;
    steps_.Add(block.last_ms, block.bytes);
  }
  stored_bytes_ += stored.size();
  ++frame_count_;
  if (store_ == nullptr) return absl::OkStatus();
  if (writer_ == nullptr) {
    ASSIGN_OR_RETURN(writer_, store_->Create(object_.name()));
  }
  return writer_->Write(stored);
}

absl::Status TierObjectWriter::Finish() {
  object_.steps = steps_.Take();
  return store_ == nullptr ? absl::OkStatus() : writer_->Finish();
}

absl::Status TierObjectWriter::ReadBack() {
  if (store_ == nullptr) return absl::OkStatus();
  return store_->Download(object_.name(), object_.ranges.back().frames.back())
      .status();
}

}  // namespace trireme
