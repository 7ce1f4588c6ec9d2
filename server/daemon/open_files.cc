#include "server/daemon/open_files.h"

#include <sys/resource.h>

#include <algorithm>
#include <cerrno>
#include <climits>
#include <cstring>

#include "absl/strings/str_cat.h"
#include "storage/base/logging.h"

namespace trireme {
namespace {

// RocksDB's 256 (storage/store/store.cc), the segments of the log, and files
// that are being made.
constexpr int kFilesPerStore = 384;
// Two peers, each with a stream and a pull in both directions, and their like.
constexpr int kForPeers = 32;
constexpr int kForProcess = 32;  // Its log, events, timers.

int RaiseLimit() {
  rlimit limit = {};
  getrlimit(RLIMIT_NOFILE, &limit);
  const rlim_t before = limit.rlim_cur;
  limit.rlim_cur = limit.rlim_max;
  if (setrlimit(RLIMIT_NOFILE, &limit) != 0) {
    LogWarning(absl::StrCat("cannot raise the open file limit above ", before,
                            ": ", std::strerror(errno)));
    limit.rlim_cur = before;
  }
  return static_cast<int>(std::min<rlim_t>(limit.rlim_cur, INT_MAX));
}

}  // namespace

OpenFiles ShareOutOpenFiles(int stores) {
  const int limit = RaiseLimit();
  const int wanted = stores * kFilesPerStore + kForProcess;
  // With too few for all, callers still get some.
  const int kept = std::min(wanted, limit / 4 * 3);
  OpenFiles shares;
  shares.peers_max = limit - kept;
  shares.clients_max = std::max(shares.peers_max - kForPeers, limit / 8);
  Log(kept < wanted ? LogLevel::kWarning : LogLevel::kInfo,
      absl::StrCat("the open file limit (ulimit -n) is ", limit,
                   "; new client connections are rejected while more than ",
                   shares.clients_max, " files and connections are open"));
  return shares;
}

}  // namespace trireme
