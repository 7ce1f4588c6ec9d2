// A block's bytes in the store: what one entry brought to one shard, under a
// checksum that also covers the key, so that a block can neither change nor
// stand in another's place unnoticed (docs/internals/storage-format.md,
// "Block").
//
//   block = crc32c u32 | version u8 | link u24 | record_count u32 |
//           arrival_ms i64 | follows u64 | batch
// The version is 4, or 5 if the batch is compressed. Versions 1 and 2 are the
// same without `follows`.
// Integers are little-endian. crc32c is over the key, then all after itself.
#ifndef TRIREME_STORAGE_STORE_BLOCK_H_
#define TRIREME_STORAGE_STORE_BLOCK_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "absl/container/inlined_vector.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "storage/store/keys.h"

namespace trireme {

// Without `follows`. Sizes of streams count this much for every block.
inline constexpr size_t kBlockHeaderBytes = 20;

// A block's link names the counter at which the log ended before it, so a
// reader can tell that it has missed records although counters have gaps.
struct BlockLink {
  static BlockLink To(Counter end);
  // Of a LogBlock or a RestoredBlock.
  template <typename Message>
  static BlockLink In(const Message& message) {
    BlockLink link{.hash = message.link()};
    if (message.has_follows()) link.follows = message.follows();
    return link;
  }
  template <typename Message>
  void WriteTo(Message* message) const {
    message->set_link(hash);
    if (follows.has_value()) message->set_follows(*follows);
  }

  bool is_known() const { return hash != 0; }
  // False if the link is unknown.
  bool IsTo(Counter end) const;

  // All that release 0.4 writes and reads. Distant counters can share it.
  uint32_t hash = 0;
  std::optional<Counter> follows = std::nullopt;

  friend bool operator==(const BlockLink&, const BlockLink&) = default;
};

// The header of the block with this key and batch.
using BlockHeader =
    absl::InlinedVector<char, kBlockHeaderBytes + sizeof(Counter)>;
BlockHeader MakeBlockHeader(absl::string_view key, uint32_t record_count,
                            int64_t arrival_ms, absl::string_view batch,
                            bool is_compressed = false,
                            const BlockLink& link = {});

// A verified block inside somebody else's bytes.
struct BlockView {
  BlockId id;
  uint32_t record_count = 0;
  int64_t arrival_ms = 0;
  absl::string_view batch;
  absl::string_view value;  // All of it, as it is stored.
  BlockLink link = {};

  // Whether the log had records between `from` and this block. `from` is the
  // counter of a record, or the one after it.
  bool LeavesGapAfter(Counter from) const;
  Counter last() const { return id.first + record_count - 1; }
};

// The block with a `value` that is made in `buffer` from its other fields. Its
// batch must not be in `buffer`.
BlockView EncodeBlock(BlockView block, std::string* buffer);
// The block as release 0.4 can read it, in `buffer` if it has to change.
BlockView WithoutExactLink(BlockView block, std::string* buffer);

// DataLoss, naming shard and counter, when key or value are damaged. A
// compressed block is rejected too, because transfers and backups have none.
absl::StatusOr<BlockView> VerifyBlock(absl::string_view key,
                                      absl::string_view value);

// A block as this node's store or the tier has it, which may be compressed.
// Snapshot transfers, backups and digests see only the expanded form, so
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
  size_t batch_bytes = 0;  // Without compression and bundles.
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
