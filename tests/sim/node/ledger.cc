#include "tests/sim/node/ledger.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "proto/common/check.h"

namespace trireme::sim {

bool ReadStart::Includes(Counter counter, const KnownRecord& record) const {
  switch (type) {
    case ShardIteratorType::kLatest:
      return record.put_at > answered_at;
    case ShardIteratorType::kAtTimestamp:
      return record.arrival_ms.value_or(record.arrival_s * 1000) >=
             absl::ToUnixMillis(time);
    default:
      return !Excludes(counter, record);
  }
}

bool ReadStart::Excludes(Counter counter, const KnownRecord& record) const {
  switch (type) {
    case ShardIteratorType::kLatest:
      return record.acknowledged_at.value_or(asked_at) < asked_at;
    case ShardIteratorType::kAtSequenceNumber:
      return counter < number.counter;
    case ShardIteratorType::kAfterSequenceNumber:
      return counter <= number.counter;
    default:
      return false;
  }
}

StreamLedger::StreamLedger(std::string name, StreamId id, History* history,
                           std::function<absl::Time()> expired_before)
    : name_(std::move(name)),
      id_(id),
      id_text_(StreamIdToString(id)),
      history_(history),
      expired_before_(std::move(expired_before)) {}

std::string StreamLedger::Describe(const Place& place) const {
  const std::string& data = records_.at(place).data;
  return absl::StrCat("record ", data.substr(0, data.find(' ')), " of stream ",
                      name_, " (shard ", place.first.value(), ", entry ",
                      CounterIndex(place.second), ")");
}

KnownRecord& StreamLedger::Note(const SequenceNumber& number,
                                absl::string_view data) {
  const Place place(number.shard, number.counter);
  const auto [record, is_new] = records_.try_emplace(place);
  if (is_new) {
    record->second.data = std::string(data);
    record->second.arrival_s = static_cast<int64_t>(number.record_s);
  } else if (record->second.data != data) {
    history_->Fail("unaltered", absl::StrCat(Describe(place), " has become ",
                                             data.substr(0, 20)));
  }
  Place& first = places_.emplace(data, place).first->second;
  // A shard forgets a producer that has been idle for a day.
  if (MayHaveExpired(records_.at(first))) first = place;
  if (first != place && !MayHaveExpired(record->second)) {
    history_->Fail("exactly_once",
                   absl::StrCat(Describe(first), " is also ", Describe(place)));
  }
  return record->second;
}

void StreamLedger::Acknowledge(const SequenceNumber& number,
                               const std::string& data, Micros put_at,
                               Micros now) {
  KnownRecord& record = Note(number, data);
  record.put_at = put_at;
  record.acknowledged_at = now;
}

void StreamLedger::CopyFrom(const StreamLedger& original, Micros time) {
  for (const auto& [place, record] : original.records_) {
    if (record.acknowledged_at.value_or(time) >= time) continue;
    records_[place] = record;
    places_[record.data] = place;
  }
  trims_.emplace_back(0, original.TrimmedBeforeMs(time));
}

int64_t StreamLedger::TrimmedBeforeMs(Micros time) const {
  int64_t latest_ms = 0;
  for (const auto& [acknowledged_at, before_ms] : trims_) {
    if (acknowledged_at < time) latest_ms = std::max(latest_ms, before_ms);
  }
  return latest_ms;
}

Receipts& StreamLedger::AddReader(std::string reader, const ReadStart& start,
                                  std::optional<ShardIndex> shard) {
  return readers_.emplace_back(Receipts{std::move(reader), start, shard});
}

SequenceNumber StreamLedger::Receive(Receipts& receipts,
                                     const EncodedRecord& record) {
  const absl::StatusOr<SequenceNumber> number =
      SequenceNumber::Parse(record.sequence_number);
  CHECK(number.ok(), "a record without a sequence number");
  Note(*number, record.data).arrival_ms = record.arrival_ms;
  Deliver(receipts, {number->shard, number->counter});
  return *number;
}

void StreamLedger::Receive(Receipts& receipts, const std::string& data) {
  // A record whose put is still in flight has no known place yet.
  const auto place = places_.find(data);
  if (place != places_.end()) Deliver(receipts, place->second);
}

void StreamLedger::Deliver(Receipts& receipts, const Place& place) {
  const auto fail = [&](absl::string_view checker, absl::string_view what) {
    history_->Fail(
        checker, absl::StrCat(receipts.reader, " got ", Describe(place), what));
  };
  if (receipts.shard.has_value() &&
      (place.first != *receipts.shard ||
       (!receipts.received.empty() && place <= *receipts.received.rbegin())))
    fail("in_order", " out of order");
  if (receipts.start.Excludes(place.second, records_.at(place)))
    fail("start_position", ", which is before its start");
  receipts.received.insert(place);
  if (std::exchange(receipts.is_told, false))
    receipts.told_before.insert(place);
}

bool StreamLedger::MayHaveExpired(const KnownRecord& record) const {
  return absl::FromUnixSeconds(record.arrival_s) <= expired_before_();
}

bool StreamLedger::Owes(const Receipts& receipts, const Place& place,
                        const KnownRecord& record) const {
  if (receipts.received.contains(place)) return false;
  if (MayHaveExpired(record) || !record.data.starts_with(receipts.data_prefix))
    return false;
  // Once the reader of a shard has begun, it gets all that follows.
  const bool has_begun = receipts.shard.has_value() &&
                         !receipts.received.empty() &&
                         *receipts.received.begin() < place;
  return has_begun || receipts.start.Includes(place.second, record);
}

std::optional<Place> StreamLedger::FirstMissing(
    const Receipts& receipts, std::optional<ShardIndex> shard,
    std::optional<Micros> before) const {
  if (!shard.has_value()) shard = receipts.shard;
  for (auto at = records_.lower_bound({shard.value_or(ShardIndex()), 0});
       at != records_.end() &&
       at->first.first == shard.value_or(at->first.first);
       ++at) {
    const auto& [place, record] = *at;
    if (before.has_value() &&
        record.acknowledged_at.value_or(*before) >= *before)
      continue;
    if (Owes(receipts, place, record)) return place;
  }
  return std::nullopt;
}

void StreamLedger::CheckSkipsAreReported(const Receipts& receipts) const {
  bool has_begun =
      receipts.start.type == ShardIteratorType::kAtSequenceNumber ||
      receipts.start.type == ShardIteratorType::kAfterSequenceNumber;
  for (auto at = records_.lower_bound({*receipts.shard, 0});
       at != records_.end() && at->first.first == *receipts.shard; ++at) {
    const auto& [place, record] = *at;
    const auto next = receipts.received.lower_bound(place);
    const bool is_last = next == receipts.received.end();
    const bool is_received = !is_last && *next == place;
    has_begun |= is_received;
    if (!has_begun || is_received ||
        receipts.start.Excludes(place.second, record))
      continue;
    if (is_last ? receipts.is_told || !receipts.is_complete
                : receipts.told_before.contains(*next))
      continue;
    return history_->Fail(
        "skips_reported",
        absl::StrCat(receipts.reader, " was not told that it skipped ",
                     Describe(place)));
  }
}

void StreamLedger::CheckReaders() const {
  for (const Receipts& receipts : readers_) {
    if (!receipts.shard.has_value()) continue;
    CheckSkipsAreReported(receipts);
    const std::optional<Place> missing = FirstMissing(receipts);
    if (!missing.has_value()) continue;
    const bool has_passed =
        !receipts.received.empty() && *missing < *receipts.received.rbegin();
    if (has_passed || receipts.is_complete) {
      history_->Fail(
          "nothing_skipped",
          absl::StrCat(receipts.reader, " skipped ", Describe(*missing)));
    }
  }
}

}  // namespace trireme::sim
