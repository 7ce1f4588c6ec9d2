#include "server/daemon/memory_watch.h"

#include <malloc.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "server/base/config/machine_memory.h"
#include "storage/base/clock.h"
#include "storage/base/logging.h"

namespace trireme {
namespace {

constexpr absl::Duration kMemoryLookPeriod = absl::Milliseconds(100);
// Giving back takes a twentieth of the time at most.
constexpr int kPauseFactor = 20;
// glibc makes an arena for each thread, up to eight a processor, and what is
// free in one is of no use to another. With few, threads wait for each other.
constexpr uint64_t kBytesPerArena = 256u << 20;
constexpr uint64_t kArenasMax = 64;

uint64_t ResidentBytes() {
  uint64_t pages = 0;
  uint64_t resident = 0;
  std::ifstream("/proc/self/statm") >> pages >> resident;
  return resident * static_cast<uint64_t>(::sysconf(_SC_PAGESIZE));
}

}  // namespace

std::string DescribeMemoryLimit(uint64_t bytes, bool is_default) {
  return absl::StrCat(bytes >> 20, " MiB", is_default ? " (the default)" : "");
}

MemoryWatch::MemoryWatch(uint64_t bytes_max, bool is_default)
    : bytes_max_(bytes_max) {
  LogInfo("the memory limit is " + DescribeMemoryLimit(bytes_max, is_default));
  if (const uint64_t available = MachineMemoryBytes(); available < bytes_max) {
    LogWarning(absl::StrCat(
        "the memory limit of ", bytes_max >> 20, " MiB exceeds the ",
        available >> 20,
        " MiB of this machine or container, so the kernel may kill the process "
        "under load; give it more memory",
        is_default ? "" : ", or lower the limit"));
  }
  ::mallopt(M_ARENA_MAX,
            static_cast<int>(std::min(bytes_max / kBytesPerArena, kArenasMax)));
  thread_ = Machine::Current().StartThread("memory", [this] { Run(); });
}

MemoryWatch::~MemoryWatch() {
  stop_.Set();
  thread_.reset();
}

void MemoryWatch::Run() {
  absl::Duration pause = kMemoryLookPeriod;
  while (!stop_.WaitFor(pause)) {
    pause = kMemoryLookPeriod;
    // Parquet writers may take a quarter, which does not show here.
    if (ResidentBytes() < bytes_max_ / 8 * 5) continue;
    const absl::Duration begun = SystemClock::Get()->MonotonicNow();
    ::malloc_trim(/*pad=*/0);
    const absl::Duration took = SystemClock::Get()->MonotonicNow() - begun;
    pause = std::max(pause, kPauseFactor * took);
  }
}

}  // namespace trireme
