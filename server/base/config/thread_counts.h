// How many threads a node has for the work that grows with its traffic
// (docs/reference/configuration.md#threads).
#ifndef TRIREME_SERVER_BASE_CONFIG_THREAD_COUNTS_H_
#define TRIREME_SERVER_BASE_CONFIG_THREAD_COUNTS_H_

#include <cstdint>

namespace trireme {

struct ThreadCounts {
  static constexpr uint32_t kMax = 64;  // Of each kind.

  // `memory` is the node's limit in bytes. A small one lowers the counts,
  // because each thread has buffers of its own.
  static ThreadCounts For(uint32_t cores, uint64_t memory);

  uint32_t http = 0;
  uint32_t read = 0;
  uint32_t wake = 0;
  uint32_t workers = 0;  // Of each kind (server/daemon/node.h).
};

// The cores that the process may run on, or what TRIREME_CORES says.
uint32_t AvailableCores();

}  // namespace trireme

#endif  // TRIREME_SERVER_BASE_CONFIG_THREAD_COUNTS_H_
