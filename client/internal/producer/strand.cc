#include "client/internal/producer/strand.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "client/internal/producer/pack_order.h"
#include "client/internal/producer/regroup.h"

namespace trireme::client {
namespace {

// Between two looks at records that are overdue, but may still wait.
constexpr absl::Duration kPatientSweepPause = absl::Milliseconds(250);

}  // namespace

Strand::Strand(ProducerShared& shared)
    : shared_(shared),
      open_(shared.options.aggregation.value_or(AggregationOptions()),
            shared.is_numbered()) {}

bool Strand::Add(UserPut& put, const ShardMap::Shard* shard, uint64_t& number) {
  has_time_to_live_ |= put.member.has_time_to_live;
  if (shared_.options.aggregation.has_value() && shard != nullptr) {
    return open_.Add(put, *shard, number, queue_);
  }
  if (shared_.is_numbered() && number == 0) return false;
  if (Pack::Takes(put.record, shard)) {
    AddToPack(put, *shard, std::exchange(number, 0));
    return true;
  }
  Unpack();
  queue_.emplace_back(std::move(put), shard).number = std::exchange(number, 0);
  return true;
}

void Strand::AddToPack(UserPut& put, const ShardMap::Shard& shard,
                       uint64_t number) {
  if (packs_.empty() ||
      !packs_.back().HasRoomFor(put.record.bytes(), shared_.options)) {
    packs_.push_back(spare_packs_.Take(newest_pack_));
  }
  packs_.back().Add(put, shard, number);
  newest_pack_ = packs_.back().size();
  ++packed_.records;
  packed_.bytes += put.record.bytes();
}

void Strand::Unpack() {
  for (; !packs_.empty(); packs_.pop_front()) {
    for (Container& container : std::move(packs_.front()).ToContainers()) {
      queue_.push_back(std::move(container));
    }
  }
  packed_ = {};
  ordered_packs_ = 0;
}

void Strand::OrderBacklog(Pack::Size request) {
  if (ordered_packs_ > 0 || next_pack() == nullptr ||
      (packed_.records <= request.records && packed_.bytes <= request.bytes))
    return;
  ordered_packs_ = OrderByShard(packs_, spare_packs_, shared_.options);
}

void Strand::AddTo(Backlog& backlog) const {
  if (!MaySend() || WaitsForAnswer()) return;
  const Member& oldest = queue_.empty()
                             ? packs_.front().records().front().member
                             : queue_.front().members().front();
  backlog.put_at = std::min(backlog.put_at, oldest.put_at);
  backlog.records += queue_.size() + packed_.records;
  backlog.bytes += packed_.records * kEntryFieldBytes + packed_.bytes;
  if (queue_.empty()) return;
  backlog.bytes += queue_.size() * queue_.back().EntryBytes();
  backlog.has_aggregate |= queue_.back().is_aggregate();
}

void Strand::MoveTo(std::vector<Container>& sent) {
  sent.push_back(std::move(queue_.front()));
  queue_.pop_front();
  ++unanswered_;
}

void Strand::MoveTo(std::vector<Pack>& sent) {
  const Pack::Size size = packs_.front().size();
  sent.push_back(std::move(packs_.front()));
  packs_.pop_front();
  if (ordered_packs_ > 0) --ordered_packs_;
  packed_.records -= size.records;
  packed_.bytes -= size.bytes;
  unanswered_ += size.records;
}

uint64_t Strand::Follow(size_t chain, uint64_t first, uint64_t last,
                        uint64_t oldest) {
  // With random keys, each record begins a chain.
  if (last_sent_.size() > 2 * NumberWindow::kSize) {
    absl::erase_if(last_sent_,
                   [oldest](const auto& one) { return one.second < oldest; });
  }
  const uint64_t previous = std::exchange(last_sent_[chain], last);
  if (previous >= oldest) return previous;
  // The shard then waits until it has that record, or can no longer take it.
  return abandoned_ >= oldest && abandoned_ < first ? abandoned_ : 0;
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

absl::Time Strand::GiveUpExpired(absl::Time now, const LinkProgress& lane,
                                 const absl::Status& why, Outcomes& outcomes) {
  Expiry expiry = {now};
  if (shared_.options.waits_while_progressing) {
    // On a slow link, a strand can wait long for its turn.
    const absl::Time patient_until = (is_rejected_ ? progressed_at_ : lane.at) +
                                     shared_.options.delivery_timeout +
                                     lane.upload;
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
      if (container.may_be_written && !container.members()[0].has_time_to_live)
        abandoned_ = std::max(abandoned_, container.number);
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
