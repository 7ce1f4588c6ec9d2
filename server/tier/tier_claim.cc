#include "server/tier/tier_claim.h"

#include <algorithm>
#include <array>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "storage/base/fixed_ints.h"
#include "storage/base/machine.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

constexpr char kTierClaimFile[] = "/TIER_CLAIM";
constexpr size_t kTierClaimFileBytes = 3 * sizeof(uint64_t);

}  // namespace

TierClaim::TierClaim(TierStore* store, NodeId node, Disk disk)
    : store_(store),
      extension_(absl::StrCat(".node-", node.value())),
      disk_(std::move(disk)) {}

absl::StatusOr<std::string> TierClaim::CheckedVersion() {
  ASSIGN_OR_RETURN(const SmallObject claim, store_->GetSidecar(extension_));
  uint64_t theirs = 0;
  if (!claim.version.empty() && !absl::SimpleAtoi(claim.bytes, &theirs)) {
    return absl::DataLossError(absl::StrCat(store_->PathOfSidecar(extension_),
                                            " is corrupt; delete it"));
  }
  if (file_ == nullptr) RETURN_IF_ERROR(Load());
  if (disk_.is_replacement && pending_ == 0 && theirs > 0) {
    confirmed_ = pending_ = theirs;
    RETURN_IF_ERROR(Save());
  }
  if (theirs == pending_) confirmed_ = pending_;
  if (theirs <= confirmed_) return claim.version;
  if (std::exchange(waited_ms_, 0) > 0) RETURN_IF_ERROR(Save());
  return absl::FailedPreconditionError(absl::StrCat(
      "another copy of this node's data directory has used the tier, so this "
      "cluster neither uploads nor deletes objects; if that copy is gone for "
      "good, delete ",
      store_->PathOfSidecar(extension_)));
}

absl::Status TierClaim::Renew(absl::Time now) {
  ASSIGN_OR_RETURN(const std::string version, CheckedVersion());
  // A stamp with an unknown outcome may still arrive, so it is sent again.
  if (!std::exchange(has_sent_, true)) confirmed_ = pending_;
  if (pending_ == confirmed_) {
    pending_ = std::max(confirmed_ + 1,
                        static_cast<uint64_t>(absl::ToUnixMillis(now)));
  }
  waited_ms_ = 0;
  // In this order, a crash never leaves the tier with an unknown stamp.
  RETURN_IF_ERROR(Save());
  RETURN_IF_ERROR(
      store_->ReplaceSidecar(extension_, version, absl::StrCat(pending_)));
  confirmed_ = pending_;
  return absl::OkStatus();
}

absl::StatusOr<bool> TierClaim::WasRenewed() {
  if (file_ == nullptr) RETURN_IF_ERROR(Load());
  return pending_ > 0;
}

absl::Status TierClaim::AddWait(absl::Duration wait) {
  waited_ms_ += static_cast<uint64_t>(absl::ToInt64Milliseconds(wait));
  return Save();
}

absl::Status TierClaim::Load() {
  auto opened =
      Machine::Current().files()->OpenFile(disk_.directory + kTierClaimFile);
  if (absl::IsNotFound(opened.status())) return absl::OkStatus();
  RETURN_IF_ERROR(opened.status());
  ASSIGN_OR_RETURN(const std::string bytes,
                   (*opened)->ReadAt(0, kTierClaimFileBytes));
  ByteCursor cursor(bytes);
  if (!cursor.TakeLittle(&confirmed_) || !cursor.TakeLittle(&pending_) ||
      !cursor.TakeLittle(&waited_ms_))
    confirmed_ = pending_ = waited_ms_ = 0;
  file_ = *std::move(opened);
  return absl::OkStatus();
}

// It overwrites the file in place, which needs no free space.
absl::Status TierClaim::Save() {
  if (file_ == nullptr) {
    ASSIGN_OR_RETURN(
        file_, Machine::Current().files()->CreateFile(
                   disk_.directory + kTierClaimFile, kTierClaimFileBytes));
  }
  std::string bytes;
  AppendLittle(confirmed_, &bytes);
  AppendLittle(pending_, &bytes);
  AppendLittle(waited_ms_, &bytes);
  const std::array<absl::string_view, 1> pieces = {bytes};
  RETURN_IF_ERROR(file_->WriteAt(0, pieces));
  return file_->Sync();
}

}  // namespace trireme
