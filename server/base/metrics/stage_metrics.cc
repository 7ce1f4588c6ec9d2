#include "server/base/metrics/stage_metrics.h"

#include <unistd.h>

#include <cstdint>
#include <filesystem>
#include <fstream>
#include <map>
#include <sstream>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"

namespace trireme {
namespace {

// The stages that have threads of their own, by how the threads' names begin.
constexpr std::pair<const char*, const char*> kThreadStages[] = {
    {"http", "http"},  {"read", "read"},          {"wake", "wake"},
    {"peer-", "send"}, {"rocksdb:high", "flush"},
};
// In /proc/PID/stat, between the name and the user time.
constexpr int kStatFieldsBeforeTimes = 11;

void AddThreadUsage(std::map<std::string, Crew::Usage>* usage) {
  std::error_code error;
  for (std::filesystem::directory_iterator thread("/proc/self/task", error),
       end;
       !error && thread != end; thread.increment(error)) {
    std::string line;
    std::getline(std::ifstream(thread->path() / "stat"), line);
    for (const auto& [name, stage] : kThreadStages) {
      if (!absl::StrContains(line, absl::StrCat("(", name))) continue;
      std::istringstream fields(line.substr(line.rfind(')') + 1));
      std::string skipped;
      for (int i = 0; i < kStatFieldsBeforeTimes; ++i) fields >> skipped;
      int64_t user = 0;
      int64_t system = 0;
      if (!(fields >> user >> system)) continue;
      (*usage)[stage].cpu +=
          absl::Seconds(user + system) / sysconf(_SC_CLK_TCK);
      ++(*usage)[stage].threads;
    }
  }
}

}  // namespace

void AddStageMetrics(const Crew* crew, MetricText* text) {
  std::map<std::string, Crew::Usage> usage;
  if (crew != nullptr) usage = crew->UsageByStage();
  AddThreadUsage(&usage);
  text->Begin("trireme_stage_cpu_seconds_total", MetricText::Kind::kCounter,
              "CPU time of each `stage` of puts and reads, in seconds.");
  for (const auto& [stage, used] : usage)
    text->Add({{"stage", stage}}, absl::ToDoubleSeconds(used.cpu));
  text->Begin("trireme_stage_threads", MetricText::Kind::kGauge,
              "Number of cores that each `stage` can use.");
  for (const auto& [stage, used] : usage)
    text->Add({{"stage", stage}}, static_cast<double>(used.threads));
}

}  // namespace trireme
