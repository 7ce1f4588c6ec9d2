// Runs seeds of the node simulator, each in a child process. So a crash of the
// server names its seed, and the memory of killed nodes is returned.
#ifndef TRIREME_TESTS_SIM_NODE_NODE_SWARM_H_
#define TRIREME_TESTS_SIM_NODE_NODE_SWARM_H_

#include <cstdint>

#include "absl/functional/function_ref.h"
#include "tests/sim/node/node_story.h"

namespace trireme::sim {

struct SwarmOptions {
  uint64_t first_seed = 1;
  uint64_t seeds = 1;
  unsigned jobs = 1;  // How many run at a time.
  bool trace = false;
  uint32_t days = 0;  // Of the story of years. 0: the story of faults.
};

// Calls `take` with each result, in the order of the seeds, until it returns
// false. The calling process must not have started any thread.
void RunStories(
    const SwarmOptions& options,
    absl::FunctionRef<bool(uint64_t seed, const StoryResult&)> take);

}  // namespace trireme::sim

#endif  // TRIREME_TESTS_SIM_NODE_NODE_SWARM_H_
