// TierClaim keeps a copy of a node's data directory, which has the same cluster
// ID, from deleting the original's objects
// (docs/internals/storage-format.md#claims).
//
// Owned by a Tiering, and used by its thread.
#ifndef TRIREME_SERVER_TIER_TIER_CLAIM_H_
#define TRIREME_SERVER_TIER_TIER_CLAIM_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "storage/base/file_system.h"
#include "storage/base/ids.h"
#include "storage/tier/tier_store.h"

namespace trireme {

class TierClaim {
 public:
  // `store` must outlive it.
  TierClaim(TierStore* store, NodeId node, const std::string& data_directory);

  // FailedPrecondition if another copy has renewed the claim.
  absl::Status Check() { return CheckedVersion().status(); }
  // The same, and then no other copy passes the check.
  absl::Status Renew(absl::Time now);

 private:
  absl::StatusOr<std::string> CheckedVersion();
  // 0 if this data directory has never claimed the tier.
  absl::StatusOr<uint64_t> Load();
  absl::Status Save(uint64_t stamp);

  // Set at construction.
  TierStore* const store_;
  const std::string extension_;
  const std::string path_;

  std::unique_ptr<File> file_;
  std::optional<uint64_t> stamp_;  // Nothing before the first check.
};

}  // namespace trireme

#endif  // TRIREME_SERVER_TIER_TIER_CLAIM_H_
