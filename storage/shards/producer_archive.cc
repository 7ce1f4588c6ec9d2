#include "storage/shards/producer_archive.h"

#include <algorithm>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "proto/common/crypto/sha256.h"
#include "storage/base/clock.h"
#include "storage/base/fixed_ints.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

constexpr uint8_t kVarintContinues = 0x80;
constexpr unsigned kVarintBits = 7;

void AppendVarint(uint64_t value, std::string* out) {
  for (; value >= kVarintContinues; value >>= kVarintBits)
    out->push_back(static_cast<char>(value | kVarintContinues));
  out->push_back(static_cast<char>(value));
}

bool TakeVarint(ByteCursor* cursor, uint64_t* value) {
  *value = 0;
  uint8_t byte = 0;
  for (unsigned shift = 0; shift < 64 && cursor->TakeLittle(&byte);
       shift += kVarintBits) {
    *value |= (byte & (kVarintContinues - uint64_t{1})) << shift;
    if (byte < kVarintContinues) return true;
  }
  return false;
}

absl::Status MalformedArchive() {
  return absl::DataLossError("malformed archive of producers");
}

// A run is records with consecutive numbers and consecutive positions. Those
// below `oldest_number` are left out.
std::string EncodeRuns(std::span<const NumberedRecord> records,
                       uint64_t oldest_number) {
  std::string runs;
  NumberedRecord next = {oldest_number, 0};
  for (size_t i = 0; i < records.size();) {
    const NumberedRecord& first = records[i++];
    if (first.number < oldest_number) continue;
    uint32_t count = 1;
    for (; i < records.size() && records[i].number == first.number + count &&
           records[i].position == first.position + count;
         ++i)
      ++count;
    const bool has_position = first.position != next.position;
    // It wraps around if the numbers were written out of order.
    AppendVarint(first.number - next.number, &runs);
    AppendVarint((uint64_t{count - 1} << 1U) | (has_position ? 1U : 0U), &runs);
    if (has_position) AppendVarint(first.position, &runs);
    next = {first.number + count, first.position + count};
  }
  return runs;
}

void AppendArchivedRow(const ArchivedRow& row, std::string* out) {
  AppendLittle(row.fingerprint, out);
  if (row.is_released) return;
  AppendVarint(row.epoch, out);
  AppendVarint(row.oldest_number, out);
  AppendVarint(row.shard.value(), out);
  AppendVarint(row.shard_created_s, out);
  AppendVarint(row.stamp_s - row.shard_created_s, out);
  AppendVarint(row.index, out);
  AppendVarint((row.runs.size() << 1U) | (row.is_of_one_epoch ? 1U : 0U), out);
  out->append(row.runs.data(), row.runs.size());
}

bool TakeArchivedRow(ByteCursor* cursor, ArchivedRow* row) {
  if (!cursor->TakeLittle(&row->fingerprint)) return false;
  if (row->is_released) return true;
  uint64_t shard = 0;
  uint64_t age_s = 0;
  uint64_t size_and_flag = 0;
  const bool is_whole =
      TakeVarint(cursor, &row->epoch) &&
      TakeVarint(cursor, &row->oldest_number) && TakeVarint(cursor, &shard) &&
      TakeVarint(cursor, &row->shard_created_s) && TakeVarint(cursor, &age_s) &&
      TakeVarint(cursor, &row->index) && TakeVarint(cursor, &size_and_flag) &&
      cursor->TakeBytes(size_and_flag >> 1U, &row->runs);
  row->shard = ShardIndex(static_cast<uint32_t>(shard));
  row->stamp_s = row->shard_created_s + age_s;
  row->is_of_one_epoch = (size_and_flag & 1U) != 0;
  return is_whole && shard <= UINT32_MAX;
}

}  // namespace

uint64_t ProducerFingerprint(absl::string_view producer) {
  return LoadLittle<uint64_t>(AsBytes(Sha256(producer)).data());
}

absl::StatusOr<std::vector<ArchivedRow>> ReadArchive(
    const ProducerRow& archive) {
  std::vector<ArchivedRow> rows;
  for (ByteCursor cursor(archive.archive); !cursor.empty();) {
    ArchivedRow& row = rows.emplace_back();
    row.is_released = archive.is_released;
    row.is_transient = archive.is_transient;
    if (!TakeArchivedRow(&cursor, &row)) return MalformedArchive();
  }
  return rows;
}

absl::StatusOr<ProducerRow> ExpandArchivedRow(const ArchivedRow& archived,
                                              absl::string_view producer) {
  ProducerRow row;
  row.producer = std::string(producer);
  row.epoch = archived.epoch;
  row.oldest_number = archived.oldest_number;
  row.stamp_ms = static_cast<int64_t>(archived.stamp_s * 1000);
  row.shard = archived.shard;
  row.shard_created_s = archived.shard_created_s;
  row.index = archived.index;
  row.is_of_one_epoch = archived.is_of_one_epoch;
  row.is_released = archived.is_released;
  row.is_transient = archived.is_transient;
  uint64_t number = archived.oldest_number;
  uint64_t position = 0;
  for (ByteCursor cursor(archived.runs); !cursor.empty();) {
    uint64_t gap = 0;
    uint64_t count_and_flag = 0;
    if (!TakeVarint(&cursor, &gap) || !TakeVarint(&cursor, &count_and_flag) ||
        ((count_and_flag & 1U) != 0 && !TakeVarint(&cursor, &position)))
      return MalformedArchive();
    const uint64_t count = (count_and_flag >> 1U) + 1;
    if (position >= kEntryPositionsMax || count > kEntryPositionsMax - position)
      return MalformedArchive();
    number += gap;
    for (uint64_t i = 0; i < count; ++i)
      row.records.push_back({number++, static_cast<uint32_t>(position++)});
  }
  return row;
}

void ArchiveWriter::Add(const ArchivedRow& row, int64_t active_ms) {
  const ArchiveKind kind = ArchiveKindOf(row);
  ProducerRow& archive = open_[kind];
  archive.is_released = kind == ArchiveKind::kReleased;
  archive.is_transient = kind == ArchiveKind::kTransient;
  archive.stamp_ms = std::max(archive.stamp_ms, active_ms);
  AppendArchivedRow(row, &archive.archive);
  if (archive.archive.size() >= kProducerArchiveBytes)
    full_.push_back(std::exchange(archive, {}));
}

void ArchiveWriter::AddProducers(std::span<const ProducerRow> rows) {
  struct Newest {
    uint64_t oldest_number = 0;
    int64_t stamp_ms = 0;
    bool is_released = false;
    bool is_transient = true;
  };
  absl::flat_hash_map<absl::string_view, Newest> producers;
  for (const ProducerRow& row : rows) {
    Newest& newest = producers[row.producer];
    newest.oldest_number = std::max(newest.oldest_number, row.oldest_number);
    newest.stamp_ms = std::max(newest.stamp_ms, row.stamp_ms);
    newest.is_released |= row.is_released;
    newest.is_transient &= row.is_transient;
  }
  for (const ProducerRow& row : rows) {
    const Newest& newest = producers[row.producer];
    const std::string runs = EncodeRuns(row.records, newest.oldest_number);
    Add({.fingerprint = ProducerFingerprint(row.producer),
         .is_released = newest.is_released,
         .is_transient = newest.is_transient,
         .is_of_one_epoch = row.is_of_one_epoch,
         .epoch = row.epoch,
         .oldest_number = newest.oldest_number,
         .stamp_s = UnixSecondOf(row.stamp_ms),
         .shard = row.shard,
         .shard_created_s = row.shard_created_s,
         .index = row.index,
         .runs = runs},
        newest.stamp_ms);
  }
}

std::vector<ProducerRow> ArchiveWriter::Finish() && {
  for (auto& [kind, archive] : open_) {
    if (archive.is_archive()) full_.push_back(std::move(archive));
  }
  return std::move(full_);
}

absl::StatusOr<ArchiveSummary> ArchiveSummary::Of(const ProducerRow& archive) {
  ASSIGN_OR_RETURN(const std::vector<ArchivedRow> rows, ReadArchive(archive));
  std::vector<uint32_t> all;
  all.reserve(rows.size());
  for (const ArchivedRow& row : rows)
    all.push_back(static_cast<uint32_t>(row.fingerprint));
  std::ranges::sort(all);
  ArchiveSummary summary;
  summary.short_fingerprints.assign(all.begin(),
                                    std::ranges::unique(all).begin());
  summary.digest = ProducerFingerprint(archive.archive);
  summary.bytes = archive.archive.size();
  summary.stamp_ms = archive.stamp_ms;
  summary.kind = ArchiveKindOf(archive);
  return summary;
}

bool ArchiveSummary::MayHave(uint64_t fingerprint) const {
  return std::ranges::binary_search(short_fingerprints,
                                    static_cast<uint32_t>(fingerprint));
}

size_t ArchiveSummary::memory_bytes() const {
  // The second half is for its place in a tree, and for the allocator.
  return (2 * sizeof(*this)) + (short_fingerprints.size() * sizeof(uint32_t));
}

}  // namespace trireme
