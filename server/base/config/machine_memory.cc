#include "server/base/config/machine_memory.h"

#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

namespace trireme {

std::optional<uint64_t> CgroupMemoryLimit(const std::string& root) {
  std::optional<uint64_t> lowest;
  // A container may see its own cgroup at the top of the mount, whatever its
  // path is, so the search does not stop at directories that are missing.
  const auto search = [&](const char* mount, std::string path,
                          const char* file) {
    while (true) {
      uint64_t limit = 0;
      // Without a limit the file has "max", or a number far above any memory.
      if (std::ifstream(absl::StrCat(root, mount, path, file)) >> limit &&
          limit > 0) {
        lowest = std::min(lowest.value_or(limit), limit);
      }
      const size_t slash = path.rfind('/');
      if (slash == std::string::npos) return;
      path.resize(slash);
    }
  };
  std::string v1_path;
  std::string v2_path;
  std::ifstream cgroups(root + "/proc/self/cgroup");
  for (std::string line; std::getline(cgroups, line);) {
    // ID:CONTROLLERS:PATH; the line of v2 names no controllers.
    const std::vector<std::string> fields =
        absl::StrSplit(line, absl::MaxSplits(':', 2));
    if (fields.size() != 3) continue;
    if (fields[1].empty()) v2_path = fields[2];
    if (absl::StrContains("," + fields[1] + ",", ",memory,"))
      v1_path = fields[2];
  }
  search("/sys/fs/cgroup", v2_path, "/memory.max");
  search("/sys/fs/cgroup/memory", v1_path, "/memory.limit_in_bytes");
  return lowest;
}

uint64_t MachineMemoryBytes() {
  const auto pages = static_cast<uint64_t>(::sysconf(_SC_PHYS_PAGES));
  const uint64_t bytes = pages * static_cast<uint64_t>(::sysconf(_SC_PAGESIZE));
  return std::min(bytes, CgroupMemoryLimit(/*root=*/"").value_or(bytes));
}

}  // namespace trireme
