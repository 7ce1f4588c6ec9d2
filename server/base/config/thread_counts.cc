#include "server/base/config/thread_counts.h"

#include <sched.h>

#include <algorithm>
#include <cstdlib>
#include <thread>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "server/base/config/machine_memory.h"
#include "storage/base/logging.h"

namespace trireme {
namespace {

constexpr uint64_t kMemoryBytesPerCore = 128U << 20;

}  // namespace

ThreadCounts ThreadCounts::For(uint32_t cores, uint64_t memory) {
  cores = static_cast<uint32_t>(
      std::min<uint64_t>(cores, memory / kMemoryBytesPerCore));
  return {.http = std::clamp(cores, 2U, 32U),
          .read = std::clamp(cores / 2, 4U, 32U),
          .wake = std::clamp(cores / 4, 2U, 16U),
          .workers = std::clamp(cores / 4, 2U, 8U)};
}

uint32_t AvailableCores() {
  if (const char* const given = std::getenv("TRIREME_CORES")) {
    uint32_t cores = 0;
    if (absl::SimpleAtoi(given, &cores) && cores > 0) return cores;
    LogWarning(absl::StrCat("ignoring TRIREME_CORES: '", given,
                            "' is not a positive number"));
  }
  cpu_set_t allowed;
  const uint32_t cores = ::sched_getaffinity(0, sizeof(allowed), &allowed) == 0
                             ? static_cast<uint32_t>(CPU_COUNT(&allowed))
                             : std::thread::hardware_concurrency();
  return std::min(cores, CgroupCoreLimit(/*root=*/"").value_or(cores));
}

}  // namespace trireme
