// A block's bytes in the store: what one entry brought to one shard, under a
// checksum that also covers the key, so that a block can neither change nor
// stand in another's place unnoticed (docs/internals/storage-format.md,
// "Block").
//
//   block = crc32c u32 | version u8 | link u24 | record_count u32 |
//           arrival_ms i64 | batch
// The version is 1, or 2 if the batch is compressed.
// Integers are little-endian. crc32c is over the key, then all after itself.
#ifndef TRIREME_STORAGE_STORE_BLOCK_H_
#define TRIREME_STORAGE_STORE_BLOCK_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "storage/store/keys.h"

namespace trireme {

inline constexpr size_t kBlockHeaderBytes = 20;

// A block's link is a hash of the counter at which the log ended before it, so
// a reader can tell that it has missed records although counters have gaps.
inline constexpr uint32_t kNoLink = 0;  // Before format level 4.
uint32_t LinkTo(Counter end);

// The header of the block with this key and batch.
std::array<char, kBlockHeaderBytes> MakeBlockHeader(absl::string_view key,
                                                    uint32_t record_count,
                                                    int64_t arrival_ms,
                                                    absl::string_view batch,
                                                    bool is_compressed = false,
                                                    uint32_t link = kNoLink);

// A verified block inside somebody else's bytes.
struct BlockView {
  BlockId id;
  uint32_t record_count = 0;
  int64_t arrival_ms = 0;
  absl::string_view batch;
  absl::string_view value;  // All of it, as it is stored.
  uint32_t link = kNoLink;

  // Whether the log had records between `from` and this block. `from` is the
  // counter of a record, or the one after it.
  bool LeavesGapAfter(Counter from) const {
    return from < id.first && link != kNoLink && link != LinkTo(0) &&
           link != LinkTo(from);
  }
  Counter last() const { return id.first + record_count - 1; }
};

// DataLoss, naming shard and counter, when key or value are damaged. A
// compressed block is rejected too, because it never leaves the store.
absl::StatusOr<BlockView> VerifyBlock(absl::string_view key,
                                      absl::string_view value);

// A block as this node's store has it, which may be compressed. Readers,
// snapshot transfers, backups and digests see only the expanded form, so
// replicas agree however each of them has stored a block.
struct StoredBlock {
  // DataLoss, naming shard and counter, if the key or the value is corrupt.
  static absl::StatusOr<StoredBlock> Verify(absl::string_view key,
                                            absl::string_view value);

  // The result points into `buffer` if the block is compressed. Errors:
  // DataLoss.
  absl::StatusOr<BlockView> Expand(std::string* buffer) const;

  BlockView stored;  // Its `batch` and `value` may be compressed.
  bool is_compressed = false;
  size_t batch_bytes = 0;  // When expanded.
};

// Verify, then Expand.
absl::StatusOr<BlockView> ReadStoredBlock(absl::string_view key,
                                          absl::string_view value,
                                          std::string* buffer);

// The size of the value without compression and bundles. It verifies nothing.
size_t ExpandedBlockBytes(absl::string_view value);
// Its arrival time, without verifying it.
int64_t ArrivalOfBlock(absl::string_view value);

}  // namespace trireme

#endif  // TRIREME_STORAGE_STORE_BLOCK_H_
