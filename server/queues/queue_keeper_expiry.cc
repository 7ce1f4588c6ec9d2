// The part of QueueKeeper that notices the records which expire or are trimmed
// before they are acknowledged (docs/guides/queues.md#missed-records).
#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "server/queues/queue_keeper.h"
#include "storage/base/logging.h"
#include "storage/shards/retention.h"

namespace trireme {
namespace {

// Between looks for what has expired.
constexpr absl::Duration kExpiryPeriod = absl::Minutes(1);
constexpr size_t kExpiryStepMax = 4'096;  // Records of a shard.
// After a search for gaps could not read some shard.
constexpr absl::Duration kGapSearchPause = absl::Seconds(2);
constexpr absl::Duration kMissedWarningPeriod = absl::Minutes(1);
constexpr absl::Duration kMissedProblemLife = absl::Hours(1);

}  // namespace

void QueueKeeper::Expire() {
  const absl::Duration now = parts_.clock->MonotonicNow();
  const StreamPtr stream = parts_.catalog->Find(stream_);
  if (stream == nullptr) return;
  NoteForgottenShards(stream);
  const bool was_trimmed =
      std::exchange(trimmed_until_ms_, stream->trimmed_until_ms) !=
      stream->trimmed_until_ms;
  // A source would notice the trim only at the next receive. A size limit trims
  // too often to read everything again.
  if (was_trimmed && waiting_[0].empty() && !stream->drops_oldest()) {
    wanted_at_ = -absl::InfiniteDuration();
    StopReading();
  }
  const bool is_due =
      was_trimmed ||
      now - expired_at_ >= std::min(kExpiryPeriod, stream->retention / 20);
  may_have_gaps_ |= is_due;
  Start(LookForGaps(stream));
  if (!is_due) return;
  expired_at_ = now;
  // They arrived before they were received.
  std::vector<QueuePlace> old =
      state_.ReceivedBefore(stream->TrimHorizonMs(parts_.clock->ExpiryNow()));
  Start(ExpireOldest(std::move(old)));
}

Task<> QueueKeeper::ExpireOldest(std::vector<QueuePlace> old) {
  if (!old.empty()) co_await LookUp(std::move(old));
  // A record that was first received late expires long before that time does.
  for (size_t count = 1;; count = std::min(count * 4, kExpiryStepMax)) {
    std::vector<QueuePlace> oldest =
        state_.OldestOfEachShard(count, /*with_dead_letters=*/true);
    if (oldest.empty() || has_ended_) co_return;
    const LookedUp found = co_await LookUp(std::move(oldest));
    if (found.expired.size() < count) co_return;
  }
}

Task<> QueueKeeper::LookForGaps(StreamPtr stream) {
  if (!may_have_gaps_ || is_looking_for_gaps_ || source_ != nullptr ||
      parts_.clock->MonotonicNow() < looks_for_gaps_at_)
    co_return;
  may_have_gaps_ = false;
  is_looking_for_gaps_ = true;
  std::map<ShardIndex, Counter> positions;
  for (const Shard& shard : stream->shards)
    positions[shard.index] = ExpectedPosition(state_, shard, created_ms_);
  const auto self = shared_from_this();
  co_await parts_.far_pool->Enter();
  bool is_complete = true;
  std::vector<QueueGap> gaps =
      gap_finder_.Find(*stream, positions, &is_complete);
  co_await TakeTurn();
  is_looking_for_gaps_ = false;
  may_have_gaps_ |= !is_complete || source_ != nullptr;
  if (!is_complete)
    looks_for_gaps_at_ = parts_.clock->MonotonicNow() + kGapSearchPause;
  // A source finds them itself.
  if (source_ != nullptr) co_return;
  std::erase_if(gaps, [this](const QueueGap& gap) {
    return state_.NextOf(gap.shard) > gap.from;
  });
  NoteGaps(gaps);
}

void QueueKeeper::NoteForgottenShards(const StreamPtr& stream) {
  const StreamPtr before = std::exchange(seen_, stream);
  if (before == nullptr || before == stream) return;
  std::vector<QueueGap> gaps;
  for (const Shard& shard : before->shards) {
    if (stream->FindShard(shard.index) != nullptr) continue;
    const Counter from = ExpectedPosition(state_, shard, created_ms_);
    if (from != 0 && from < shard.records_end)
      gaps.push_back({shard.index, from, shard.records_end});
  }
  NoteGaps(gaps);
}

void QueueKeeper::NoteGaps(const std::vector<QueueGap>& gaps) {
  const StreamPtr stream = parts_.catalog->Find(stream_);
  if (gaps.empty() || stream == nullptr || has_ended_) return;
  v1::QueueChange change = NewChange(v1::QueueChange::KIND_SETTLED);
  std::vector<QueueGap> missed;
  for (const QueueGap& gap : gaps) {
    if (state_.NextOf(gap.shard) >= gap.until) continue;
    v1::QueueShard& skipped = *change.add_skipped_to();
    skipped.set_shard(gap.shard.value());
    skipped.set_next(gap.until);
    missed.push_back(gap);
  }
  if (missed.empty()) return;
  const int64_t expected_from_ms = HorizonOf(
      stream->retention - ExpiryGraceOf(stream->retention), created_ms_);
  if (stream->TrimHorizonMs(parts_.clock->ExpiryNow()) <= expected_from_ms)
    return NoteMissed(std::move(change));
  // One for each gap is in the journal before any later record is delivered.
  change.set_missed(missed.size());
  NoteMissed(std::move(change));
  Start(CountMissed(stream, std::move(missed)));
}

Task<> QueueKeeper::CountMissed(StreamPtr stream, std::vector<QueueGap> gaps) {
  const auto self = shared_from_this();
  co_await parts_.far_pool->Enter();
  const uint64_t further =
      CountFurtherRecords(parts_.reader->logs(), *stream, gaps);
  if (further == 0) co_return;
  co_await TakeTurn();
  v1::QueueChange more = NewChange(v1::QueueChange::KIND_SETTLED);
  more.set_missed(further);
  if (!has_ended_) NoteMissed(std::move(more));
}

void QueueKeeper::NoteMissed(v1::QueueChange change) {
  const absl::Duration now = parts_.clock->MonotonicNow();
  if (change.missed() > 0 && now >= warns_at_) {
    warns_at_ = now + kMissedWarningPeriod;
    LogWarning(absl::StrCat(
        "queue '", name_,
        "' has missed records, which expired or were trimmed before they were "
        "acknowledged; `trireme queue describe` shows how many"));
  }
  state_.Apply(change);
  Start(Write(std::move(change)), [](const absl::Status&) {});
}

bool QueueKeeper::HasMissed() const {
  const QueueCounts known = counts();
  return known.missed > 0 &&
         absl::Milliseconds(NowMs() - known.missed_ms) < kMissedProblemLife;
}

Task<LookedUp> QueueKeeper::LookUp(std::vector<QueuePlace> places) {
  const auto self = shared_from_this();
  LookedUp found =
      co_await lookup_.Find(stream_, std::move(places), kReplyBytes);
  co_await TakeTurn();
  if (found.expired.empty()) co_return found;
  v1::QueueChange settled = NewChange(v1::QueueChange::KIND_SETTLED);
  for (const QueuePlace& place : found.expired) {
    AddPlace(place, &settled);
    const OpenRecord* const open = state_.Find(place);
    if (open != nullptr && !open->is_dead)
      settled.set_missed(settled.missed() + 1);
  }
  NoteMissed(std::move(settled));
  co_return found;
}

}  // namespace trireme
