#include "tests/sim/node/consume_ledger.h"

#include <algorithm>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"

namespace trireme::sim {

void ConsumeLedger::Fail(absl::string_view checker, absl::string_view what) {
  scene_.Fail(checker, absl::StrCat(processed_.reader, ": ", what));
}

void ConsumeLedger::NoteLease(const std::string& worker, ShardIndex shard,
                              uint64_t counter) {
  if (!is_group_ || counter <= owners_[shard].counter) return;
  owners_[shard] = {counter, worker};
  for (const auto& [name, belief] : beliefs_) CheckFencing(name, shard);
}

void ConsumeLedger::CheckFencing(const std::string& worker, ShardIndex shard) {
  const std::optional<uint64_t> counter = beliefs_.at(worker)(shard);
  const Grant& owner = owners_[shard];
  if (!counter.has_value() || *counter >= owner.counter || owner.to == worker)
    return;
  Fail("fencing", absl::StrCat(worker, " may still process shard ",
                               shard.value(), ", which ", owner.to, " holds"));
}

void ConsumeLedger::NoteStored(ShardIndex shard, uint64_t counter,
                               const std::string& position) {
  Grant& stored = checkpoints_[shard];
  if (position > stored.to) stored = {counter, position};
}

void ConsumeLedger::CheckStart(ShardIndex shard, uint64_t counter,
                               const std::string& position) {
  const Grant& stored = checkpoints_[shard];
  // Only sequence numbers and ends are stored.
  const bool is_checkpoint = stored.to >= "0";
  if (!is_checkpoint || position >= stored.to ||
      (is_group_ && counter <= stored.counter))
    return;
  Fail("no_repeat",
       absl::StrCat("shard ", shard.value(), " starts after '", position,
                    "', although '", stored.to, "' was committed"));
}

void ConsumeLedger::CheckLoss(const std::string& worker, ShardIndex shard,
                              const std::string& reason) {
  const auto is_of_shard = [shard](const auto& skip) {
    return skip.first.first == shard;
  };
  if (absl::StartsWith(reason, "no record has been processed"))
    return scene_.Count("shards lost after a stall");
  if (!beliefs_.at(worker)(shard).has_value() || scene_.has_expired() ||
      std::ranges::any_of(skips_, is_of_shard))
    return;
  Fail("keeps_lease", absl::StrCat(worker, " lost its valid lease of shard ",
                                   shard.value(), ": ", reason));
}

void ConsumeLedger::BeginSkip(const Place& place) {
  skips_.try_emplace(place);
  processed_.received.insert(place);
}

void ConsumeLedger::Process(const std::string& worker,
                            const EncodedRecord& record, Micros called_at) {
  const SequenceNumber number = stream_.Receive(processed_, record);
  const Place place(number.shard, number.counter);
  CheckFencing(worker, place.first);
  CheckOrder(place, record.partition_key);
  told_of_gap_.erase(place.first);
  if (!absl::StartsWith(record.data, processed_.data_prefix))
    Fail("filtered", absl::StrCat("got ", stream_.Describe(place)));
  const auto skip = skips_.find(place);
  if (skip != skips_.end() && skip->second.value_or(called_at) < called_at)
    Fail("skipped", absl::StrCat("got ", stream_.Describe(place)));
}

void ConsumeLedger::CheckOrder(const Place& place, absl::string_view key) {
  const std::string key_prefix = absl::StrCat(key, "-");
  bool has_begun = false;  // The shard has an earlier processed record.
  bool has_gap = false;    // Since the last of those.
  for (const auto& [earlier, record] : stream_.records()) {
    if (earlier >= place) break;
    const bool is_of_shard = earlier.first == place.first;
    // Children have higher numbers than their parents.
    if ((is_of_shard || absl::StartsWith(record.data, key_prefix)) &&
        stream_.Owes(processed_, earlier, record)) {
      return Fail("no_gap",
                  absl::StrCat("got ", stream_.Describe(place), " before ",
                               stream_.Describe(earlier)));
    }
    if (!is_of_shard || !absl::StartsWith(record.data, processed_.data_prefix))
      continue;
    has_gap = !processed_.received.contains(earlier);
    has_begun |= !has_gap;
  }
  // A worker of a group may have been told before it was killed.
  if (is_group_ || !has_begun || !has_gap || told_of_gap_.contains(place.first))
    return;
  Fail("skips_reported",
       absl::StrCat("no gap was reported before ", stream_.Describe(place)));
}

void ConsumeLedger::CheckComplete(absl::string_view claim,
                                  std::optional<ShardIndex> shard,
                                  Micros time) {
  if (const auto missing = stream_.FirstMissing(processed_, shard, time))
    Fail(claim, absl::StrCat("lacks ", stream_.Describe(*missing)));
}

void ConsumeLedger::CheckEndsAt(absl::Time until) {
  const int64_t until_ms = absl::ToUnixMillis(until);
  for (const auto& [place, record] : stream_.records()) {
    const bool is_early =
        record.arrival_ms.value_or((record.arrival_s * 1000) + 999) < until_ms;
    if (is_early ? stream_.Owes(processed_, place, record)
                 : processed_.received.contains(place)) {
      return Fail("end", absl::StrCat(is_early ? "lacks " : "got ",
                                      stream_.Describe(place)));
    }
  }
}

}  // namespace trireme::sim
