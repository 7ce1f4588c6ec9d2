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

TierClaim::TierClaim(TierStore* store, NodeId node,
                     const std::string& data_directory)
    : store_(store),
      extension_(absl::StrCat(".node-", node.value())),
      path_(data_directory + "/TIER_CLAIM") {}

absl::StatusOr<std::string> TierClaim::CheckedVersion() {
  ASSIGN_OR_RETURN(const SmallObject claim, store_->GetSidecar(extension_));
  uint64_t theirs = 0;
  if (!claim.version.empty() && !absl::SimpleAtoi(claim.bytes, &theirs)) {
    return absl::DataLossError(absl::StrCat(store_->PathOfSidecar(extension_),
                                            " is corrupt; delete it"));
  }
  if (!stamp_.has_value()) {
    ASSIGN_OR_RETURN(const uint64_t saved, Load());
    // A new disk takes over the claim, unless somebody still renews it.
    stamp_ = saved == 0 ? theirs : saved;
  }
  if (theirs <= *stamp_) return claim.version;
  return absl::FailedPreconditionError(absl::StrCat(
      "another copy of this node's data directory has used the tier, so this "
      "cluster neither uploads nor deletes objects; if that copy is gone for "
      "good, delete ",
      store_->PathOfSidecar(extension_)));
}

absl::Status TierClaim::Renew(absl::Time now) {
  ASSIGN_OR_RETURN(const std::string version, CheckedVersion());
  const uint64_t stamp = std::max(
      stamp_.value_or(0) + 1, static_cast<uint64_t>(absl::ToUnixMillis(now)));
  // In this order, a crash never leaves the tier with a later stamp.
  RETURN_IF_ERROR(Save(stamp));
  stamp_ = stamp;
  return store_->ReplaceSidecar(extension_, version, absl::StrCat(stamp));
}

absl::StatusOr<uint64_t> TierClaim::Load() {
  auto opened = Machine::Current().files()->OpenFile(path_);
  if (absl::IsNotFound(opened.status())) return 0;
  ASSIGN_OR_RETURN(file_, std::move(opened));
  ASSIGN_OR_RETURN(const std::string bytes, file_->ReadAt(0, sizeof(uint64_t)));
  uint64_t stamp = 0;
  return ByteCursor(bytes).TakeLittle(&stamp) ? stamp : 0;
}

// It overwrites the file in place, which needs no free space.
absl::Status TierClaim::Save(uint64_t stamp) {
  std::string bytes;
  AppendLittle(stamp, &bytes);
  if (file_ == nullptr) {
    ASSIGN_OR_RETURN(
        file_, Machine::Current().files()->CreateFile(path_, bytes.size()));
  }
  const std::array<absl::string_view, 1> pieces = {bytes};
  RETURN_IF_ERROR(file_->WriteAt(0, pieces));
  return file_->Sync();
}

}  // namespace trireme
