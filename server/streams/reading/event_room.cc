#include "server/streams/reading/event_room.h"

#include <algorithm>
#include <utility>

#include "server/base/limits/limits.h"

namespace trireme {
namespace {

constexpr size_t kEventBytesLeast = 4u << 10;
constexpr uint64_t kSmallEventBytesMax = 4 * kEventBytesLeast;
// A flow-control window takes some bytes even if the subscriber reads nothing.
constexpr uint64_t kPromptBytesPerEventByte = 8;

// Replaces the buffers of which the run uses less than half.
void Compact(RecordRun* run) {
  for (EncodedSpan& span : run->spans) {
    if (span.bytes.size() >= span.owner->size() / 2) continue;
    span.owner = std::make_shared<const std::string>(span.bytes);
    span.bytes = *span.owner;
  }
}

}  // namespace

EventRoom::Share& EventRoom::Share::operator=(Share&& other) noexcept {
  std::swap(room_, other.room_);
  std::swap(own_bytes_, other.own_bytes_);
  buffers_.swap(other.buffers_);
  return *this;
}

EventRoom::Share::~Share() {
  if (room_ != nullptr) room_->Return(*this);
}

// Events shrink to their least size while half of the room is still free, which
// leaves space for thousands of subscribers that have stopped reading. Those
// that keep reading may also use the third quarter, and so stay fast.
size_t EventRoom::EventBytes(uint64_t prompt_bytes) const {
  const uint64_t held = held_;
  const auto part_below = [held](uint64_t limit) {
    return (limit - std::min(held, limit)) / 4;
  };
  const uint64_t earned = std::min(prompt_bytes / kPromptBytesPerEventByte,
                                   part_below(large_bytes_max()));
  return std::clamp<size_t>(std::max(part_below(bytes_max_ / 2), earned),
                            kEventBytesLeast, kEventBytesMax);
}

EventRoom::Share EventRoom::Hold(RecordRun* run, Request request) {
  const bool is_copied = request.copied_bytes > 0;
  if (!is_copied && EventBytes() < kEventBytesMax) Compact(run);
  absl::MutexLock lock(&mu_);
  const uint64_t cost = is_copied ? request.copied_bytes : CostOf(*run);
  if (!request.reservation && !Admits(cost)) {
    lines_[request.is_proven].push_back({cost, std::move(request.granted)});
    ++waiter_count_;
    return {};
  }
  Share share = Take(request.copied_bytes);
  if (is_copied) return share;
  share.buffers_.reserve(run->spans.size());
  for (const EncodedSpan& span : run->spans) {
    if (buffers_[span.owner.get()]++ == 0) held_ += span.owner->size();
    share.buffers_.push_back(span.owner);
  }
  return share;
}

uint64_t EventRoom::CostOf(const RecordRun& run) const {
  uint64_t cost = 0;
  for (const EncodedSpan& span : run.spans) {
    if (!buffers_.contains(span.owner.get())) cost += span.owner->size();
  }
  return cost;
}

bool EventRoom::Admits(uint64_t cost) const {
  if (cost == 0) return true;
  // There are waiters only while more than this is held.
  return held_ <= (cost > kSmallEventBytesMax ? large_bytes_max() : bytes_max_);
}

EventRoom::Share EventRoom::Take(uint64_t bytes) {
  held_ += bytes;
  Share share;
  share.room_ = this;
  share.own_bytes_ = bytes;
  return share;
}

void EventRoom::Return(const Share& share) {
  std::vector<std::pair<Waiter, Share>> grants;
  {
    absl::MutexLock lock(&mu_);
    held_ -= share.own_bytes_;
    for (const auto& buffer : share.buffers_) {
      const auto known = buffers_.find(buffer.get());
      if (--known->second > 0) continue;
      held_ -= buffer->size();
      buffers_.erase(known);
    }
    for (; waiter_count_ > 0 && held_ <= large_bytes_max(); --waiter_count_) {
      if (!lines_[!last_line_].empty()) last_line_ = !last_line_;
      std::deque<Waiter>& line = lines_[last_line_];
      const bool is_newest =
          !last_line_ && std::exchange(serves_newest_, !serves_newest_);
      const auto next = is_newest ? line.end() - 1 : line.begin();
      Share reservation = Take(next->bytes);
      grants.emplace_back(std::move(*next), std::move(reservation));
      line.erase(next);
    }
  }
  for (auto& [waiter, reservation] : grants)
    waiter.granted(std::move(reservation));
}

}  // namespace trireme
