// node_swarm runs seeds of the node simulator and reports those that fail
// (docs/internals/testing.md#the-node-simulator).
#include <algorithm>
#include <cinttypes>
#include <cstdio>
#include <map>
#include <string>
#include <thread>

#include "CLI/CLI.hpp"
#include "tests/sim/node/node_swarm.h"

namespace {

constexpr size_t kFailuresShown = 3;  // Of one seed.
constexpr uint64_t kProgressPeriod = 500;

}  // namespace

int main(int argc, char** argv) {
  trireme::sim::SwarmOptions options;
  options.jobs = std::max(1u, std::thread::hardware_concurrency());
  bool keeps_going = false;
  bool prints_hashes = false;
  CLI::App app(
      "Simulates whole Trireme nodes under faults and checks their readers.");
  app.add_option("--seed", options.first_seed, "The first seed.");
  app.add_option("--seeds", options.seeds, "How many seeds to run.");
  app.add_option("--jobs", options.jobs, "How many seeds to run concurrently.")
      ->check(CLI::PositiveNumber);
  app.add_option("--days", options.days,
                 "Let a cluster grow so old, instead of the usual faults.");
  app.add_flag("--trace", options.trace,
               "Print every event and the nodes' logs.");
  app.add_flag("--keep-going", keeps_going,
               "Continue after a seed has failed.");
  app.add_flag("--hashes", prints_hashes,
               "Print the hash of each seed's trace.");
  CLI11_PARSE(app, argc, argv);
  if (options.trace) options.jobs = 1;

  uint64_t passed = 0;
  uint64_t failed = 0;
  std::map<std::string, uint64_t> counts;
  trireme::sim::RunStories(
      options, [&](uint64_t seed, const trireme::sim::StoryResult& result) {
        for (const auto& [what, count] : result.counts) counts[what] += count;
        if (prints_hashes)
          std::printf("seed %" PRIu64 ": %016" PRIx64 "\n", seed,
                      result.trace_hash);
        for (size_t i = 0; i < std::min(result.failures.size(), kFailuresShown);
             ++i)
          std::printf("seed %" PRIu64 " FAILED %s\n", seed,
                      result.failures[i].c_str());
        ++(result.failures.empty() ? passed : failed);
        if (options.days != 0 || (passed + failed) % kProgressPeriod == 0)
          std::fprintf(stderr, "%" PRIu64 " of %" PRIu64 " seeds\n",
                       passed + failed, options.seeds);
        return keeps_going || failed == 0;
      });
  for (const auto& [what, count] : counts)
    std::printf("%12" PRIu64 " %s\n", count, what.c_str());
  std::printf("%" PRIu64 " seeds passed, %" PRIu64 " failed\n", passed, failed);
  if (failed > 0) std::puts("Replay one with --seed N --trace.");
  return failed == 0 ? 0 : 1;
}
