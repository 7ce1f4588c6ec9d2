// A producer archive holds the state of many idle producers of one shard in one
// row of a few KiB (docs/internals/decisions/0009). Only its summary stays in
// memory. The bytes are specified in docs/internals/storage-format.md.
#ifndef TRIREME_STORAGE_SHARDS_PRODUCER_ARCHIVE_H_
#define TRIREME_STORAGE_SHARDS_PRODUCER_ARCHIVE_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "storage/base/ids.h"
#include "storage/shards/producer_row.h"

namespace trireme {

// An archive takes no more rows once it has this size.
inline constexpr size_t kProducerArchiveBytes = 4096;

// An archive is forgotten as a whole, and each kind has its own rule for that.
enum class ArchiveKind : uint8_t { kResumable, kTransient, kReleased };

template <typename Row>
ArchiveKind ArchiveKindOf(const Row& row) {
  if (row.is_released) return ArchiveKind::kReleased;
  return row.is_transient ? ArchiveKind::kTransient : ArchiveKind::kResumable;
}

// It stands for a producer's ID in archives.
uint64_t ProducerFingerprint(absl::string_view producer);

// One ProducerRow in an archive. A released producer has only the first two
// fields.
struct ArchivedRow {
  uint64_t fingerprint = 0;
  bool is_released = false;
  bool is_transient = false;
  bool is_of_one_epoch = false;
  uint64_t epoch = 0;
  uint64_t oldest_number = 0;
  uint64_t stamp_s = 0;
  ShardIndex shard = {};
  uint64_t shard_created_s = 0;
  LogIndex index = 0;
  absl::string_view runs = {};  // Its numbers and positions, still encoded.

  friend bool operator==(const ArchivedRow&, const ArchivedRow&) = default;
  template <typename H>
  friend H AbslHashValue(H state, const ArchivedRow& row) {
    return H::combine(std::move(state), row.fingerprint, row.index);
  }
};

// The results are views into `archive`. Both return DataLoss for malformed
// bytes.
absl::StatusOr<std::vector<ArchivedRow>> ReadArchive(
    const ProducerRow& archive);
absl::StatusOr<ProducerRow> ExpandArchivedRow(const ArchivedRow& archived,
                                              absl::string_view producer);

// Fills archives of each kind in the order of the calls.
class ArchiveWriter {
 public:
  // `active_ms` is not before the producer's last put.
  void Add(const ArchivedRow& row, int64_t active_ms);
  // `rows` has all rows of its producers, and no archives.
  void AddProducers(std::span<const ProducerRow> rows);
  std::vector<ProducerRow> Finish() &&;

 private:
  std::map<ArchiveKind, ProducerRow> open_;
  std::vector<ProducerRow> full_;
};

// What stays in memory of an archive.
struct ArchiveSummary {
  // Errors: DataLoss.
  static absl::StatusOr<ArchiveSummary> Of(const ProducerRow& archive);

  bool MayHave(uint64_t fingerprint) const;
  size_t memory_bytes() const;

  std::vector<uint32_t> short_fingerprints;  // Ascending.
  uint64_t digest = 0;                       // Of the archive's bytes.
  size_t bytes = 0;
  int64_t stamp_ms = 0;  // None of its producers has put since.
  ArchiveKind kind = ArchiveKind::kResumable;

  friend bool operator==(const ArchiveSummary&,
                         const ArchiveSummary&) = default;
};

}  // namespace trireme

#endif  // TRIREME_STORAGE_SHARDS_PRODUCER_ARCHIVE_H_
