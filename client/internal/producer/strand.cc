#include "client/internal/producer/strand.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/time/clock.h"
#include "client/internal/producer/regroup.h"

namespace trireme::client {
namespace {

// Between two looks at records that are overdue, but may still wait.
constexpr absl::Duration kPatientSweepPause = absl::Milliseconds(250);

}  // namespace

Member NewRecord::ToMember(absl::Time put_at,
                           absl::Duration delivery_timeout) const {
  return {.done = std::move(done),
          .put_at = put_at,
          .expires = put_at + record.time_to_live.value_or(delivery_timeout),
          .tag = record.tag,
          .bytes = static_cast<uint32_t>(record.bytes()),
          .data_bytes = static_cast<uint32_t>(record.data.size()),
          .thread = PuttingThread(),
          .half = half,
          .has_time_to_live = record.time_to_live.has_value()};
}

Strand::Strand(ProducerShared& shared)
    : shared_(shared),
      open_(shared.options.aggregation.value_or(AggregationOptions())) {}

absl::Time Strand::Add(const NewRecord& added) {
  has_time_to_live_ |= added.record.time_to_live.has_value();
  const bool is_aggregated = shared_.options.aggregation.has_value();
  if (added.shard != nullptr && !is_aggregated &&
      added.record.explicit_hash_key.empty())
    return AddToPack(added);
  Member member = added.ToMember(absl::Now(), shared_.options.delivery_timeout);
  const absl::Time expires = member.expires;
  UserPut put{std::move(added.record), std::move(member)};
  if (added.shard != nullptr && is_aggregated) {
    open_.Add(std::move(put), *added.shard, queue_);
  } else {
    Unpack();
    queue_.emplace_back(std::move(put), added.shard).number = added.number;
  }
  return expires;
}

absl::Time Strand::AddToPack(const NewRecord& added) {
  const ProducerOptions& options = shared_.options;
  const PlainRecord record{added.record.partition_key, added.record.data,
                           added.headers};
  const uint64_t bytes = EncodedBytes(record.content_bytes());
  Pack*& pack = open_packs_[added.shard];
  // A request takes a pack whole, so its limits hold here too.
  if (pack == nullptr || pack->count() == shared_.request_records_max() ||
      pack->encoded().size() + bytes >
          std::min(kBatchBytesMax, options.request_bytes_max)) {
    pack = &packs_.emplace_back(shared_.spare_packs.Take());
    pack->set_shard(added.shard);
  }
  // The exact clock is slow, and only the first record sets the pack's timer.
  const absl::Time put_at =
      pack->count() == 0 || added.record.time_to_live.has_value()
          ? absl::Now()
          : std::max(added.coarse_now, pack->members().back().put_at);
  pack->Add(record, added.ToMember(put_at, options.delivery_timeout),
            added.number);
  ++packed_records_;
  packed_bytes_ += bytes;
  return pack->expires();
}

void Strand::Unpack() {
  if (packs_.empty()) return;
  for (; !packs_.empty(); packs_.pop_front()) {
    for (Container& container : std::move(packs_.front()).ToContainers()) {
      queue_.push_back(std::move(container));
    }
  }
  open_packs_.clear();
  packed_records_ = 0;
  packed_bytes_ = 0;
}

bool Strand::IsReady() const {
  if (!MaySend()) return false;
  // After a failure, one request is in flight until it succeeds: the shard
  // would reject those behind it.
  if (has_failed_ && unanswered_ > 0 && shared_.is_ordered()) return false;
  return !shared_.numbers_at_send() || !shared_.numbers.is_full() ||
         (!queue_.empty() && queue_.front().number != 0);
}

void Strand::AddTo(Backlog& backlog) const {
  if (!IsReady()) return;
  backlog.put_at = std::min(backlog.put_at, next_put_at());
  backlog.records += queue_.size() + packed_records_;
  backlog.bytes += packed_bytes_;
  if (queue_.empty()) return;
  backlog.bytes += queue_.size() * queue_.back().EntryBytes();
  backlog.has_aggregate |= queue_.back().is_aggregate();
}

bool Strand::MoveTo(std::vector<Container>& sent) {
  Container& next = queue_.front();
  if (shared_.numbers_at_send() && next.number == 0) {
    next.number = shared_.numbers.TryTakeRun(1);
    if (next.number == 0) return false;
  }
  sent.push_back(std::move(next));
  queue_.pop_front();
  ++unanswered_;
  return true;
}

bool Strand::MoveTo(std::vector<Pack>& sent) {
  Pack& next = packs_.front();
  if (shared_.numbers_at_send()) {
    const uint64_t first = shared_.numbers.TryTakeRun(next.count());
    if (first == 0) return false;
    next.NumberFrom(first);
  }
  if (open_packs_.at(next.shard()) == &next) open_packs_.erase(next.shard());
  packed_records_ -= next.count();
  packed_bytes_ -= next.encoded().size();
  unanswered_ += next.count();
  sent.push_back(std::move(next));
  packs_.pop_front();
  return true;
}

uint64_t Strand::Follow(size_t chain, uint64_t first, uint64_t last,
                        uint64_t oldest) {
  // With random keys, each record begins a chain.
  if (last_sent_.size() > 2 * NumberWindow::kSize) {
    absl::erase_if(last_sent_,
                   [oldest](const auto& one) { return one.second < oldest; });
  }
  const uint64_t previous = std::exchange(last_sent_[chain], last);
  abandoned_.erase(abandoned_.begin(), abandoned_.lower_bound(oldest));
  if (previous >= oldest) return previous;
  // The shard then waits until it has that record, or can no longer take it.
  const auto later = abandoned_.lower_bound(first);
  return later == abandoned_.begin() ? 0 : *std::prev(later);
}

void Strand::OnProgress(absl::Time now) {
  progressed_at_ = now;
  is_rejected_ = false;
  backoff_.Reset();
}

void Strand::OnAnswered(size_t records) {
  unanswered_ -= records;
  if (!failed_.empty()) return;
  backoff_.Reset();
  has_failed_ = false;
  cause_ = absl::OkStatus();
}

void Strand::Repeat(Container container) {
  has_failed_ = true;
  if (shared_.is_ordered() && !container.may_be_written &&
      !container.last_error.ok())
    cause_ = container.last_error;
  failed_.push_back(std::move(container));
}

void Strand::Requeue() {
  queue_.insert(queue_.begin(), std::make_move_iterator(failed_.begin()),
                std::make_move_iterator(failed_.end()));
  failed_.clear();
  pauses_ = false;
  resumes_at_ = absl::InfinitePast();
}

absl::Time Strand::resumes_at() const {
  const bool is_held_up = !is_empty() && !MaySend();
  return is_held_up && unanswered_ == 0 ? resumes_at_ : absl::InfiniteFuture();
}

bool Strand::Resume(absl::Time now) {
  if (now < resumes_at()) return false;
  if (!pauses_) {
    pauses_ = true;
    resumes_at_ = now + backoff_.Next();
    return false;
  }
  Requeue();
  return true;
}

bool Strand::NeedsShards() const {
  return MayPlace() && std::ranges::any_of(queue_, &Container::met_wrong_shard);
}

void Strand::PlaceAll(const ShardMap* shards) {
  const bool is_any_to_be_placed =
      std::any_of(queue_.begin(), queue_.end(),
                  [this](const Container& one) { return IsToBePlaced(one); });
  if (!is_any_to_be_placed || !MayPlace()) return;
  if (shards != nullptr) {
    std::deque<Container> placed;
    bool may_regroup = true;
    for (Container& container : queue_) {
      for (Container& part :
           Place(std::move(container), *shards, &may_regroup)) {
        placed.push_back(std::move(part));
      }
    }
    queue_ = std::move(placed);
  }
  if (shared_.is_numbered()) GiveNumbers(queue_, shared_.numbers);
}

// What of it is to be sent.
std::deque<Container> Strand::Place(Container container, const ShardMap& shards,
                                    bool* may_regroup) const {
  const AggregationOptions limits =
      shared_.options.aggregation.value_or(AggregationOptions());
  std::deque<Container> parts;
  const bool was_rejected = std::exchange(container.met_wrong_shard, false);
  if (!container.IsForClosedShard(shards)) {
    parts.push_back(std::move(container));
  } else if (*may_regroup && (was_rejected || !container.may_be_written)) {
    parts = Regroup(std::move(container), shards, limits);
  } else {
    // It is sent as it is, to learn whether it was written. Later records must
    // not reach the new shards before that.
    *may_regroup = !shared_.is_ordered();
    parts.push_back(std::move(container));
  }
  return parts;
}

absl::Time Strand::PatientUntil(absl::Time now,
                                const LinkProgress& lane) const {
  // On a slow link, a strand can wait long for its turn.
  absl::Time since = is_rejected_ ? progressed_at_ : lane.at;
  // So it can for the numbers that another one holds, until those expire.
  const bool has_retries =
      !failed_.empty() || (!queue_.empty() && queue_.front().attempts > 0);
  if (shared_.numbers_at_send() && !has_retries)
    since = std::max(since, shared_.numbers.FullUntil(now));
  return since + shared_.options.delivery_timeout + lane.upload;
}

absl::Time Strand::GiveUpExpired(absl::Time now, const LinkProgress& lane,
                                 const absl::Status& why, Outcomes& outcomes) {
  Expiry expiry = {now};
  if (shared_.options.waits_while_progressing) {
    const absl::Time patient_until = PatientUntil(now, lane);
    if (now < patient_until && !has_time_to_live_) return patient_until;
    expiry.of_delivery =
        now < patient_until ? absl::InfinitePast() : now - lane.upload;
  }
  const absl::Time latest = has_time_to_live_ ? now : expiry.of_delivery;
  if (std::ranges::any_of(packs_, [latest](const Pack& pack) {
        return pack.expires() <= latest;
      })) {
    Unpack();
  }
  absl::Time next = open_.GiveUpExpired(now, outcomes);
  for (const Pack& pack : packs_) next = std::min(next, pack.expires());
  const auto give_up = [&](auto& containers) {
    std::erase_if(containers, [&](Container& container) {
      if (container.GiveUpExpired(expiry, why.ok() ? cause_ : why, outcomes))
        return false;
      // Older records may outlast one that has a time to live of its own.
      if (shared_.is_ordered() && container.may_be_written &&
          !container.members()[0].has_time_to_live)
        abandoned_.insert(container.number);
      return true;
    });
    for (const Container& container : containers) {
      next = std::min(next, container.expires());
    }
  };
  give_up(queue_);
  give_up(failed_);
  return next > now ? next : now + kPatientSweepPause;
}

void Strand::FailAll(const absl::Status& why, Outcomes& outcomes) {
  open_.SealAll(queue_);
  Unpack();
  Requeue();
  for (Container& container : queue_) {
    Container::Fail(std::move(container), why, outcomes);
  }
  queue_.clear();
}

}  // namespace trireme::client
