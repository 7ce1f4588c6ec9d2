// TierClaim keeps a copy of a node's data directory, which has the same cluster
// ID, from deleting the original's objects
// (docs/internals/storage-format.md#claims).
//
// Owned by a Tiering, and used by its thread.
#ifndef TRIREME_SERVER_TIER_TIER_CLAIM_H_
#define TRIREME_SERVER_TIER_TIER_CLAIM_H_

#include <cstdint>
#include <memory>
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
  struct Disk {
    std::string directory;
    bool is_replacement = false;  // The node has had another disk before.
  };

  // `store` must outlive it.
  TierClaim(TierStore* store, NodeId node, Disk disk);

  // FailedPrecondition if another copy has renewed the claim.
  absl::Status Check() { return CheckedVersion().status(); }
  // The same, and then no other copy passes the check.
  absl::Status Renew(absl::Time now);
  // Whether this disk has ever renewed or adopted a claim, in any store.
  absl::StatusOr<bool> WasRenewed();

  // For how long this node has run since it passed the check without renewing.
  // It is on the disk, so that a node which keeps restarting still gets to
  // delete objects.
  absl::Duration waited() const { return absl::Milliseconds(waited_ms_); }
  // Only after a check.
  absl::Status AddWait(absl::Duration wait);

 private:
  absl::StatusOr<std::string> CheckedVersion();
  absl::Status Load();
  absl::Status Save();

  // Set at construction.
  TierStore* const store_;
  const std::string extension_;
  const Disk disk_;

  std::unique_ptr<File> file_;
  // The last stamp that the tier is known to have had, and the last one that
  // may have been sent to it.
  uint64_t confirmed_ = 0;
  uint64_t pending_ = 0;
  uint64_t waited_ms_ = 0;
  bool has_sent_ = false;  // Since this node started.
};

}  // namespace trireme

#endif  // TRIREME_SERVER_TIER_TIER_CLAIM_H_
