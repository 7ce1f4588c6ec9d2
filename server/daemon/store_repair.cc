#include "server/daemon/store_repair.h"

#include <filesystem>
#include <system_error>

#include "absl/strings/str_cat.h"
#include "storage/base/logging.h"
#include "storage/base/status_macros.h"

namespace trireme {

absl::Status StoreRepair::CheckSpaceForNewStore() const {
  ASSIGN_OR_RETURN(const FolderLimit::Room disk, node_.disk.Look());
  if (disk.free < node_.state->bytes_on_disk()) {
    return absl::ResourceExhaustedError(absl::StrCat(
        "a new store needs ", (node_.state->bytes_on_disk() >> 30) + 1,
        " GiB of free space on the disk of ", node_.disk.directory));
  }
  return absl::OkStatus();
}

void StoreRepair::Step() {
  const absl::Status damage = node_.state->damage();
  if (damage.ok()) return turn_.StepIntact(node_.loop->KnownNodes());
  const std::string logged = turn_.report().obstacle;
  if (!turn_.StepCorrupt(node_.loop->KnownNodes(), CheckSpaceForNewStore())) {
    const std::string& obstacle = turn_.report().obstacle;
    if (obstacle == logged) return;
    return LogError(
        absl::StrCat("node ", node_.self.value(), ": ", damage.ToString(),
                     "; the store cannot be replaced yet: ", obstacle));
  }
  // Kept, as the last copy there is should the peers be lost meanwhile.
  const std::string store = StorePath(node_.disk.directory);
  const std::string aside = store + ".damaged";
  std::error_code ignored;  // If it is not gone, renaming says so.
  std::filesystem::remove_all(aside, ignored);
  const absl::Status renamed = node_.disk.files->RenameFile(store, aside);
  if (!renamed.ok()) return node_.on_fatal(renamed);
  node_.on_fatal(absl::DataLossError(absl::StrCat(
      damage.message(), "; the store was moved to ", aside,
      "; restart the node, and it copies its state from its peers")));
}

}  // namespace trireme
