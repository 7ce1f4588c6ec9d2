#include "tests/sim/node/node_swarm.h"

#include <poll.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "nlohmann/json.hpp"
#include "proto/common/check.h"
#include "spdlog/spdlog.h"
#include "storage/base/hash_key.h"
#include "tests/sanitizers/slowdown.h"
#include "tests/sim/node/years_story.h"
#include "tests/sim/sim_fleet.h"

namespace trireme::sim {
namespace {

// Of processor time. A seed takes well under a second, unless something spins.
constexpr rlim_t kSecondsMax = 30;

struct Child {
  uint64_t seed = 0;
  pid_t process = 0;
  int pipe = 0;
};

[[noreturn]] void RunInChild(uint64_t seed, const SwarmOptions& options,
                             int pipe) {
  const bool trace = options.trace;
  const rlim_t seconds = (kSecondsMax + options.days) * kSlowdown;
  const rlimit limit{seconds, seconds};
  ::setrlimit(RLIMIT_CPU, &limit);
  // So that the trace is complete when the server crashes.
  if (trace) std::setvbuf(stdout, nullptr, _IOLBF, 0);
  spdlog::set_level(trace ? spdlog::level::info : spdlog::level::off);
  spdlog::set_pattern("             log: %v");
  const StoryResult result = options.days == 0
                                 ? RunStory(seed, trace)
                                 : RunYears(seed, options.days, trace);
  const std::string text =
      nlohmann::json::array({result.failures, result.trace_hash, result.counts})
          .dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
  const bool is_written = ::write(pipe, text.data(), text.size()) ==
                          static_cast<ssize_t>(text.size());
  std::fflush(stdout);
  ::_exit(is_written ? 0 : 1);
}

Child StartChild(uint64_t seed, const SwarmOptions& options) {
  std::array<int, 2> ends{};
  CHECK(::pipe(ends.data()) == 0, std::strerror(errno));
  std::fflush(nullptr);
  const pid_t process = ::fork();
  CHECK(process >= 0, std::strerror(errno));
  if (process == 0) RunInChild(seed, options, ends[1]);
  ::close(ends[1]);
  return {seed, process, ends[0]};
}

// Blocks until some child has its result, and returns that child's index.
ptrdiff_t FirstToFinish(const std::vector<Child>& children) {
  std::vector<pollfd> pipes;
  pipes.reserve(children.size());
  for (const Child& child : children) pipes.push_back({child.pipe, POLLIN, 0});
  CHECK(::poll(pipes.data(), pipes.size(), /*timeout=*/-1) > 0,
        std::strerror(errno));
  return std::find_if(pipes.begin(), pipes.end(),
                      [](const pollfd& one) { return one.revents != 0; }) -
         pipes.begin();
}

StoryResult AwaitChild(const Child& child) {
  std::string text;
  std::array<char, 4096> buffer{};
  for (ssize_t got = 0;
       (got = ::read(child.pipe, buffer.data(), buffer.size())) > 0;)
    text.append(buffer.data(), static_cast<size_t>(got));
  ::close(child.pipe);
  int status = 0;
  CHECK(::waitpid(child.process, &status, 0) == child.process,
        std::strerror(errno));
  StoryResult result;
  if (status != 0) {
    result.failures.push_back(absl::StrCat(
        "crash: ", WIFSIGNALED(status) ? ::strsignal(WTERMSIG(status))
                                       : "the process failed"));
    return result;
  }
  const nlohmann::json fields = nlohmann::json::parse(text);
  fields[0].get_to(result.failures);
  fields[1].get_to(result.trace_hash);
  fields[2].get_to(result.counts);
  return result;
}

}  // namespace

void RunStories(
    const SwarmOptions& options,
    absl::FunctionRef<bool(uint64_t seed, const StoryResult&)> take) {
  // Both only make the runs quicker: OpenSSL initializes itself once, and the
  // order of locks is not tracked.
  HashPartitionKey("");
  SkipDeadlockDetection();
  std::vector<Child> running;
  std::map<uint64_t, StoryResult> finished;  // Ahead of their turn.
  uint64_t next_seed = options.first_seed;
  uint64_t started = 0;
  bool goes_on = true;
  while (true) {
    while (goes_on && started < options.seeds && running.size() < options.jobs)
      running.push_back(StartChild(options.first_seed + started++, options));
    if (running.empty()) return;
    const auto child = running.begin() + FirstToFinish(running);
    finished[child->seed] = AwaitChild(*child);
    running.erase(child);
    for (; goes_on && finished.contains(next_seed); ++next_seed)
      goes_on = take(next_seed, finished.extract(next_seed).mapped());
  }
}

}  // namespace trireme::sim
