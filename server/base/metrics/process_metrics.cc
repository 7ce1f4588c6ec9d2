#include "server/base/metrics/process_metrics.h"

#include <sys/resource.h>
#include <sys/time.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

namespace trireme {
namespace {

double Seconds(const timeval& time) {
  constexpr double kMicros = 1e6;
  return static_cast<double>(time.tv_sec) +
         static_cast<double>(time.tv_usec) / kMicros;
}

}  // namespace

void AddProcessMetrics(MetricText* text) {
  using Kind = MetricText::Kind;
  rusage used = {};
  if (getrusage(RUSAGE_SELF, &used) == 0) {
    text->Single("process_cpu_seconds_total", Kind::kCounter,
                 "User and system CPU time used, in seconds.",
                 Seconds(used.ru_utime) + Seconds(used.ru_stime));
  }
  uint64_t pages = 0;
  uint64_t resident = 0;
  if (std::ifstream("/proc/self/statm") >> pages >> resident) {
    const auto page_bytes = static_cast<uint64_t>(sysconf(_SC_PAGESIZE));
    text->Single("process_resident_memory_bytes", Kind::kGauge,
                 "Resident memory size, in bytes.",
                 static_cast<double>(resident * page_bytes));
  }
  std::error_code error;
  size_t open = 0;
  for (std::filesystem::directory_iterator files("/proc/self/fd", error), end;
       !error && files != end; files.increment(error)) {
    ++open;
  }
  if (open > 0) {
    text->Single("process_open_fds", Kind::kGauge,
                 "Number of open file descriptors, including connections.",
                 static_cast<double>(open));
  }
  rlimit limit = {};
  if (getrlimit(RLIMIT_NOFILE, &limit) == 0) {
    text->Single("process_max_fds", Kind::kGauge,
                 "Maximum number of open file descriptors.",
                 static_cast<double>(limit.rlim_cur));
  }
}

}  // namespace trireme
