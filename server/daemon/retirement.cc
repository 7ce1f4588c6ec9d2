#include "server/daemon/retirement.h"

#include <unistd.h>

#include "absl/strings/str_cat.h"
#include "replication/identity.h"
#include "storage/base/status_macros.h"

namespace trireme {

void Retirement::Begin(const std::string& why) {
  absl::MutexLock lock(&mu_);
  if (!why_.empty()) return;
  why_ = why;
  kill(getpid(), kRetirementSignal);
}

std::string Retirement::why() const {
  absl::MutexLock lock(&mu_);
  return why_;
}

absl::Status SaveRetirement(const std::string& data_directory,
                            const std::string& why) {
  ASSIGN_OR_RETURN(Identity identity,
                   ReadIdentity(PosixFileSystem::Get(), data_directory));
  if (!identity.retired.empty()) return absl::OkStatus();
  identity.retired = why;
  return SaveIdentity(PosixFileSystem::Get(), data_directory, identity);
}

std::string RetirementMessage(const std::string& why) {
  return absl::StrCat("this node is retired, because ", why,
                      "; connect to another node, and to reuse this machine, "
                      "start it with an empty data directory");
}

}  // namespace trireme
