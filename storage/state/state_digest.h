// Digests of what a replica holds of a group: small enough to be sent, and
// equal when the content is, wherever and in whatever order it lies on a disk
// and however it came there (docs/internals/replication.md, "Comparing
// replicas").
#ifndef TRIREME_STORAGE_STATE_STATE_DIGEST_H_
#define TRIREME_STORAGE_STATE_STATE_DIGEST_H_

#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/numeric/int128.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "storage/base/ids.h"
#include "storage/store/block.h"

namespace trireme {

// What a part of a state is. Sent between nodes; never renumber.
enum class DigestKind : uint8_t {
  kPosition = 1,  // Term and stamp of the group.
  // In a data group.
  kRecords = 2,    // A shard's.
  kShard = 3,      // Whether one is open, where it ends, how long it keeps.
  kProducers = 4,  // Who puts to a shard exactly once.
  kClaims = 5,
  // In the meta group.
  kStream = 6,
  kNextStreamId = 7,
  kAccount = 8,
  kConsumerGroups = 9,  // Of a stream.
  kItemTables = 10,
  // In a data group again.
  kTier = 11,  // Where a shard's records are in the tier.
};
bool IsDigestKind(uint32_t number);
// For people, e.g. "records".
absl::string_view DigestKindName(DigestKind kind);

struct DigestPart {
  DigestKind kind = DigestKind::kPosition;
  ShardKey shard;  // Of a stream's part only `stream`; of a group's neither.

  friend auto operator<=>(const DigestPart&, const DigestPart&) = default;
};

struct PartDigest {
  uint64_t rows = 0;      // Blocks, of records.
  absl::uint128 sum = 0;  // Of a hash of each row.
  // For records only.
  uint64_t records = 0;
  uint64_t bytes = 0;
  Counter first = 0;
  Counter last = 0;

  void AddRow(absl::string_view key, absl::string_view row);
  // `key` is the block's. What its checksum covers need not be hashed again.
  void AddBlock(absl::string_view key, const BlockView& block);
  friend bool operator==(const PartDigest&, const PartDigest&) = default;
};

// A part that is empty is not there.
using StateDigest = std::map<DigestPart, PartDigest>;

// The parts that are not the same in both.
std::vector<DigestPart> DifferenceOf(const StateDigest& a,
                                     const StateDigest& b);

// What digests are to cover, so that they can be compared.
struct DigestRange {
  LogIndex index = 0;  // The state right after this entry.
  // By stream, Stream::TrimHorizonMs: what arrived before may be gone from some
  // replicas already. Records of streams that are not named are left out.
  absl::flat_hash_map<StreamId, int64_t> horizons_ms;
};

struct DigestStep {
  bool waits = false;                 // The entry is not applied here yet.
  uint64_t bytes = 0;                 // Read in this step.
  std::optional<StateDigest> digest;  // Once all is read.
};

// Makes a digest of one group, a step at a time. Used by one thread at a time;
// whoever takes the steps decides how fast.
class DigestSource {
 public:
  virtual ~DigestSource() = default;
  // The state after this entry, and after each later one, can be chosen.
  virtual LogIndex first() const = 0;
  // Once, before the first Next.
  virtual void Choose(DigestRange range) = 0;
  // About 1 MiB further. FailedPrecondition when the chosen state is not to be
  // had; DataLoss when what is read is damaged.
  virtual absl::StatusOr<DigestStep> Next() = 0;
};

}  // namespace trireme

#endif  // TRIREME_STORAGE_STATE_STATE_DIGEST_H_
