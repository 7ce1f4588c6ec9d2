// The part of Producers that moves producers into archives and back, releases
// them and forgets them (docs/internals/decisions/0009).
#include <algorithm>
#include <iterator>
#include <map>
#include <optional>
#include <set>
#include <tuple>
#include <utility>

#include "absl/container/flat_hash_set.h"
#include "storage/base/status_macros.h"
#include "storage/shards/producers.h"

namespace trireme {
namespace {

// Estimates, with the slack of their containers.
constexpr size_t kActiveProducerBytes = 750;
constexpr size_t kActiveNumberBytes = 64;
// Fewer released producers in a shard are not worth an entry of their own.
constexpr size_t kReleasedPerSweepMin = 32;
constexpr size_t kProducersPerArchiveMax =
    kProducerArchiveBytes / sizeof(uint64_t);

// Gives the rows the next IDs of their entry. `changes` is of this shard alone.
void PlaceRows(std::vector<ProducerRow> rows, ShardKey shard, LogIndex index,
               Producers::Changes* changes) {
  for (ProducerRow& row : rows) {
    const auto ordinal = static_cast<uint32_t>(changes->rows.size());
    changes->rows.push_back({shard, {index, ordinal}, std::move(row)});
  }
}

ProducerRow RowWithoutRecords(absl::string_view producer, int64_t stamp_ms) {
  ProducerRow row;
  row.producer = std::string(producer);
  row.stamp_ms = stamp_ms;
  return row;
}

// The rows that leave archives, by the fingerprints of their producers.
struct TakenRows {
  absl::string_view producer;
  std::vector<ProducerRow> rows = {};
};
using TakenProducers = std::map<uint64_t, TakenRows>;

// Returns the archives that hold the rest, or nothing if no row was taken.
absl::StatusOr<std::optional<std::vector<ProducerRow>>> TakeFromArchive(
    const ProducerRow& archive, TakenProducers* wanted) {
  ASSIGN_OR_RETURN(const std::vector<ArchivedRow> rows, ReadArchive(archive));
  ArchiveWriter rest;
  bool has_taken = false;
  for (const ArchivedRow& row : rows) {
    const auto taken = wanted->find(row.fingerprint);
    if (taken == wanted->end()) {
      rest.Add(row, archive.stamp_ms);
      continue;
    }
    has_taken = true;
    ASSIGN_OR_RETURN(taken->second.rows.emplace_back(),
                     ExpandArchivedRow(row, taken->second.producer));
  }
  if (!has_taken) return std::nullopt;
  return std::move(rest).Finish();
}

}  // namespace

bool Producers::Sweep::Forgets(const ArchiveSummary& archive) const {
  if (archive.kind == ArchiveKind::kReleased)
    return archive.stamp_ms < forgets_released_before_ms;
  return archive.stamp_ms < (archive.kind == ArchiveKind::kTransient
                                 ? forgets_transient_before_ms
                                 : forgets_idle_before_ms);
}

absl::StatusOr<Producers::Changes> Producers::Revive(
    ShardKey key, std::span<const absl::string_view> producers,
    const EntryPlace& place, ReadRow read) const {
  Changes changes;
  const Shard* const shard = FindShard(key);
  if (shard == nullptr || shard->archives.empty()) return changes;
  TakenProducers wanted;
  for (const absl::string_view producer : producers)
    wanted.emplace(ProducerFingerprint(producer), TakenRows{producer});
  for (const auto& [id, summary] : shard->archives) {
    bool may_have = false;
    for (const auto& one : wanted) may_have |= summary.MayHave(one.first);
    if (!may_have) continue;
    ASSIGN_OR_RETURN(const ProducerRow archive, read(key, id));
    ASSIGN_OR_RETURN(auto rest, TakeFromArchive(archive, &wanted));
    if (!rest.has_value()) continue;
    changes.removed.push_back({key, id});
    PlaceRows(*std::move(rest), key, place.index, &changes);
  }
  for (auto& [fingerprint, taken] : wanted) {
    if (taken.rows.empty()) continue;
    // The newest row has all that concerns the whole producer, and its time.
    ProducerRow newest = RowWithoutRecords(taken.producer, place.stamp_ms);
    for (const ProducerRow& row : taken.rows) {
      newest.epoch = std::max(newest.epoch, row.epoch);
      newest.oldest_number = std::max(newest.oldest_number, row.oldest_number);
      newest.is_released |= row.is_released;
    }
    newest.is_transient =
        std::ranges::all_of(taken.rows, &ProducerRow::is_transient);
    taken.rows.push_back(std::move(newest));
    PlaceRows(std::move(taken.rows), key, place.index, &changes);
  }
  return changes;
}

absl::StatusOr<Producers::Changes> Producers::Release(
    ShardKey key, absl::string_view producer, uint64_t epoch,
    const EntryPlace& place, ReadRow read) const {
  Changes changes;
  ProducerRow row = RowWithoutRecords(producer, place.stamp_ms);
  if (const Producer* const known = FindProducer(FindShard(key), producer)) {
    row.epoch = known->epoch;
    row.is_released = known->is_released;
  } else {
    ASSIGN_OR_RETURN(changes, Revive(key, {&producer, 1}, place, read));
    // It has no record here, so a late attempt would write the first copy.
    if (changes.rows.empty()) return changes;
    row = changes.rows.back().row;
  }
  if (row.is_released || epoch < row.epoch) return Changes();
  row.is_released = true;
  row.oldest_number = UINT64_MAX;
  PlaceRows({std::move(row)}, key, place.index, &changes);
  return changes;
}

absl::StatusOr<Producers::Changes> Producers::ImportArchives(
    ShardKey key, std::vector<ProducerRow> archives, LogIndex index) const {
  absl::flat_hash_set<uint64_t> digests;
  if (const Shard* const shard = FindShard(key)) {
    for (const auto& [id, summary] : shard->archives)
      digests.insert(summary.digest);
  }
  Changes changes;
  for (ProducerRow& archive : archives) {
    ASSIGN_OR_RETURN(const ArchiveSummary summary, ArchiveSummary::Of(archive));
    if (digests.insert(summary.digest).second)
      PlaceRows({std::move(archive)}, key, index, &changes);
  }
  return changes;
}

std::vector<ProducerRow> Producers::RowsOf(const std::string& name,
                                           const Producer& producer) {
  std::map<ProducerRowId, std::vector<NumberedRecord>> records;
  for (const WrittenNumbers::Place& place : producer.numbers.all())
    records[place.row].push_back({place.number, place.position});
  std::vector<ProducerRow> rows;
  rows.reserve(producer.rows.size());
  for (const auto& [id, row] : producer.rows) {
    rows.push_back({.producer = name,
                    .epoch = row.epoch,
                    .oldest_number = producer.oldest_number,
                    .stamp_ms = row.stamp_ms,
                    .shard = row.shard,
                    .shard_created_s = row.shard_created_s,
                    .index = row.index,
                    .records = std::move(records[id]),
                    .is_of_one_epoch = row.is_of_one_epoch,
                    .is_released = producer.is_released,
                    .is_transient = producer.is_transient});
  }
  return rows;
}

absl::StatusOr<Producers::Changes> Producers::DecideSweep(const Sweep& sweep,
                                                          LogIndex index,
                                                          ReadRow read) const {
  Changes changes;
  const Shard* const shard = FindShard(sweep.shard);
  if (shard == nullptr) return changes;
  std::vector<ProducerRow> rows;
  for (const auto& [id, name] : shard->by_newest_row) {
    const Producer& producer = shard->producers.at(name);
    if (!producer.is_released && id.index > sweep.archives_through) continue;
    changes.removed.push_back({sweep.shard, id});
    std::ranges::move(RowsOf(name, producer), std::back_inserter(rows));
  }
  // One small archive of each kind is filled up, so that few of them are small.
  std::set<ArchiveKind> unfilled;
  for (const ProducerRow& row : rows) unfilled.insert(ArchiveKindOf(row));
  ArchiveWriter writer;
  for (auto at = shard->archives.rbegin(); at != shard->archives.rend(); ++at) {
    const auto& [id, summary] = *at;
    if (sweep.Forgets(summary)) {
      changes.removed.push_back({sweep.shard, id});
    } else if (summary.bytes < kProducerArchiveBytes / 2 &&
               unfilled.erase(summary.kind) > 0) {
      ASSIGN_OR_RETURN(const ProducerRow archive, read(sweep.shard, id));
      ASSIGN_OR_RETURN(const std::vector<ArchivedRow> kept,
                       ReadArchive(archive));
      for (const ArchivedRow& row : kept) writer.Add(row, archive.stamp_ms);
      changes.removed.push_back({sweep.shard, id});
    }
  }
  writer.AddProducers(rows);
  PlaceRows(std::move(writer).Finish(), sweep.shard, index, &changes);
  return changes;
}

Producers::Memory Producers::memory() const {
  Memory memory;
  for (const auto& [key, shard] : shards_) {
    memory.active_bytes += (shard.producers.size() * kActiveProducerBytes) +
                           (shard.numbers * kActiveNumberBytes);
    memory.summary_bytes += shard.summary_bytes;
  }
  return memory;
}

size_t Producers::PlanArchiving(const Shard& shard, const SweepRules& rules,
                                Sweep* sweep) {
  const bool is_crowded = shard.producers.size() > kShardProducersMax ||
                          shard.numbers > kShardNumbersMax;
  const double kept = std::min(rules.active_share, is_crowded ? 0.5 : 1.0);
  const auto share_of = [kept](size_t count) {
    return static_cast<size_t>(kept * static_cast<double>(count));
  };
  size_t producers = shard.producers.size();
  size_t numbers = shard.numbers;
  size_t count = 0;
  const int64_t idle_before_ms =
      rules.now.HorizonMs(absl::Milliseconds(kProducerIdleMinMs));
  for (const auto& [id, name] : shard.by_newest_row) {
    const Producer& producer = shard.producers.at(name);
    const bool is_due = producer.rows.at(id).stamp_ms < idle_before_ms ||
                        producers > share_of(shard.producers.size()) ||
                        numbers > share_of(shard.numbers);
    if (!is_due || count == kSweptProducersMax) break;
    sweep->archives_through = id.index;
    --producers;
    numbers -= producer.numbers.size();
    ++count;
  }
  const bool sweeps = count > 0 || shard.released >= kReleasedPerSweepMin;
  return sweeps ? count + shard.released : 0;
}

int64_t Producers::ForgettingHorizonMs(const Shard& shard, ArchiveKind kind,
                                       int64_t horizon_ms,
                                       const SweepRules& rules) {
  if (shard.archive_bytes <= kShardArchiveBytes && rules.summary_share >= 1)
    return horizon_ms;
  std::vector<const ArchiveSummary*> idle;
  size_t bytes = 0;
  size_t producers = 0;
  for (const auto& [id, summary] : shard.archives) {
    if (summary.kind != kind) continue;
    idle.push_back(&summary);
    bytes += summary.bytes;
    producers += summary.short_fingerprints.size();
  }
  // A crowded stream must not make a quiet one forget anything.
  const size_t producers_max =
      std::max(kShardProducersMax + kProducersPerArchiveMax,
               static_cast<size_t>(rules.summary_share *
                                   static_cast<double>(producers)));
  const int64_t recent_ms =
      rules.now.HorizonMs(absl::Milliseconds(kProducerIdleMinMs));
  std::ranges::sort(idle, {}, &ArchiveSummary::stamp_ms);
  for (const ArchiveSummary* oldest : idle) {
    if ((bytes <= kShardArchiveBytes && producers <= producers_max) ||
        oldest->stamp_ms >= recent_ms)
      break;
    horizon_ms = std::max(horizon_ms, oldest->stamp_ms + 1);
    bytes -= oldest->bytes;
    producers -= oldest->short_fingerprints.size();
  }
  return horizon_ms;
}

bool Producers::PlanForgetting(const Shard& shard, const SweepRules& rules,
                               Sweep* sweep) {
  sweep->forgets_released_before_ms =
      rules.now.HorizonMs(absl::Milliseconds(kProducerIdleMinMs));
  const int64_t expired_ms =
      rules.now.HorizonMs(absl::Milliseconds(kProducerIdleMaxMs));
  int64_t unneeded_ms = expired_ms;
  if (rules.kept_since_ms != nullptr && !shard.archives.empty())
    unneeded_ms =
        std::min(expired_ms, rules.kept_since_ms(sweep->shard.stream));
  sweep->forgets_idle_before_ms =
      ForgettingHorizonMs(shard, ArchiveKind::kResumable, unneeded_ms, rules);
  sweep->forgets_transient_before_ms =
      ForgettingHorizonMs(shard, ArchiveKind::kTransient, expired_ms, rules);
  return std::ranges::any_of(shard.archives, [sweep](const auto& archive) {
    return sweep->Forgets(archive.second);
  });
}

std::vector<Producers::Sweep> Producers::PlanSweeps(
    const SweepRules& rules,
    absl::FunctionRef<bool(ShardKey)> is_in_handover) const {
  std::vector<std::pair<Sweep, size_t>> due;  // With the number of producers.
  for (const auto& [key, shard] : shards_) {
    if (is_in_handover(key)) continue;
    Sweep sweep = {.shard = key};
    const size_t count = PlanArchiving(shard, rules, &sweep);
    if (PlanForgetting(shard, rules, &sweep) || count > 0)
      due.emplace_back(sweep, count);
  }
  // The order of a hash table differs between runs of the simulator.
  std::ranges::sort(due, [](const auto& a, const auto& b) {
    return std::tie(b.second, a.first.shard) <
           std::tie(a.second, b.first.shard);
  });
  std::vector<Sweep> sweeps;
  size_t work = 0;
  for (const auto& [sweep, count] : due) {
    if (work >= kSweptProducersMax) break;
    sweeps.push_back(sweep);
    work += count + 1;
  }
  return sweeps;
}

}  // namespace trireme
