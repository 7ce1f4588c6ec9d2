#include "storage/state/digest_reader.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "storage/base/crc32c.h"
#include "storage/base/fixed_ints.h"
#include "storage/base/status_macros.h"
#include "storage/catalog/account_settings.h"
#include "storage/catalog/catalog_tables.h"
#include "storage/consumer_groups/consumer_group_rows.h"
#include "storage/shards/claims.h"
#include "storage/shards/producer_row.h"
#include "storage/shards/retention.h"
#include "storage/tables/table_rows.h"
#include "trireme/internal/log_rows.pb.h"

namespace trireme {
namespace {

constexpr uint64_t kStepBytes = 1 << 20;
// An iterator holds on to memory that was flushed since it was opened.
constexpr uint64_t kIteratorBytes = 64 << 20;

absl::Status Malformed(absl::string_view what) {
  return absl::DataLossError(absl::StrCat("malformed ", what));
}

absl::Status AheadInTier(GroupId group) {
  return absl::FailedPreconditionError(
      absl::StrCat("group ", group.value(),
                   " already knows of later objects in the tier, from an "
                   "interrupted snapshot transfer"));
}

}  // namespace

DigestReader::DigestReader(GroupId group, DigestRange range, Parts parts)
    : group_(group), range_(std::move(range)), parts_(std::move(parts)) {
  scans_.push_back(
      {parts_.store->tables(), GroupKey(group_), &DigestReader::AddPosition});
  if (group_ == kMetaGroup) {
    PlanCatalog();
  } else {
    PlanShards();
  }
}

DigestReader::~DigestReader() = default;

void DigestReader::PlanCatalog() {
  const Store::FamilyRef& tables = parts_.store->tables();
  for (const auto& [kind, add] :
       {std::pair(KeyKind::kStream, &DigestReader::AddStream),
        std::pair(KeyKind::kNextStreamId, &DigestReader::AddNextStreamId),
        std::pair(KeyKind::kAccount, &DigestReader::AddAccount),
        std::pair(KeyKind::kConsumerGroup, &DigestReader::AddConsumerGroup),
        std::pair(KeyKind::kItemTable, &DigestReader::AddItemTable),
        std::pair(KeyKind::kItem, &DigestReader::AddItem)}) {
    scans_.push_back({tables, Key(kind), add});
  }
}

// The rows of shards come before their blocks.
void DigestReader::PlanShards() {
  const Store::FamilyRef& tables = parts_.store->tables();
  scans_.push_back({tables, Key(KeyKind::kShardState).Then(group_.value()),
                    &DigestReader::AddShard});
  scans_.push_back({tables, ClaimsKey(group_), &DigestReader::AddClaims});
  scans_.push_back(
      {tables, GroupProducersKey(group_), &DigestReader::AddProducer});
  scans_.push_back({tables, Key(KeyKind::kTierObject).Then(group_.value()),
                    &DigestReader::AddTierObject});
  scans_.push_back({tables, Key(KeyKind::kTierRange).Then(group_.value()),
                    &DigestReader::AddTierRange});
  for (const Store::FamilyRef& partition : parts_.partitions) {
    scans_.push_back(
        {partition, GroupBlocksKey(group_), &DigestReader::AddBlock});
  }
}

absl::StatusOr<DigestStep> DigestReader::Next() {
  DigestStep step;
  while (scan_ < scans_.size() && step.bytes < kStepBytes) {
    RETURN_IF_ERROR(parts_.store->NoteRead(Read(&step.bytes)));
  }
  if (scan_ < scans_.size()) return step;
  // The tier may take hours, in which the disk must be able to free space.
  scans_.clear();
  parts_ = {.store = parts_.store, .tier = parts_.tier};
  for (size_t runs = 0;; ++runs) {
    RETURN_IF_ERROR(ListTieredRuns());
    if (runs_.empty()) break;
    // The downloads continue while the other nodes take their steps.
    const size_t ahead = std::min(runs_.size(), TierCache::kReadAheadFramesMax);
    for (size_t i = 0; i < ahead; ++i) parts_.tier->ReadAhead(runs_[i]);
    if (step.bytes >= kStepBytes || runs == TierCache::kReadAheadFramesMax)
      return step;
    for (const PlacedFrame& frame : runs_.front()) {
      RETURN_IF_ERROR(parts_.tier->Verify(frame));
      step.bytes += frame.frame.expanded_bytes;
    }
    runs_.pop_front();
  }
  AddConsumerGroups();
  step.digest = std::move(digest_);
  return step;
}

// One object after another, because each log would need a request per object.
absl::Status DigestReader::ListTieredRuns() {
  while (!objects_.empty() && runs_.size() < TierCache::kReadAheadFramesMax) {
    ASSIGN_OR_RETURN(const std::optional<TierObject> object,
                     parts_.tier->index().Find(objects_.front()));
    objects_.pop_front();
    if (!object.has_value()) continue;  // It has expired since the snapshot.
    uint64_t run_bytes = kTierFrameBytes;
    for (const TierRange& range : object->ranges) {
      const auto horizon_ms = HorizonOf(object->PlaceOf(range).log);
      for (const TierFrame& frame : range.frames) {
        if (!horizon_ms.has_value() || frame.last_ms < *horizon_ms) continue;
        if (run_bytes >= kTierFrameBytes) {
          runs_.emplace_back();
          run_bytes = 0;
        }
        runs_.back().push_back({object->name(), range.log, frame});
        run_bytes += frame.expanded_bytes;
      }
    }
  }
  return absl::OkStatus();
}

void DigestReader::Open(const Scan& scan) {
  rows_ = parts_.store->NewScan(scan.family, scan.prefix.PrefixEnd(),
                                parts_.snapshot.get());
  rows_->Seek(resume_.empty() ? scan.prefix.view()
                              : absl::string_view(resume_));
  bytes_since_opened_ = 0;
  const auto partition = ParsePartitionName(scan.family->name());
  kept_in_ = partition ? KeptIn(partition->retention) : std::nullopt;
}

absl::Status DigestReader::Read(uint64_t* bytes) {
  const Scan& scan = scans_[scan_];
  if (rows_ == nullptr) Open(scan);
  while (rows_->Valid() && *bytes < kStepBytes) {
    const size_t row_bytes = rows_->key().size() + rows_->value().size();
    RETURN_IF_ERROR((this->*scan.add)(rows_->key(), rows_->value()));
    *bytes += row_bytes;
    bytes_since_opened_ += row_bytes;
    if (skip_to_.empty()) {
      rows_->Next();
    } else {
      rows_->Seek(std::exchange(skip_to_, {}));
    }
  }
  RETURN_IF_ERROR(rows_->status());
  if (!rows_->Valid()) {
    ++scan_;
    resume_.clear();
    rows_.reset();
  } else if (bytes_since_opened_ >= kIteratorBytes) {
    resume_ = std::string(rows_->key());
    rows_.reset();
  }
  return absl::OkStatus();
}

// --- a data group ---

absl::Status DigestReader::AddPosition(absl::string_view key,
                                       absl::string_view row) {
  v1::GroupRow stored;
  if (!stored.ParseFromArray(row.data(), static_cast<int>(row.size())))
    return Malformed("row of a group");
  // How the state came here is this node's own affair.
  v1::GroupRow position;
  position.set_applied_index(stored.applied_index());
  position.set_applied_term(stored.applied_term());
  position.set_stamp_ms(stored.stamp_ms());
  Part(DigestKind::kPosition).AddRow(key, position.SerializeAsString());
  return absl::OkStatus();
}

absl::Status DigestReader::AddShard(absl::string_view key,
                                    absl::string_view row) {
  const std::optional<ShardStateId> id = DecodeShardStateKey(key);
  if (!id) return Malformed("key of a shard");
  ASSIGN_OR_RETURN(ShardRecord record, DecodeShardRecord(row));
  if (!record.imported && record.next > MakeCounter(range_.index + 1, 0)) {
    return absl::FailedPreconditionError(absl::StrCat(
        "group ", group_.value(), " is at entry ", range_.index,
        " but already has records of entry ", CounterIndex(record.next - 1),
        ", from an interrupted snapshot transfer"));
  }
  if (record.local_from > record.tiered_until) return AheadInTier(group_);
  shards_[id->shard] = record;
  // Where this node has its blocks is its own affair, and those of a dropped
  // shard are nobody's.
  record.newest_in = ShardRecord().newest_in;
  record.elsewhere.clear();
  if (record.dropped) record = {.dropped = true};
  Part(DigestKind::kShard, id->shard).AddRow(key, EncodeShardRecord(record));
  return absl::OkStatus();
}

absl::Status DigestReader::AddClaims(absl::string_view key,
                                     absl::string_view row) {
  ASSIGN_OR_RETURN(const Claims claims, DecodeClaims(row));
  // After a catch-up there is a row even when there are no claims.
  if (claims.empty()) return absl::OkStatus();
  Part(DigestKind::kClaims).AddRow(key, EncodeClaims(claims));
  return absl::OkStatus();
}

absl::Status DigestReader::AddProducer(absl::string_view key,
                                       absl::string_view row) {
  const std::optional<ProducerRowPlace> place = DecodeProducerKey(key);
  if (!place) return Malformed("key of a producer");
  ASSIGN_OR_RETURN(const ProducerRow producer, DecodeProducerRow(row));
  Part(DigestKind::kProducers, place->shard)
      .AddRow(key, EncodeProducerRow(producer));
  return absl::OkStatus();
}

absl::Status DigestReader::AddBlock(absl::string_view key,
                                    absl::string_view row) {
  const std::optional<BlockId> id = DecodeBlockKey(key);
  if (!id) return Malformed("key of a block");
  const ShardKey shard = id->shard;
  const std::optional<int64_t> horizon_ms = HorizonOf(shard);
  if (!horizon_ms.has_value()) {
    skip_to_ = ShardBlocksKey(group_, shard).PrefixEnd();
    return absl::OkStatus();
  }
  const ShardRecord& record = shards_.at(shard);
  if (id->first < record.tiered_until) {
    skip_to_ =
        std::string(BlockKey({group_, shard, record.tiered_until}).view());
    return absl::OkStatus();
  }
  std::string expanded;
  ASSIGN_OR_RETURN(const BlockView block, ReadStoredBlock(key, row, &expanded));
  if (block.arrival_ms < *horizon_ms) return absl::OkStatus();
  if (IsCopied(record, id->first)) return absl::OkStatus();
  Part(DigestKind::kRecords, shard).AddBlock(key, block);
  return absl::OkStatus();
}

std::optional<int64_t> DigestReader::HorizonOf(const ShardKey& shard) const {
  const auto record = shards_.find(shard);
  const auto horizon_ms = range_.horizons_ms.find(shard.stream);
  if (horizon_ms == range_.horizons_ms.end() || record == shards_.end() ||
      record->second.dropped)
    return std::nullopt;
  return horizon_ms->second;
}

// Replicas remove the rows of expired objects at different times, so each range
// counts by itself.
absl::Status DigestReader::AddTierObject(absl::string_view key,
                                         absl::string_view row) {
  ASSIGN_OR_RETURN(const TierObject object, TierObject::Decode(group_, row));
  if (object.index > range_.index) return AheadInTier(group_);
  objects_.push_back(object.id);
  std::string checksum;
  AppendLittle(Crc32c(row), &checksum);
  for (const TierRange& range : object.ranges) {
    const ShardKey log = object.PlaceOf(range).log;
    const std::optional<int64_t> horizon_ms = HorizonOf(log);
    if (!horizon_ms.has_value() || range.last_ms() < *horizon_ms) continue;
    PartDigest& part = Part(DigestKind::kTier, log);
    part.AddRow(key, checksum);
    for (const TierFrame& frame : range.frames) {
      if (frame.last_ms < *horizon_ms) continue;
      part.records += frame.record_count;
      part.bytes += frame.expanded_bytes;
    }
  }
  return absl::OkStatus();
}

absl::Status DigestReader::AddTierRange(absl::string_view key,
                                        absl::string_view row) {
  const std::optional<TierRangeId> id = DecodeTierRangeKey(key);
  if (!id) return Malformed("key of a range in the tier");
  ASSIGN_OR_RETURN(const TierRangeRow range, TierRangeRow::Decode(row));
  const std::optional<int64_t> horizon_ms = HorizonOf(id->place.log);
  if (horizon_ms.has_value() && range.last_ms >= *horizon_ms)
    Part(DigestKind::kTier, id->place.log).AddRow(key, row);
  return absl::OkStatus();
}

bool DigestReader::IsCopied(const ShardRecord& shard, Counter first) const {
  return kept_in_.has_value() && first < shard.PlaceIn(*kept_in_).until;
}

// --- the meta group ---

absl::Status DigestReader::AddStream(absl::string_view key,
                                     absl::string_view row) {
  ASSIGN_OR_RETURN(const std::shared_ptr<const Stream> stream,
                   DecodeStream(row));
  Part(DigestKind::kStream, {stream->id, ShardIndex()})
      .AddRow(key, EncodeStream(*stream));
  return absl::OkStatus();
}

absl::Status DigestReader::AddNextStreamId(absl::string_view key,
                                           absl::string_view row) {
  if (row.size() != sizeof(uint32_t))
    return Malformed("row of the next stream ID");
  // After a catch-up there is a row even when there was never a stream.
  if (LoadLittle<uint32_t>(row.data()) <= 1) return absl::OkStatus();
  Part(DigestKind::kNextStreamId).AddRow(key, row);
  return absl::OkStatus();
}

absl::Status DigestReader::AddAccount(absl::string_view key,
                                      absl::string_view row) {
  ASSIGN_OR_RETURN(const AccountSettings account, DecodeAccount(row));
  // After a catch-up there is a row even when nothing was ever set.
  if (account == AccountSettings()) return absl::OkStatus();
  Part(DigestKind::kAccount).AddRow(key, EncodeAccount(account));
  return absl::OkStatus();
}

// A worker's or a lease's row means something beside that of its group only.
absl::Status DigestReader::AddConsumerGroup(absl::string_view key,
                                            absl::string_view row) {
  return AddConsumerGroupRow(key, row, &groups_);
}

void DigestReader::AddConsumerGroups() {
  for (const ConsumerGroupRowChange& row : RowsOf(groups_)) {
    const auto id = DecodeConsumerGroupRowKey(row.key);
    Part(DigestKind::kConsumerGroups, {id->stream, ShardIndex()})
        .AddRow(row.key, *row.row);
  }
  groups_.clear();
}

absl::Status DigestReader::AddItemTable(absl::string_view key,
                                        absl::string_view row) {
  ItemTables table;
  RETURN_IF_ERROR(AddTableRow(key, row, &table));
  for (const TableChange& change : Difference(ItemTables(), table)) {
    ForRowsOf(ItemTables(), change,
              [&](absl::string_view, const std::optional<std::string>& head) {
                Part(DigestKind::kItemTables).AddRow(key, *head);
              });
  }
  return absl::OkStatus();
}

absl::Status DigestReader::AddItem(absl::string_view key,
                                   absl::string_view row) {
  Part(DigestKind::kItemTables).AddRow(key, row);
  return absl::OkStatus();
}

}  // namespace trireme
