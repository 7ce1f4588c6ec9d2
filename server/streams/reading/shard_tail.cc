#include "server/streams/reading/shard_tail.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "storage/base/status_macros.h"
#include "trireme/internal/command.pb.h"

namespace trireme {
namespace {

// What a block costs besides its records.
constexpr uint64_t kBlockOverheadBytes = 512;
// Waiters woken by one job: with many, several threads share the work.
constexpr size_t kWakesPerJob = 64;

void MoveWaiters(std::vector<std::shared_ptr<TailWaiter>>& waiting,
                 std::vector<std::shared_ptr<TailWaiter>>* woken) {
  std::move(waiting.begin(), waiting.end(), std::back_inserter(*woken));
  waiting.clear();
}

}  // namespace

absl::StatusOr<EncodedBatch> TailBlock::Encode(ReadForm form,
                                               const Shard& shard,
                                               const DataKeys* keys,
                                               bool* fresh) {
  absl::MutexLock lock(&mu_);
  EncodedBatch& encoded = encoded_[static_cast<size_t>(form)];
  *fresh = encoded.bytes == nullptr;
  if (*fresh) {
    const BatchOrigin origin{shard.index, shard.created_s,
                             shard.NewestExtent().InShard(first()),
                             arrival_ms(), stream_};
    ASSIGN_OR_RETURN(encoded, EncodeForReaders(form, origin, block_, keys));
  }
  return encoded;
}

void ShardTails::OnApplied(const CommittedEntry& entry,
                           const ApplyResult& result) {
  if (result.command != nullptr && result.status.ok()) {
    return OnCommand(*result.command);
  }
  // None if the state had applied the entry before the start.
  if (result.batches.empty()) return;
  const Counter first = MakeCounter(entry.index, 0);
  Waiters woken;
  std::vector<Aged> excess;
  {
    absl::MutexLock lock(&mu_);
    std::optional<size_t> charged;
    for (const AppliedBatch& applied : result.batches) {
      const ShardBatch& batch = applied.written;
      if (!applied.status.ok() || batch.record_count == 0) continue;
      Tail& tail = tails_[batch.shard];
      if (!Advance(tail, entry.group, applied.follows, first,
                   first + batch.record_count, result.stamp_ms, &woken))
        continue;
      if (!tail.asked_at.has_value()) {
        tail.blocks.clear();
        tail.held_from = tail.tip;
        continue;
      }
      if (!charged.has_value()) charged = ChargedBytesOf(result.batches);
      // A block that kept its entry would keep more than it is charged with.
      const bool must_copy = *charged < entry.payload->size() / 4 * 3;
      const Payload owner = must_copy ? MakePayload(std::string(batch.batch))
                                      : applied.OwnerOr(entry.payload);
      const StoredBlock block{
          {.id = {.first = first},
           .record_count = batch.record_count,
           .arrival_ms = result.stamp_ms,
           .batch = must_copy ? absl::string_view(*owner) : batch.batch},
          batch.is_compressed(),
          batch.record_bytes()};
      Hold(batch.shard, tail,
           std::make_shared<TailBlock>(batch.shard.stream, block, owner));
    }
    excess = TakeExcess();
  }
  Wake(std::move(woken));
}

size_t ShardTails::ChargedBytesOf(
    const std::vector<AppliedBatch>& batches) const {
  size_t bytes = 0;
  for (const AppliedBatch& batch : batches) {
    const auto tail = tails_.find(batch.written.shard);
    if (tail != tails_.end() && tail->second.asked_at.has_value() &&
        batch.rebuilt == nullptr)
      bytes += batch.written.batch.size();
  }
  return bytes;
}

void ShardTails::OnCommand(const v1::Command& command) {
  Waiters woken;
  {
    absl::MutexLock lock(&mu_);
    if (command.has_seal_shards()) {
      const StreamId stream(command.seal_shards().stream_id());
      for (const uint32_t shard : command.seal_shards().shards()) {
        const auto tail = tails_.find({stream, ShardIndex(shard)});
        if (tail == tails_.end()) continue;
        MoveWaiters(tail->second.waiters, &woken);
      }
    } else if (command.has_drop_shards()) {
      const StreamId stream(command.drop_shards().stream_id());
      for (const uint32_t shard : command.drop_shards().shards()) {
        Forget({stream, ShardIndex(shard)}, &woken);
      }
    }
  }
  Wake(std::move(woken));
}

void ShardTails::OnStateReplaced(GroupId group) {
  Waiters woken;
  {
    absl::MutexLock lock(&mu_);
    std::vector<ShardKey> replaced;
    for (const auto& [shard, tail] : tails_) {
      // A tail that only has waiters does not know its group: wake it too.
      if (!tail.known || tail.group == group) replaced.push_back(shard);
    }
    // The order of a hash table differs between runs of the simulator.
    std::sort(replaced.begin(), replaced.end());
    for (const ShardKey& shard : replaced) Forget(shard, &woken);
  }
  Wake(std::move(woken));
}

void ShardTails::OnArrived(GroupId group, ShardKey log, Counter from,
                           std::vector<Arrived> blocks, bool has_ended) {
  Waiters woken;
  std::vector<Aged> excess;
  {
    absl::MutexLock lock(&mu_);
    for (auto& [block, follows_gap] : blocks) {
      Tail& tail = tails_[log];
      const Counter follows = follows_gap ? block->first() : from;
      from = block->next();
      if (Advance(tail, group, follows, block->first(), block->next(),
                  block->arrival_ms(), &woken))
        Hold(log, tail, std::move(block));
    }
    excess = TakeExcess();
    const auto tail = tails_.find(log);
    if (has_ended && tail != tails_.end()) {
      MoveWaiters(tail->second.waiters, &woken);
    }
  }
  Wake(std::move(woken));
}

void ShardTails::Forget(ShardKey log) {
  Waiters woken;
  {
    absl::MutexLock lock(&mu_);
    Forget(log, &woken);
  }
  Wake(std::move(woken));
}

bool ShardTails::Advance(Tail& tail, GroupId group, Counter follows,
                         Counter first, Counter next, int64_t arrival_ms,
                         Waiters* woken) {
  if (!tail.known) {
    tail.known = true;
    tail.group = group;
    tail.held_from = first;
  }
  // Entries that are applied again after a start are known to the state, not
  // to us; within one run a shard's blocks only grow.
  if (first < tail.tip) return false;
  // While a group is handed over, both the applier and another cell supply its
  // blocks, each from its own position. The tail never spans records that it
  // has not seen: it starts again, and readers find those in the log.
  if (follows > tail.tip) {
    tail.blocks.clear();
    tail.held_from = first;
  }
  tail.tip = next;
  tail.newest_ms = arrival_ms;
  MoveWaiters(tail.waiters, woken);
  return true;
}

void ShardTails::Hold(ShardKey shard, Tail& tail,
                      std::shared_ptr<TailBlock> block) {
  block->charged_bytes_ =
      block->block().stored.batch.size() + kBlockOverheadBytes;
  held_bytes_ += block->charged_bytes_;
  by_age_.push_back({shard, block});
  tail.blocks.push_back(std::move(block));
}

void ShardTails::Forget(ShardKey shard, Waiters* woken) {
  const auto found = tails_.find(shard);
  if (found == tails_.end()) return;
  MoveWaiters(found->second.waiters, woken);
  // Its blocks stay charged, and in by_age_, until their turn comes.
  tails_.erase(found);
}

std::vector<ShardTails::Aged> ShardTails::TakeExcess() {
  std::vector<Aged> excess;
  while (held_bytes_ > bytes_max_ && !by_age_.empty()) {
    Aged& oldest = by_age_.front();
    held_bytes_ -= oldest.block->charged_bytes_;
    oldest.block->charged_bytes_ = 0;
    const auto tail = tails_.find(oldest.shard);
    if (tail != tails_.end() && !tail->second.blocks.empty() &&
        tail->second.blocks.front() == oldest.block) {
      tail->second.blocks.pop_front();
      tail->second.held_from = oldest.block->next();
      if (tail->second.asked_at < oldest.block->next())
        tail->second.asked_at.reset();
    }
    excess.push_back(std::move(oldest));
    by_age_.pop_front();
  }
  return excess;
}

ShardTails::Found ShardTails::Find(ShardKey shard, Counter from,
                                   size_t bytes_max, size_t blocks_max) {
  Found found;
  absl::MutexLock lock(&mu_);
  const auto entry = tails_.find(shard);
  if (entry == tails_.end() || !entry->second.known) return found;
  Tail& tail = entry->second;
  tail.asked_at = tail.tip;
  found.tip = tail.tip;
  found.newest_ms = tail.newest_ms;
  if (from >= tail.tip) {
    found.place = Place::kTip;
    return found;
  }
  if (from < tail.held_from) {
    found.place = Place::kBefore;
    return found;
  }
  found.place = Place::kHeld;
  auto block = std::partition_point(
      tail.blocks.begin(), tail.blocks.end(),
      [from](const auto& held) { return held->next() <= from; });
  size_t bytes = 0;
  for (; block != tail.blocks.end() && found.blocks.size() < blocks_max &&
         bytes < bytes_max;
       ++block) {
    bytes += (*block)->block().batch_bytes;
    found.blocks.push_back(*block);
  }
  return found;
}

absl::StatusOr<EncodedBatch> ShardTails::Encode(TailBlock& block,
                                                const Shard& shard,
                                                ReadForm form) {
  bool fresh = false;
  absl::StatusOr<EncodedBatch> encoded =
      block.Encode(form, shard, keys_, &fresh);
  if (!encoded.ok() || !fresh) return encoded;
  // Small records grow several times over when they are encoded: the bound
  // holds for what is in memory, not for what came in.
  std::vector<Aged> excess;
  absl::MutexLock lock(&mu_);
  if (block.charged_bytes_ > 0) {
    block.charged_bytes_ += encoded->bytes->size();
    held_bytes_ += encoded->bytes->size();
    excess = TakeExcess();
  }
  return encoded;
}

bool ShardTails::Wait(ShardKey shard, Counter from,
                      std::shared_ptr<TailWaiter> waiter) {
  absl::MutexLock lock(&mu_);
  Tail& tail = tails_[shard];
  tail.asked_at = tail.tip;
  if (tail.known && tail.tip > from) return false;
  tail.waiters.push_back(std::move(waiter));
  return true;
}

void ShardTails::StopWaiting(ShardKey shard, const TailWaiter* waiter) {
  std::shared_ptr<TailWaiter> removed;  // Destroyed without the lock.
  absl::MutexLock lock(&mu_);
  const auto found = tails_.find(shard);
  if (found == tails_.end()) return;
  Tail& tail = found->second;
  const auto at = std::find_if(
      tail.waiters.begin(), tail.waiters.end(),
      [waiter](const auto& waiting) { return waiting.get() == waiter; });
  if (at != tail.waiters.end()) {
    removed = std::move(*at);
    *at = std::move(tail.waiters.back());
    tail.waiters.pop_back();
  }
  // A shard nobody wrote to and nobody waits for needs no tail.
  if (!tail.known && tail.waiters.empty()) tails_.erase(found);
}

uint64_t ShardTails::held_bytes() const {
  absl::MutexLock lock(&mu_);
  return held_bytes_;
}

void ShardTails::Wake(Waiters waiters) {
  for (size_t begin = 0; begin < waiters.size(); begin += kWakesPerJob) {
    const size_t end = std::min(begin + kWakesPerJob, waiters.size());
    wake_pool_->Schedule(
        [part = Waiters(std::make_move_iterator(waiters.begin() + begin),
                        std::make_move_iterator(waiters.begin() + end))] {
          for (const std::shared_ptr<TailWaiter>& waiter : part) {
            waiter->OnTail();
          }
        });
  }
}

}  // namespace trireme
