// FlushThread flushes a node's store. It is a thread of its own, because on a
// full disk it waits for space that expiry may make. It also moves records that
// outlive their partition, for the same reason.
//
// Owned by a Node.
#ifndef TRIREME_SERVER_DAEMON_FLUSH_THREAD_H_
#define TRIREME_SERVER_DAEMON_FLUSH_THREAD_H_

#include <atomic>
#include <memory>
#include <string>

#include "server/daemon/background_parts.h"
#include "storage/base/machine.h"

namespace trireme {

class FlushThread {
 public:
  explicit FlushThread(const BackgroundParts& node) : node_(node) {}

  void Start(const std::string& name) {
    thread_ = Machine::Current().StartThread(name, [this] { Run(); });
  }
  void Join() { thread_.reset(); }
  // See Node::AwaitFlush. Thread-safe.
  bool AwaitFlush(absl::Duration timeout);

 private:
  void Run();
  // True if it has moved a partition.
  absl::StatusOr<bool> KeepRaised();

  const BackgroundParts node_;
  // Calls of AwaitFlush, and how many of them preceded the last flush.
  std::atomic<uint64_t> flushes_requested_ = 0;
  std::atomic<uint64_t> flushes_served_ = 0;
  std::unique_ptr<Thread> thread_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_DAEMON_FLUSH_THREAD_H_
