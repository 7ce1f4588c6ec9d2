// What one seed of the node simulator does
// (docs/internals/testing.md#the-node-simulator).
#ifndef TRIREME_TESTS_SIM_NODE_NODE_STORY_H_
#define TRIREME_TESTS_SIM_NODE_NODE_STORY_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace trireme::sim {

struct StoryResult {
  std::vector<std::string> failures;
  uint64_t trace_hash = 0;                 // Equal for equal runs.
  std::map<std::string, uint64_t> counts;  // What the run has covered.
};

// Frees nothing: call it once, in a process that then exits. With `trace` it
// prints every event and the nodes' logs.
StoryResult RunStory(uint64_t seed, bool trace);

}  // namespace trireme::sim

#endif  // TRIREME_TESTS_SIM_NODE_NODE_STORY_H_
