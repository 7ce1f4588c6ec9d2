// What is set for all streams together
// (docs/reference/grpc-api.md#streams-service, DescribeAccountSettings), as the
// catalogue keeps it.
#ifndef TRIREME_STORAGE_CATALOG_ACCOUNT_SETTINGS_H_
#define TRIREME_STORAGE_CATALOG_ACCOUNT_SETTINGS_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "storage/base/ids.h"

namespace google::protobuf {
template <typename Element>
class RepeatedPtrField;
}

namespace trireme {

namespace v1 {
class GroupFounder;
}

// Written to disk; never renumber.
enum class CommitmentStatus : uint8_t {
  kDisabled = 0,
  kEnabled = 1,
  kEnding = 2,  // Enabled until the earliest end allowed, then disabled.
};

// The minimum throughput billing commitment: Kinesis's switch to "On-demand
// Advantage", which lasts a day at least. Here it bills nothing, but allows
// warm throughput.
struct BillingCommitment {
  CommitmentStatus status = CommitmentStatus::kDisabled;
  std::optional<absl::Time> started;       // Since it was enabled once.
  std::optional<absl::Time> ended;         // While it is disabled again.
  std::optional<absl::Time> earliest_end;  // While it is enabled.

  friend bool operator==(const BillingCommitment&,
                         const BillingCommitment&) = default;
};

// A node that came to a cluster that was there.
struct JoinedNode {
  std::string zone;
  std::string peer_address;  // HOST:PORT for the other nodes, as it came.

  friend bool operator==(const JoinedNode&, const JoinedNode&) = default;
};

// What a cell is for. Written to disk; never renumber.
enum class CellState : uint8_t {
  kServes = 0,
  kDrained = 1,  // Shards go on elsewhere; what it has is still read.
  kRemoved = 2,  // It has no nodes any more.
  // The nodes of the first cell take its groups over, with all they hold.
  kLeaves = 3,
  kGone = 4,  // They have; it has no nodes any more.
};
inline bool HasNodes(CellState state) {
  return state != CellState::kRemoved && state != CellState::kGone;
}

// Replication groups that a cluster was not formed with.
struct AddedGroups {
  uint32_t until = 0;  // One beyond the last of them.
  // The nodes that found them, by the incarnations of their disks. Whoever has
  // another disk by now recovers them from its peers before it votes. None: the
  // groups came from a backup, and belong to the cluster's founders.
  std::map<NodeId, uint64_t> founders;
  // All founders, if they came with the groups: a new cell (cells.h).
  std::map<NodeId, JoinedNode> joined = {};
  CellState state = CellState::kServes;  // Of that cell.

  friend bool operator==(const AddedGroups&, const AddedGroups&) = default;
};

// The newest format that this build reads. Release 0.N has level N.
inline constexpr uint32_t kFormatLevel = 5;
// A node rejects peers that read less, and proposes nothing until the cluster
// has recorded this level (docs/internals/replication.md#format-levels).
inline constexpr uint32_t kFormatLevelFloor = 4;
// Level 5 has trims in the logs, and commands that carry their expiry horizon.
inline constexpr uint32_t kHorizonFormatLevel = 5;
// It also has blocks with exact links outside the store.
inline constexpr uint32_t kExactLinkFormatLevel = 5;
// It also has logs that end with lost records.
inline constexpr uint32_t kLostEndFormatLevel = 5;
// From this level on, exactly-once producers are archived and released.
inline constexpr uint32_t kProducerArchiveFormatLevel = 5;
// From this level on, a stream can be encrypted by its creation.
inline constexpr uint32_t kEncryptedCreationFormatLevel = 5;
// Records have headers.
inline constexpr uint32_t kHeadersFormatLevel = 5;
// Forwarded puts and the tier have compressed batches.
inline constexpr uint32_t kPassedFramesFormatLevel = 5;

struct AccountSettings {
  uint32_t format_level = 1;  // That all nodes read, for good.
  BillingCommitment commitment;
  std::vector<AddedGroups> added_groups;  // By `until`, ascending.

  friend bool operator==(const AccountSettings&,
                         const AccountSettings&) = default;
};

// As it stands at `now`: an ending that is due has taken place.
BillingCommitment AsOf(BillingCommitment commitment, absl::Time now);
// What enabling or disabling it at `now` makes of it.
BillingCommitment Changed(const BillingCommitment& commitment, bool enable,
                          absl::Time now);
inline bool IsOn(const BillingCommitment& commitment, absl::Time now) {
  return AsOf(commitment, now).status != CommitmentStatus::kDisabled;
}

// What a command says of them, or a row.
using GroupFounders = google::protobuf::RepeatedPtrField<v1::GroupFounder>;
AddedGroups MakeAddedGroups(uint32_t until, const GroupFounders& founders);

// As a row of the store, and back; and in replies to commands.
std::string EncodeAccount(const AccountSettings& account);
// DataLoss for what is no such row.
absl::StatusOr<AccountSettings> DecodeAccount(absl::string_view row);

}  // namespace trireme

#endif  // TRIREME_STORAGE_CATALOG_ACCOUNT_SETTINGS_H_
