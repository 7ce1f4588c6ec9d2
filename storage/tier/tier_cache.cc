#include "storage/tier/tier_cache.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "storage/base/clock.h"

namespace trireme {
namespace {

constexpr size_t kReadAheadFramesMin = 2;
// A frame that nobody has used for so long makes room for reading ahead.
constexpr absl::Duration kUnusedFrameLife = absl::Seconds(10);
constexpr size_t kTierFailuresMax = 100;

uint64_t ChargeOf(const TierFrame& frame) {
  constexpr uint64_t kEntryBytes = 512;
  return kEntryBytes + frame.stored_bytes + frame.expanded_bytes;
}

}  // namespace

struct TierCache::Entry {
  PlacedFrame placed;
  std::list<EntryPtr>::iterator in_use_order;
  absl::Duration used_at;  // Monotonic.
  size_t depth = 0;        // Of the reading ahead that asked for it.
  bool is_finished = false;
  std::optional<absl::StatusOr<Blocks>> result;
};

TierCache::TierCache(const TierOptions* options) : options_(options) {}

TierCache::~TierCache() { Stop(); }

void TierCache::Stop() {
  // They are joined once the lock has been released.
  std::vector<std::unique_ptr<Thread>> threads;
  const std::lock_guard lock(mu_);
  threads.swap(threads_);
  stopping_ = true;
  has_work_.notify_all();
  completed_.notify_all();
}

absl::StatusOr<TierCache::Blocks> TierCache::Await(const PlacedFrame& frame,
                                                   absl::Duration timeout,
                                                   bool is_patient) {
  const Clock& clock = *machine_.clock();
  const absl::Duration deadline = clock.MonotonicNow() + timeout;
  std::unique_lock lock(mu_);
  const uint64_t responses = responses_;
  for (EntryPtr entry; !stopping_;) {
    if (entry == nullptr) entry = Touch(frame);
    if (entry == nullptr)
      entry = Add(frame, options_->cache_bytes, /*is_awaited=*/true);
    if (entry != nullptr && entry->result.has_value()) return *entry->result;
    if (is_stalled_ && !is_patient) break;
    const absl::Duration left = deadline - clock.MonotonicNow();
    if (left <= absl::ZeroDuration()) {
      is_stalled_ = responses == responses_;
      break;
    }
    const uint64_t completions = completions_;
    machine_.WaitFor(
        completed_, lock,
        [&] { return stopping_ || completions_ != completions; }, left);
  }
  if (stopping_) return absl::CancelledError("this node is shutting down");
  return absl::UnavailableError("the download has not finished");
}

TierCache::Blocks TierCache::Find(const PlacedFrame& frame) {
  const std::lock_guard lock(mu_);
  const EntryPtr entry = Touch(frame);
  if (entry == nullptr || !entry->result.has_value()) return nullptr;
  return entry->result->value_or(nullptr);
}

// A reader that has come to a frame's end may return to it, for the part of a
// block that did not fit into its response.
size_t TierCache::Begin(const PlacedFrame& frame) {
  const std::lock_guard lock(mu_);
  const auto previous =
      entries_.find({frame.object.id.place, frame.log, frame.frame.from});
  if (previous != entries_.end() && previous->second->result.has_value() &&
      !std::exchange(previous->second->is_finished, true))
    finished_.splice(finished_.end(), by_use_, previous->second->in_use_order);
  const EntryPtr entry = Touch(frame);
  return std::clamp(entry == nullptr ? 0 : 2 * entry->depth,
                    kReadAheadFramesMin, kReadAheadFramesMax);
}

void TierCache::ReadAhead(std::span<const PlacedFrame> frames, size_t depth) {
  const std::lock_guard lock(mu_);
  for (const PlacedFrame& frame : frames) {
    EntryPtr entry = Touch(frame);
    // The rest of the cache is for the frames that readers wait for.
    if (entry == nullptr)
      entry = Add(frame, options_->cache_bytes / 4 * 3, /*is_awaited=*/false);
    if (entry == nullptr) return;
    entry->depth = std::max(entry->depth, depth);
  }
}

void TierCache::Drop(const PlacedFrame& frame) {
  const std::lock_guard lock(mu_);
  const EntryPtr entry = Touch(frame);
  if (entry != nullptr && entry->result.has_value()) Remove(entry);
}

std::vector<TierCache::EntryPtr> TierCache::TakeAdjacent() {
  const TierObjectName object = queue_.front()->placed.object;
  uint64_t offset = queue_.front()->placed.frame.offset;
  std::vector<EntryPtr> run;
  for (uint64_t bytes = 0; !queue_.empty() && bytes < kTierFrameBytes;) {
    const PlacedFrame& next = queue_.front()->placed;
    if (next.object != object || next.frame.offset != offset) break;
    offset += next.frame.stored_bytes;
    bytes += next.frame.expanded_bytes;
    run.push_back(std::move(queue_.front()));
    queue_.pop_front();
  }
  return run;
}

TierCache::EntryPtr TierCache::Touch(const PlacedFrame& frame) {
  const auto found = entries_.find(NameOf(frame));
  if (found == entries_.end()) return nullptr;
  Entry& entry = *found->second;
  entry.used_at = machine_.clock()->MonotonicNow();
  by_use_.splice(by_use_.end(),
                 std::exchange(entry.is_finished, false) ? finished_ : by_use_,
                 entry.in_use_order);
  return found->second;
}

TierCache::EntryPtr TierCache::Add(const PlacedFrame& frame, uint64_t capacity,
                                   bool is_awaited) {
  const absl::Duration now = machine_.clock()->MonotonicNow();
  const uint64_t charge = ChargeOf(frame.frame);
  while (!finished_.empty() && bytes_ + charge > capacity)
    Remove(EntryPtr(finished_.front()));
  for (auto at = by_use_.begin();
       at != by_use_.end() && bytes_ + charge > capacity;) {
    const EntryPtr old = *at++;
    if (!is_awaited && now - old->used_at < kUnusedFrameLife) return nullptr;
    if (old->result.has_value()) Remove(old);
  }
  // A frame that is larger than the cache must be readable too.
  if (bytes_ + charge > capacity && (!is_awaited || bytes_ > 0)) return nullptr;
  auto entry = std::make_shared<Entry>();
  entry->placed = frame;
  entry->in_use_order = by_use_.insert(by_use_.end(), entry);
  entry->used_at = now;
  entries_[NameOf(frame)] = entry;
  bytes_ += charge;
  queue_.push_back(entry);
  if (!stopping_ && std::ssize(threads_) < options_->download_threads)
    threads_.push_back(machine_.StartThread("download", [this] { Work(); }));
  has_work_.notify_one();
  return entry;
}

void TierCache::Remove(const EntryPtr& entry) {
  bytes_ -= ChargeOf(entry->placed.frame);
  (entry->is_finished ? finished_ : by_use_).erase(entry->in_use_order);
  entries_.erase(NameOf(entry->placed));
}

void TierCache::Work() {
  TierStore store(
      options_, [this] { return stopping_.load(); }, /*on_retry=*/nullptr);
  std::unique_lock lock(mu_);
  while (!stopping_) {
    if (queue_.empty()) {
      machine_.WaitFor(
          has_work_, lock, [this] { return stopping_ || !queue_.empty(); },
          absl::InfiniteDuration());
      continue;
    }
    const std::vector<EntryPtr> run = TakeAdjacent();
    lock.unlock();
    std::vector<TierFrame> frames;
    frames.reserve(run.size());
    for (const EntryPtr& entry : run) frames.push_back(entry->placed.frame);
    auto blocks = store.DownloadAdjacent(run.front()->placed.object, frames);
    lock.lock();
    for (size_t i = 0; i < run.size(); ++i)
      Complete(run[i], std::move(blocks[i]));
  }
}

void TierCache::Complete(const EntryPtr& entry,
                         absl::StatusOr<std::string> blocks) {
  ++completions_;
  completed_.notify_all();
  const PlacedFrame& placed = entry->placed;
  if (blocks.ok() || IsTierDamage(blocks.status())) {
    ++responses_;
    is_stalled_ = false;
  }
  const auto known = failures_.find(placed.object);
  if (!blocks.ok()) {
    if (known != failures_.end() || failures_.size() < kTierFailuresMax)
      failures_[placed.object] = {placed, blocks.status()};
    entry->result = blocks.status();
    return Remove(entry);
  }
  entry->result = std::make_shared<const std::string>(*std::move(blocks));
  if (known != failures_.end() && known->second.frame.frame == placed.frame)
    failures_.erase(known);
}

uint64_t TierCache::download_count() const {
  const std::lock_guard lock(mu_);
  return completions_;
}

bool TierCache::is_stalled() const {
  const std::lock_guard lock(mu_);
  return is_stalled_ && std::ranges::any_of(by_use_, [](const EntryPtr& entry) {
           return !entry->result.has_value();
         });
}

std::vector<TierCache::Failure> TierCache::failures() const {
  const std::lock_guard lock(mu_);
  std::vector<Failure> failures;
  failures.reserve(failures_.size());
  for (const auto& [object, failure] : failures_) failures.push_back(failure);
  return failures;
}

void TierCache::ForgetFailure(const TierObjectName& object) {
  const std::lock_guard lock(mu_);
  failures_.erase(object);
}

}  // namespace trireme
