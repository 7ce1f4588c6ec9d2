#include "server/base/config/machine_memory.h"

#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "server/base/limits/memory_shares.h"

namespace trireme {

namespace {

// The lowest limit that `read` finds in a directory of this process's cgroup or
// of its ancestors. `read` returns 0 where there is none.
std::optional<uint64_t> LowestCgroupLimit(
    const std::string& root, const std::string& controller,
    absl::FunctionRef<uint64_t(const std::string& directory)> read) {
  std::optional<uint64_t> lowest;
  // A container may see its own cgroup at the top of the mount, whatever its
  // path is, so the search does not stop at directories that are missing.
  const auto search = [&](const std::string& mount, std::string path) {
    while (true) {
      if (const uint64_t limit = read(absl::StrCat(root, mount, path)))
        lowest = std::min(lowest.value_or(limit), limit);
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
    if (absl::StrContains("," + fields[1] + ",", "," + controller + ","))
      v1_path = fields[2];
  }
  search("/sys/fs/cgroup", v2_path);
  search("/sys/fs/cgroup/" + controller, v1_path);
  return lowest;
}

// In cgroup v1, it includes the ancestors that a container cannot see.
uint64_t HierarchicalLimit(const std::string& directory) {
  std::ifstream statistics(directory + "/memory.stat");
  std::string name;
  for (uint64_t value = 0; statistics >> name >> value;) {
    if (name == "hierarchical_memory_limit") return value;
  }
  return 0;
}

// Above `MemoryHigh` of systemd, the kernel throttles a process.
std::optional<uint64_t> CgroupThrottlingLimit(const std::string& root) {
  return LowestCgroupLimit(root, "memory", [](const std::string& directory) {
    uint64_t limit = 0;
    std::ifstream(directory + "/memory.high") >> limit;
    return limit;
  });
}

uint64_t PhysicalMemoryBytes() {
  const auto pages = static_cast<uint64_t>(::sysconf(_SC_PHYS_PAGES));
  return pages * static_cast<uint64_t>(::sysconf(_SC_PAGESIZE));
}

}  // namespace

std::optional<uint64_t> CgroupMemoryLimit(const std::string& root) {
  return LowestCgroupLimit(root, "memory", [](const std::string& directory) {
    // Without a limit the file has "max", or a number far above any memory.
    uint64_t limit = HierarchicalLimit(directory);
    if (limit == 0 && !(std::ifstream(directory + "/memory.max") >> limit))
      std::ifstream(directory + "/memory.limit_in_bytes") >> limit;
    return limit;
  });
}

std::optional<uint32_t> CgroupCoreLimit(const std::string& root) {
  const std::optional<uint64_t> cores =
      LowestCgroupLimit(root, "cpu", [](const std::string& directory) {
        // Without a limit the quota is "max" or -1.
        int64_t quota = 0;
        int64_t period = 0;
        if (!(std::ifstream(directory + "/cpu.max") >> quota >> period)) {
          std::ifstream(directory + "/cpu.cfs_quota_us") >> quota;
          std::ifstream(directory + "/cpu.cfs_period_us") >> period;
        }
        return static_cast<uint64_t>(
            quota > 0 && period > 0 ? (quota - 1) / period + 1 : 0);
      });
  if (!cores.has_value()) return std::nullopt;
  return static_cast<uint32_t>(std::min<uint64_t>(*cores, UINT32_MAX));
}

uint64_t MachineMemoryBytes() {
  const uint64_t bytes = PhysicalMemoryBytes();
  return std::min(bytes, CgroupMemoryLimit(/*root=*/"").value_or(bytes));
}

uint64_t DefaultMemoryBytes(uint64_t physical_bytes, const std::string& root) {
  uint64_t bytes = physical_bytes / 4;
  // The page cache, transformers and handlers count against these too.
  for (const std::optional<uint64_t>& limit :
       {CgroupMemoryLimit(root), CgroupThrottlingLimit(root)}) {
    if (limit.has_value()) bytes = std::min(bytes, *limit / 2);
  }
  return std::max(bytes >> 20 << 20, kMemoryBytesMin);
}

uint64_t DefaultMemoryBytes() {
  return DefaultMemoryBytes(PhysicalMemoryBytes(), /*root=*/"");
}

}  // namespace trireme
