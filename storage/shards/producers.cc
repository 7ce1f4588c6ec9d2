#include "storage/shards/producers.h"

#include <algorithm>
#include <functional>
#include <iterator>
#include <utility>

#include "absl/container/inlined_vector.h"
#include "absl/strings/str_cat.h"
#include "proto/common/check.h"
#include "storage/base/clock.h"
#include "storage/base/errors.h"
#include "storage/base/record.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

absl::Status Fenced(const ProducerStamp& stamp, uint64_t epoch) {
  return MakeError(
      ErrorReason::kProducerFenced,
      absl::StrCat("epoch ", stamp.epoch, " of producer '", stamp.producer,
                   "' is fenced by the newer epoch ", epoch,
                   "; stop this instance of the producer"));
}

absl::Status Stale(const ProducerStamp& stamp, uint64_t number,
                   uint64_t oldest_number) {
  return MakeError(
      ErrorReason::kStaleProducerNumber,
      absl::StrCat("record number ", number, " of producer '", stamp.producer,
                   "' is below the oldest_number that it has already sent (",
                   oldest_number,
                   "); this attempt wrote nothing, and must not be retried"));
}

absl::Status Released(const ProducerStamp& stamp) {
  return MakeError(
      ErrorReason::kStaleProducerNumber,
      absl::StrCat("producer '", stamp.producer,
                   "' has been released; this attempt wrote nothing, so use a "
                   "new producer ID for new records"));
}

absl::Status OutOfOrder(const ProducerStamp& stamp, uint64_t predecessor) {
  return MakeError(
      ErrorReason::kOutOfOrderProducerNumber,
      predecessor == Predecessor::kNever
          ? absl::StrCat("the shard that producer '", stamp.producer,
                         "' has named is closed; nothing was written, so send "
                         "the unacknowledged records again, in order")
          : absl::StrCat("record number ", predecessor, " of producer '",
                         stamp.producer,
                         "' must be stored first; nothing was written, so send "
                         "the unacknowledged records again, in order"));
}

// The records of `batch` that were written.
std::string KeepWritten(const ShardBatch& batch,
                        const std::vector<RecordFate>& fates) {
  std::string expanded;
  const absl::StatusOr<absl::string_view> records = batch.Records(&expanded);
  CHECK(records.ok(), records.status().ToString());
  std::string kept;
  kept.reserve(records->size());
  RecordBatchReader reader(*records);
  RecordBatchWriter writer(&kept);
  RecordView record;
  for (const RecordFate& fate : fates) {
    CHECK(reader.Next(&record), "a batch holds fewer records than it says");
    if (fate.status.ok() && !fate.duplicate) writer.Append(record);
  }
  return kept;
}

}  // namespace

SequenceNumber Producers::Row::NumberAt(uint32_t position) const {
  return {shard_created_s, shard, MakeCounter(index, position),
          UnixSecondOf(stamp_ms)};
}

// Goes through one batch from front to back.
class Producers::BatchDecider {
 public:
  // `revived` has the producers that `changes` take from the archives.
  BatchDecider(const Shard* shard, const Shard* revived,
               const ShardBatch& batch, const EntryPlace& place)
      : shard_(shard), revived_(revived), batch_(batch), place_(place) {}

  Decision Decide(Changes changes) && {
    for (const StampedRecords& stamped : batch_.stamped) {
      WriteUpTo(stamped.first);
      Add(*stamped.stamp);
    }
    WriteUpTo(batch_.record_count);
    Decision decision;
    for (NewRow& made : rows_) {
      // Whoever is new and was refused all is not known afterwards either.
      const bool stays_unknown =
          made.known == nullptr && made.row.records.empty();
      if (!made.is_news || stays_unknown) continue;
      made.row.is_of_one_epoch = made.archives_idle && !made.has_two_epochs;
      const auto ordinal = static_cast<uint32_t>(changes.rows.size());
      changes.rows.push_back({batch_.shard,
                              {place_.index, ordinal},
                              std::move(made.row),
                              /*evicts_idle=*/!made.archives_idle});
    }
    decision.changes = std::move(changes);
    decision.is_full = is_full_;
    decision.batch.written = {batch_.shard,
                              batch_.record_count,
                              batch_.batch,
                              {},
                              batch_.expanded_bytes};
    if (written_ == batch_.record_count) return decision;
    decision.batch.rebuilt =
        MakePayload(written_ == 0 ? "" : KeepWritten(batch_, fates_));
    decision.batch.written = {batch_.shard, written_, *decision.batch.rebuilt};
    decision.batch.fates = std::move(fates_);
    return decision;
  }

 private:
  // What this batch brings of one producer.
  struct NewRow {
    const Producer* known = nullptr;  // Null: of a producer that is new.
    ProducerRow row;
    // Where the row's numbers stand, once they come out of order.
    absl::flat_hash_map<uint64_t, uint32_t> positions = {};
    uint64_t highest = 0;  // Of the row's numbers.
    bool is_news = false;  // It says what is not known yet.
    bool archives_idle = false;   // As any of its stamps says.
    bool has_two_epochs = false;  // An older epoch wrote some of its records.
  };

  SequenceNumber NumberAt(uint32_t position) const {
    return Row{place_.stamp_ms, batch_.shard.shard, place_.shard_created_s,
               place_.index}
        .NumberAt(position);
  }

  // Records that were looked at.
  size_t seen() const { return all_written_ ? written_ : fates_.size(); }

  void Write() {
    if (!all_written_)
      fates_.push_back({absl::OkStatus(), NumberAt(written_), false});
    ++written_;
  }
  void WriteUpTo(uint32_t record) {
    if (all_written_) written_ = record;
    while (seen() < record) Write();
  }
  // The next record is not written. Mostly there is none, and then nobody needs
  // to be told of each.
  void Skip(const RecordFate& fate) {
    if (std::exchange(all_written_, false)) {
      fates_.reserve(batch_.record_count);
      for (uint32_t i = 0; i < written_; ++i)
        fates_.push_back({absl::OkStatus(), NumberAt(i), false});
    }
    fates_.push_back(fate);
  }

  void Add(const ProducerStamp& stamp) {
    NewRow& made = RowOf(stamp);
    made.archives_idle |= stamp.archives_idle;
    const bool is_released = made.known != nullptr && made.known->is_released;
    if (is_released || stamp.epoch < made.row.epoch) {
      const absl::Status rejected =
          is_released ? Released(stamp) : Fenced(stamp, made.row.epoch);
      for (size_t i = 0; i < stamp.numbers.size(); ++i)
        Skip({rejected, {}, false});
      return;
    }
    ProducerRow& row = made.row;
    made.has_two_epochs |= stamp.epoch > row.epoch && !row.records.empty();
    made.is_news |=
        stamp.epoch > row.epoch || stamp.oldest_number > row.oldest_number;
    row.epoch = stamp.epoch;
    row.is_transient = stamp.is_transient;
    row.oldest_number = std::max(row.oldest_number, stamp.oldest_number);
    if (row.records.empty()) row.records.reserve(stamp.numbers.size());
    const bool are_new = AreAllNew(stamp.numbers, made) && !IsFull(made);
    absl::Status order;
    auto predecessor = stamp.predecessors.begin();
    for (uint32_t i = 0; i < stamp.numbers.size(); ++i) {
      for (; predecessor != stamp.predecessors.end() &&
             predecessor->position <= i && order.ok();
           ++predecessor) {
        const uint64_t number = predecessor->number;
        if (number >= row.oldest_number && !FindWritten(made, number))
          order = OutOfOrder(stamp, number);
      }
      if (are_new && order.ok()) {
        WriteNumber(stamp.numbers[i], made);
      } else {
        AddNumber(stamp, stamp.numbers[i], order, made);
      }
    }
  }

  // As nearly always, each is above all before it: none has to be looked for.
  static bool AreAllNew(const std::vector<uint64_t>& numbers,
                        const NewRow& made) {
    const uint64_t known =
        made.known == nullptr ? 0 : made.known->numbers.highest();
    return !numbers.empty() && numbers.front() >= made.row.oldest_number &&
           numbers.front() > std::max(known, made.highest) &&
           std::adjacent_find(numbers.begin(), numbers.end(),
                              std::greater_equal()) == numbers.end();
  }

  void AddNumber(const ProducerStamp& stamp, uint64_t number,
                 const absl::Status& order, NewRow& made) {
    if (number < made.row.oldest_number) {
      Skip({Stale(stamp, number, made.row.oldest_number), {}, false});
      return;
    }
    if (const auto before = FindWritten(made, number)) {
      Skip(*before);
      return;
    }
    if (!order.ok()) {
      Skip({order, {}, false});
      return;
    }
    if (IsFull(made)) {
      is_full_ = true;
      Skip({Full(made), {}, false});
      return;
    }
    WriteNumber(number, made);
  }

  void WriteNumber(uint64_t number, NewRow& made) {
    made.is_news = true;
    made.highest = std::max(made.highest, number);
    made.row.records.push_back({number, written_});
    Write();
  }

  // The fate of a duplicate.
  std::optional<RecordFate> FindWritten(NewRow& made, uint64_t number) const {
    if (made.known != nullptr) {
      if (const auto* const place = made.known->numbers.Find(number)) {
        const Row& row = made.known->rows.at(place->row);
        return RecordFate{absl::OkStatus(), row.NumberAt(place->position), true,
                          row.is_of_one_epoch && row.epoch == made.row.epoch};
      }
    }
    if (number > made.highest) return std::nullopt;
    for (size_t i = made.positions.size(); i < made.row.records.size(); ++i) {
      const NumberedRecord& record = made.row.records[i];
      made.positions.emplace(record.number, record.position);
    }
    const auto here = made.positions.find(number);
    if (here == made.positions.end()) return std::nullopt;
    return RecordFate{absl::OkStatus(), NumberAt(here->second), true,
                      !made.has_two_epochs};
  }

  NewRow& RowOf(const ProducerStamp& stamp) {
    if (!rows_.empty()) {
      if (rows_.front().row.producer == stamp.producer) return rows_.front();
      const auto [at, is_first] =
          row_of_.try_emplace(stamp.producer, rows_.size());
      if (!is_first) return rows_[at->second];
    }
    NewRow& made = rows_.emplace_back();
    made.row.producer = stamp.producer;
    made.row.stamp_ms = place_.stamp_ms;
    made.row.shard = batch_.shard.shard;
    made.row.shard_created_s = place_.shard_created_s;
    made.row.index = place_.index;
    made.known = FindProducer(shard_, stamp.producer);
    if (made.known == nullptr)
      made.known = FindProducer(revived_, stamp.producer);
    if (made.known == nullptr) return made;
    made.row.epoch = made.known->epoch;
    made.row.oldest_number = made.known->oldest_number;
    return made;
  }

  // Whether one more number of the producer would be too much. What is known
  // already never is: else nobody could settle anything in a full shard.
  bool IsFull(const NewRow& made) const {
    if (shard_ == nullptr) return false;
    const bool is_new = made.known == nullptr;
    if (made.archives_idle)
      return is_new && shard_->archive_bytes >= kShardArchiveBytesMax;
    if (shard_->by_newest_row.empty()) return false;
    if (shard_->numbers < kShardNumbersMax &&
        (!is_new || shard_->producers.size() < kShardProducersMax))
      return false;
    const auto& [row, idlest] = *shard_->by_newest_row.begin();
    const int64_t idle_ms =
        place_.stamp_ms - shard_->producers.at(idlest).rows.at(row).stamp_ms;
    // Its place is taken when the row is added.
    return idle_ms <= kProducerIdleMinMs;
  }

  absl::Status Full(const NewRow& made) const {
    const std::string shard =
        absl::StrCat("shard ", batch_.shard.shard.value(), " of stream number ",
                     batch_.shard.stream.value());
    return MakeError(
        ErrorReason::kLimitExceeded,
        made.archives_idle
            ? absl::StrCat(shard, " tracks ", shard_->archive_bytes,
                           " bytes of recent producers (limit ",
                           kShardArchiveBytesMax,
                           "); reuse producers, or retry in a few minutes")
            : absl::StrCat(shard, " tracks ", shard_->producers.size(),
                           " active producers (limit ", kShardProducersMax,
                           ") and ", shard_->numbers,
                           " unsettled record numbers (limit ",
                           kShardNumbersMax,
                           "); upgrade all nodes to remove these limits"));
  }

  const Shard* const shard_;    // Null: it knows no producers.
  const Shard* const revived_;  // Null: there are none.
  const ShardBatch& batch_;
  const EntryPlace place_;
  bool is_full_ = false;
  bool all_written_ = true;
  std::vector<RecordFate>
      fates_;             // Of the records up to here, if not all were.
  uint32_t written_ = 0;  // Of the records up to here.
  // Most batches are of one producer, who needs no memory here.
  absl::InlinedVector<NewRow, 1> rows_;
  absl::flat_hash_map<absl::string_view, size_t> row_of_;  // Of the others.
};

void Producers::Changes::Append(Changes more) {
  removed.insert(removed.end(), more.removed.begin(), more.removed.end());
  std::ranges::move(more.rows, std::back_inserter(rows));
}

absl::StatusOr<Producers::Decision> Producers::Decide(const ShardBatch& batch,
                                                      const EntryPlace& place,
                                                      ReadRow read) const {
  const Shard* const shard = FindShard(batch.shard);
  std::vector<absl::string_view> inactive;
  if (shard != nullptr && !shard->archives.empty()) {
    for (const StampedRecords& stamped : batch.stamped) {
      if (!shard->producers.contains(stamped.stamp->producer))
        inactive.push_back(stamped.stamp->producer);
    }
  }
  if (inactive.empty())
    return BatchDecider(shard, nullptr, batch, place).Decide({});
  ASSIGN_OR_RETURN(Changes changes, Revive(batch.shard, inactive, place, read));
  Producers revived;
  for (const PlacedProducerRow& row : changes.rows) {
    if (!row.row.is_archive()) RETURN_IF_ERROR(revived.Restore(row));
  }
  return BatchDecider(shard, revived.FindShard(batch.shard), batch, place)
      .Decide(std::move(changes));
}

const Producers::Shard* Producers::FindShard(ShardKey shard) const {
  const auto found = shards_.find(shard);
  return found == shards_.end() ? nullptr : &found->second;
}

const Producers::Producer* Producers::FindProducer(const Shard* shard,
                                                   absl::string_view name) {
  if (shard == nullptr) return nullptr;
  const auto found = shard->producers.find(name);
  return found == shard->producers.end() ? nullptr : &found->second;
}

absl::Status Producers::Apply(Changes changes) {
  for (const RowPlace& place : changes.removed) Remove(place);
  for (PlacedProducerRow& placed : changes.rows) {
    const ShardKey shard = placed.shard;
    const int64_t now_ms = placed.row.stamp_ms;
    const bool evicts = placed.evicts_idle;
    RETURN_IF_ERROR(Restore(std::move(placed)));
    if (evicts) Evict(shard, shards_[shard], now_ms);
  }
  return absl::OkStatus();
}

absl::Status Producers::Restore(PlacedProducerRow placed) {
  ProducerRow& row = placed.row;
  if (row.is_archive()) {
    ASSIGN_OR_RETURN(ArchiveSummary summary, ArchiveSummary::Of(row));
    Shard& shard = shards_[placed.shard];
    shard.archive_bytes += summary.bytes;
    shard.summary_bytes += summary.memory_bytes();
    shard.archives.emplace(placed.id, std::move(summary));
    return absl::OkStatus();
  }
  Shard& shard = shards_[placed.shard];
  Producer& producer = shard.producers[row.producer];
  if (!producer.rows.empty())
    shard.by_newest_row.erase(producer.rows.rbegin()->first);
  producer.epoch = std::max(producer.epoch, row.epoch);
  producer.oldest_number = std::max(producer.oldest_number, row.oldest_number);
  producer.is_transient = row.is_transient;
  if (row.is_released && !std::exchange(producer.is_released, true))
    ++shard.released;
  const size_t added = producer.numbers.Add(placed.id, row.records);
  producer.rows[placed.id] = {
      row.stamp_ms, row.shard, row.shard_created_s, row.index,
      added,        row.epoch, row.is_of_one_epoch};
  shard.numbers += added;
  Trim(placed.shard, shard, producer);
  shard.by_newest_row.emplace(placed.id, std::move(row.producer));
  return absl::OkStatus();
}

void Producers::Trim(ShardKey key, Shard& shard, Producer& producer) {
  const ProducerRowId newest = producer.rows.rbegin()->first;
  const auto bury_if_dead =
      [&](absl::btree_map<ProducerRowId, Row>::iterator row) {
        if (row->second.live > 0 || row->first == newest) return;
        dead_.push_back({key, row->first});
        producer.rows.erase(row);
      };
  // The one that was newest before stood for the producer without numbers too.
  if (producer.rows.size() > 1) bury_if_dead(std::prev(producer.rows.end(), 2));
  // Numbers of one row mostly stand side by side.
  const auto settled = producer.numbers.Below(producer.oldest_number);
  for (auto place = settled.begin(); place != settled.end();) {
    const ProducerRowId id = place->row;
    size_t count = 0;
    for (; place != settled.end() && place->row == id; ++place) ++count;
    const auto row = producer.rows.find(id);
    row->second.live -= count;
    shard.numbers -= count;
    bury_if_dead(row);
  }
  producer.numbers.ForgetLowest(settled.size());
}

void Producers::Evict(ShardKey key, Shard& shard, int64_t now_ms) {
  // The producer whose row has just been added stays, and so does `shard`.
  while (true) {
    const auto& [id, name] = *shard.by_newest_row.begin();
    const int64_t idle_ms =
        now_ms - shard.producers.at(name).rows.at(id).stamp_ms;
    const bool is_full = shard.producers.size() > kShardProducersMax ||
                         shard.numbers > kShardNumbersMax;
    if (idle_ms <= (is_full ? kProducerIdleMinMs : kProducerIdleMaxMs)) return;
    Remove({key, id});
  }
}

void Producers::Remove(const RowPlace& place) {
  Shard& shard = shards_.at(place.shard);
  if (const auto archive = shard.archives.find(place.id);
      archive != shard.archives.end()) {
    shard.archive_bytes -= archive->second.bytes;
    shard.summary_bytes -= archive->second.memory_bytes();
    shard.archives.erase(archive);
    dead_.push_back(place);
  } else {
    const auto newest = shard.by_newest_row.find(place.id);
    CHECK(newest != shard.by_newest_row.end(), "no producer has that row");
    const auto producer = shard.producers.find(newest->second);
    for (const auto& [id, row] : producer->second.rows)
      dead_.push_back({place.shard, id});
    shard.numbers -= producer->second.numbers.size();
    if (producer->second.is_released) --shard.released;
    shard.producers.erase(producer);
    shard.by_newest_row.erase(newest);
    // A hash table keeps its largest size otherwise.
    if (shard.producers.capacity() > 8 * (shard.producers.size() + 1))
      shard.producers.rehash(0);
  }
  if (shard.producers.empty() && shard.archives.empty())
    shards_.erase(place.shard);
}

void Producers::Drop(ShardKey key) {
  const auto found = shards_.find(key);
  if (found == shards_.end()) return;
  for (const auto& [name, producer] : found->second.producers) {
    for (const auto& [id, row] : producer.rows) dead_.push_back({key, id});
  }
  for (const auto& [id, summary] : found->second.archives)
    dead_.push_back({key, id});
  shards_.erase(found);
}

std::vector<Producers::RowPlace> Producers::TakeDead() {
  return std::exchange(dead_, {});
}

}  // namespace trireme
