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
  LookForGaps(stream);
  if (!is_due) return;
  expired_at_ = now;
  // They arrived before they were received.
  std::vector<QueuePlace> old =
      state_.ReceivedBefore(stream->TrimHorizonMs(parts_.clock->ExpiryNow()));
  if (old.empty()) return ExpireOldest(1);
  LookUp(std::move(old), [this](const LookedUp&) { ExpireOldest(1); });
}

// A record that was first received late expires long before that time does.
void QueueKeeper::ExpireOldest(size_t count) {
  std::vector<QueuePlace> oldest =
      state_.OldestOfEachShard(count, /*with_dead_letters=*/true);
  if (oldest.empty() || has_ended_) return;
  LookUp(std::move(oldest), [this, count](const LookedUp& found) {
    if (found.expired.size() < count) return;
    ExpireOldest(std::min(count * 4, kExpiryStepMax));
  });
}

void QueueKeeper::LookForGaps(const StreamPtr& stream) {
  if (!may_have_gaps_ || is_looking_for_gaps_ || source_ != nullptr ||
      parts_.clock->MonotonicNow() < looks_for_gaps_at_)
    return;
  may_have_gaps_ = false;
  is_looking_for_gaps_ = true;
  std::map<ShardIndex, Counter> positions;
  for (const Shard& shard : stream->shards)
    positions[shard.index] = ExpectedPosition(state_, shard, created_ms_);
  parts_.far_pool->Schedule([self = shared_from_this(), stream,
                             positions = std::move(positions)] {
    bool is_complete = true;
    std::vector<QueueGap> gaps =
        self->gap_finder_.Find(*stream, positions, &is_complete);
    self->turns_.Take([self, is_complete, gaps = std::move(gaps)]() mutable {
      self->is_looking_for_gaps_ = false;
      self->may_have_gaps_ |= !is_complete || self->source_ != nullptr;
      if (!is_complete) {
        self->looks_for_gaps_at_ =
            self->parts_.clock->MonotonicNow() + kGapSearchPause;
      }
      // A source finds them itself.
      if (self->source_ != nullptr) return;
      std::erase_if(gaps, [&self](const QueueGap& gap) {
        return self->state_.NextOf(gap.shard) > gap.from;
      });
      self->NoteGaps(gaps);
    });
  });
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
  parts_.far_pool->Schedule(
      [self = shared_from_this(), stream, missed = std::move(missed)] {
        const uint64_t further =
            CountFurtherRecords(self->parts_.reader->logs(), *stream, missed);
        if (further == 0) return;
        self->turns_.Take([self, further] {
          auto more = self->NewChange(v1::QueueChange::KIND_SETTLED);
          more.set_missed(further);
          if (!self->has_ended_) self->NoteMissed(std::move(more));
        });
      });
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
  Write(std::move(change), [](const absl::Status&) {});
}

bool QueueKeeper::HasMissed() const {
  const QueueCounts known = counts();
  return known.missed > 0 &&
         absl::Milliseconds(NowMs() - known.missed_ms) < kMissedProblemLife;
}

void QueueKeeper::LookUp(std::vector<QueuePlace> places,
                         absl::AnyInvocable<void(LookedUp)> then) {
  auto settle = [self = shared_from_this(),
                 then = std::move(then)](LookedUp found) mutable {
    if (!found.expired.empty()) {
      v1::QueueChange settled = self->NewChange(v1::QueueChange::KIND_SETTLED);
      for (const QueuePlace& place : found.expired) {
        AddPlace(place, &settled);
        const OpenRecord* const open = self->state_.Find(place);
        if (open != nullptr && !open->is_dead)
          settled.set_missed(settled.missed() + 1);
      }
      self->NoteMissed(std::move(settled));
    }
    then(std::move(found));
  };
  lookup_.Find(stream_, std::move(places), kReplyBytes,
               [self = shared_from_this(),
                settle = std::move(settle)](LookedUp found) mutable {
                 self->turns_.Take([settle = std::move(settle),
                                    found = std::move(found)]() mutable {
                   settle(std::move(found));
                 });
               });
}

}  // namespace trireme
