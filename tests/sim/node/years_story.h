// The node simulator's story of a cluster that grows old
// (docs/internals/testing.md#the-simulation-of-years).
#ifndef TRIREME_TESTS_SIM_NODE_YEARS_STORY_H_
#define TRIREME_TESTS_SIM_NODE_YEARS_STORY_H_

#include <cstdint>

#include "tests/sim/node/node_story.h"

namespace trireme::sim {

// As RunStory, for so many days.
StoryResult RunYears(uint64_t seed, uint32_t days, bool trace);

}  // namespace trireme::sim

#endif  // TRIREME_TESTS_SIM_NODE_YEARS_STORY_H_
