// DigestReader makes the digest of one group from a snapshot of the store: it
// goes through the group's rows and time partitions once, verifies every block,
// and keeps sums only. Then it reads and verifies the blocks in the tier.
//
// Rows are decoded and encoded again before they are hashed, without what is a
// node's own, so that rows of an earlier release are as good as new ones.
// Used by one thread at a time.
#ifndef TRIREME_STORAGE_STATE_DIGEST_READER_H_
#define TRIREME_STORAGE_STATE_DIGEST_READER_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "storage/base/ids.h"
#include "storage/consumer_groups/consumer_group.h"
#include "storage/shards/shard_table.h"
#include "storage/state/state_digest.h"
#include "storage/store/keys.h"
#include "storage/store/store.h"
#include "storage/tier/tier_reader.h"

namespace trireme {

class DigestReader {
 public:
  struct Parts {
    const Store* store = nullptr;  // Outlives the reader.
    // The state to read, and all partitions that hold blocks of it.
    std::unique_ptr<Store::Snapshot> snapshot;
    std::vector<Store::FamilyRef> partitions;
    const TierReader* tier = nullptr;  // Outlives the reader.
  };
  DigestReader(GroupId group, DigestRange range, Parts parts);
  ~DigestReader();

  // See DigestSource.
  absl::StatusOr<DigestStep> Next();

 private:
  using AddRow = absl::Status (DigestReader::*)(absl::string_view key,
                                                absl::string_view row);
  // Rows of one family that begin with the same bytes.
  struct Scan {
    Store::FamilyRef family;
    Key prefix;
    AddRow add;
  };

  void PlanCatalog();
  void PlanShards();
  void Open(const Scan& scan);
  // Goes on in the current scan until `bytes` make a step.
  absl::Status Read(uint64_t* bytes);
  // True of a block that was copied to partitions of another class, and counts
  // there; its old partition is about to go (docs/internals/decisions/0006).
  bool IsCopied(const ShardRecord& shard, Counter first) const;

  // Records that arrived earlier are left out. Nothing: all are.
  std::optional<int64_t> HorizonOf(const ShardKey& shard) const;
  absl::Status ListTieredRuns();

  absl::Status AddPosition(absl::string_view key, absl::string_view row);
  absl::Status AddShard(absl::string_view key, absl::string_view row);
  absl::Status AddProducer(absl::string_view key, absl::string_view row);
  absl::Status AddClaims(absl::string_view key, absl::string_view row);
  absl::Status AddBlock(absl::string_view key, absl::string_view row);
  absl::Status AddTierObject(absl::string_view key, absl::string_view row);
  absl::Status AddTierRange(absl::string_view key, absl::string_view row);
  absl::Status AddStream(absl::string_view key, absl::string_view row);
  absl::Status AddNextStreamId(absl::string_view key, absl::string_view row);
  absl::Status AddAccount(absl::string_view key, absl::string_view row);
  absl::Status AddConsumerGroup(absl::string_view key, absl::string_view row);
  absl::Status AddItemTable(absl::string_view key, absl::string_view row);
  absl::Status AddItem(absl::string_view key, absl::string_view row);
  void AddConsumerGroups();
  PartDigest& Part(DigestKind kind, ShardKey shard = {}) {
    return digest_[DigestPart{kind, shard}];
  }

  // Set at construction.
  const GroupId group_;
  const DigestRange range_;
  Parts parts_;  // Released when the store has been read.

  std::vector<Scan> scans_;
  size_t scan_ = 0;                        // The current one.
  std::unique_ptr<Store::Iterator> rows_;  // Of it; null: to be opened.
  uint64_t bytes_since_opened_ = 0;
  std::string resume_;  // Where to open it; empty: at the beginning.
  // For the current scan's partition: where blocks go that outlive it.
  std::optional<RetentionClass> kept_in_;
  std::string skip_to_;  // Set by an AddRow that wants nothing before it.

  absl::flat_hash_map<ShardKey, ShardRecord> shards_;
  // What is left to verify in the tier: `runs_`, and then `objects_`. A run has
  // the frames of one download.
  std::deque<std::vector<PlacedFrame>> runs_;
  std::deque<TierObjectId> objects_;
  ConsumerGroups groups_;
  StateDigest digest_;
};

}  // namespace trireme

#endif  // TRIREME_STORAGE_STATE_DIGEST_READER_H_
