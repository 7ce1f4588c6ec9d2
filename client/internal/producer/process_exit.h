// What becomes of producers when their process exits or forks. Any thread.
#ifndef TRIREME_CLIENT_INTERNAL_PRODUCER_PROCESS_EXIT_H_
#define TRIREME_CLIENT_INTERNAL_PRODUCER_PROCESS_EXIT_H_

#include <functional>

#include "absl/strings/string_view.h"

namespace trireme::client {

// Prints the message, and turns this process's exit code 0 into 1.
void ReportLoss(absl::string_view message);

// Whether this thread runs a producer's callbacks, and so cannot wait for them.
inline thread_local bool is_producer_thread = false;

// If the process exits with 0 while this object exists, `on_exit` is called.
class ExitHook {
 public:
  explicit ExitHook(std::function<void()> on_exit);
  ~ExitHook();
  ExitHook(const ExitHook&) = delete;
  ExitHook& operator=(const ExitHook&) = delete;

  // It was created before a fork, by the parent. Then it is never called.
  bool is_inherited() const;

 private:
  struct Registry;

  static Registry*& Current();
  static void RunAll(int code, void*);

  // Set at construction.
  const std::function<void()> on_exit_;
  Registry* const registry_;
};

}  // namespace trireme::client

#endif  // TRIREME_CLIENT_INTERNAL_PRODUCER_PROCESS_EXIT_H_
