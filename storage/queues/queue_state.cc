#include "storage/queues/queue_state.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "proto/common/check.h"

namespace trireme {
namespace {

bool HasReachedLimit(const OpenRecord& record, uint32_t receives_max) {
  return receives_max != 0 && record.receives >= receives_max;
}

}  // namespace

void QueueState::Apply(const v1::QueueChange& change) {
  CHECK(change.shards_size() == change.counters_size());
  Advance(change.at_ms());
  if (change.kind() == v1::QueueChange::KIND_LIMITED) {
    for (const QueuePlace& place : AffectedByLimit(change.receives_max())) {
      OpenRecord record = Take(open_.find(place));
      record.is_last = !record.is_last;
      Add(place, record);
    }
  }
  if (change.missed() > 0) missed_ms_ = change.at_ms();
  missed_ += change.missed();
  for (const v1::QueueShard& skipped : change.skipped_to()) {
    Counter& next = next_[ShardIndex(skipped.shard())];
    next = std::max(next, skipped.next());
  }
  for (int i = 0; i < change.shards_size(); ++i)
    ApplyTo({ShardIndex(change.shards(i)), change.counters(i)}, change);
}

void QueueState::ApplyTo(const QueuePlace& place,
                         const v1::QueueChange& change) {
  if (change.kind() == v1::QueueChange::KIND_RECEIVED)
    return Receive(place, change);
  const auto found = open_.find(place);
  if (found == open_.end()) return;
  OpenRecord record = Take(found);
  switch (change.kind()) {
    case v1::QueueChange::KIND_POSTPONED:
      record.visible_ms = change.visible_ms();
      return Add(place, record);
    case v1::QueueChange::KIND_RETURNED:
      record.receives -= std::min(record.receives, 1u);
      record.is_last = record.is_dead;
      record.visible_ms = change.at_ms();
      return Add(place, record);
    case v1::QueueChange::KIND_RESTORED:
      return Add(place, {0, record.first_received_ms, change.at_ms()});
    default:
      return;  // Settled.
  }
}

void QueueState::Receive(const QueuePlace& place,
                         const v1::QueueChange& change) {
  OpenRecord record;
  const auto found = open_.find(place);
  if (found != open_.end()) {
    record = Take(found);
  } else {
    Counter& next = next_[place.shard];
    if (place.counter < next) return;  // Settled before.
    next = place.counter + 1;
    record.first_received_ms = change.at_ms();
  }
  ++record.receives;
  record.visible_ms = change.visible_ms();
  record.is_last = HasReachedLimit(record, change.receives_max());
  Add(place, record);
}

void QueueState::Advance(int64_t now_ms) {
  now_ms_ = std::max(now_ms_, now_ms);
  for (Line& line : lines_) {
    while (!line.in_flight.empty() &&
           line.in_flight.begin()->first <= now_ms_) {
      const QueuePlace place = line.in_flight.begin()->second;
      const OpenRecord record = Take(open_.find(place));
      Add(place, record);
    }
  }
}

void QueueState::ExtendTimeouts(int64_t by_ms) {
  if (by_ms <= 0) return;
  for (Line& line : lines_) {
    for (const auto& [visible_ms, place] : std::exchange(line.in_flight, {}))
      line.in_flight.emplace(open_[place].visible_ms += by_ms, place);
  }
}

void QueueState::Add(const QueuePlace& place, const OpenRecord& record) {
  OpenRecord& added = open_[place];
  added = record;
  const bool is_visible = record.visible_ms <= now_ms_;
  if (is_visible && record.is_last) added.is_dead = true;
  Line& line = LineOf(added);
  (is_visible ? line.visible : line.in_flight).emplace(added.visible_ms, place);
}

OpenRecord QueueState::Take(Open::iterator found) {
  const OpenRecord record = found->second;
  const std::pair<int64_t, QueuePlace> at(record.visible_ms, found->first);
  Line& line = LineOf(record);
  if (line.in_flight.erase(at) == 0) line.visible.erase(at);
  open_.erase(found);
  return record;
}

std::optional<Counter> QueueState::NextOf(ShardIndex shard) const {
  const auto found = next_.find(shard);
  if (found == next_.end()) return std::nullopt;
  return found->second;
}

const OpenRecord* QueueState::Find(const QueuePlace& place) const {
  const auto found = open_.find(place);
  return found == open_.end() ? nullptr : &found->second;
}

std::vector<QueuePlace> QueueState::Visible(bool dead, size_t count) const {
  std::vector<QueuePlace> places;
  for (const auto& [since_ms, place] : lines_[dead].visible) {
    if (places.size() >= count) break;
    places.push_back(place);
  }
  return places;
}

std::vector<QueuePlace> QueueState::ReceivedBefore(int64_t ms) const {
  std::vector<QueuePlace> places;
  for (const auto& [place, record] : open_) {
    if (record.first_received_ms < ms) places.push_back(place);
  }
  return places;
}

std::vector<QueuePlace> QueueState::AffectedByLimit(
    uint32_t receives_max) const {
  std::vector<QueuePlace> places;
  for (const auto& [place, record] : open_) {
    if (!record.is_dead &&
        record.is_last != HasReachedLimit(record, receives_max))
      places.push_back(place);
  }
  return places;
}

std::vector<QueuePlace> QueueState::OldestOfEachShard(
    size_t count, bool with_dead_letters) const {
  std::vector<QueuePlace> places;
  for (auto at = open_.begin(); at != open_.end();) {
    const ShardIndex shard = at->first.shard;
    for (size_t taken = 0;
         taken < count && at != open_.end() && at->first.shard == shard; ++at) {
      if (at->second.is_dead && !with_dead_letters) continue;
      places.push_back(at->first);
      ++taken;
    }
    at = open_.upper_bound({shard, std::numeric_limits<Counter>::max()});
  }
  return places;
}

std::optional<int64_t> QueueState::NextVisibleMs(bool dead) const {
  // A record that is received for the last time becomes a dead letter.
  std::optional<int64_t> next;
  for (const Line& line : lines_) {
    if (line.in_flight.empty() || (!dead && &line == &lines_[1])) continue;
    const int64_t first = line.in_flight.begin()->first;
    next = next ? std::min(*next, first) : first;
  }
  return next;
}

size_t QueueState::in_flight() const {
  return lines_[0].in_flight.size() + lines_[1].in_flight.size();
}

QueueCounts QueueState::Counts() const {
  return {lines_[0].in_flight.size(), lines_[0].visible.size(),
          lines_[1].in_flight.size() + lines_[1].visible.size(), missed_,
          missed_ms_};
}

std::vector<v1::QueueSnapshot> QueueState::Snapshot(size_t records_max) const {
  std::vector<v1::QueueSnapshot> parts(1);
  parts.back().set_at_ms(now_ms_);
  parts.back().set_missed(missed_);
  parts.back().set_missed_ms(missed_ms_);
  for (const auto& [shard, next] : next_) {
    v1::QueueShard& added = *parts.back().add_shards();
    added.set_shard(shard.value());
    added.set_next(next);
  }
  for (const auto& [place, record] : open_) {
    if (static_cast<size_t>(parts.back().records_size()) >= records_max)
      parts.emplace_back();
    v1::OpenQueueRecord& added = *parts.back().add_records();
    added.set_shard(place.shard.value());
    added.set_counter(place.counter);
    added.set_receives(record.receives);
    added.set_first_received_ms(record.first_received_ms);
    added.set_visible_ms(record.visible_ms);
    added.set_is_last(record.is_last);
    added.set_is_dead(record.is_dead);
  }
  return parts;
}

void QueueState::Restore(const v1::QueueSnapshot& part) {
  Advance(part.at_ms());
  missed_ = std::max(missed_, part.missed());
  missed_ms_ = std::max(missed_ms_, part.missed_ms());
  for (const v1::QueueShard& shard : part.shards())
    Begin(ShardIndex(shard.shard()), shard.next());
  for (const v1::OpenQueueRecord& record : part.records()) {
    const QueuePlace place{ShardIndex(record.shard()), record.counter()};
    const auto found = open_.find(place);
    if (found != open_.end()) Take(found);
    Add(place, {record.receives(), record.first_received_ms(),
                record.visible_ms(), record.is_last(), record.is_dead()});
  }
}

}  // namespace trireme
