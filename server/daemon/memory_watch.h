// MemoryWatch has the process give back memory that it has freed, before that
// makes it larger than its configuration allows (`memory`). malloc keeps it for
// whoever asks next, which is quicker, and costs nothing while there is enough.
//
// Owned by the daemon; a thread of its own.
#ifndef TRIREME_SERVER_DAEMON_MEMORY_WATCH_H_
#define TRIREME_SERVER_DAEMON_MEMORY_WATCH_H_

#include <cstdint>
#include <memory>
#include <string>

#include "storage/base/machine.h"
#include "storage/base/monotonic_event.h"

namespace trireme {

// For the log and for --check-config: "2048 MiB (the default)".
std::string DescribeMemoryLimit(uint64_t bytes, bool is_default);

class MemoryWatch {
 public:
  // Before other threads are started, which then share their free memory. It
  // logs the limit.
  MemoryWatch(uint64_t bytes_max, bool is_default);
  ~MemoryWatch();
  MemoryWatch(const MemoryWatch&) = delete;

 private:
  void Run();

  const uint64_t bytes_max_;  // Set at construction.
  MonotonicEvent stop_;
  std::unique_ptr<Thread> thread_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_DAEMON_MEMORY_WATCH_H_
