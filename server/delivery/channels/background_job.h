// BackgroundJob runs one function at a time, on a thread that lasts as long as
// the function. The destructor waits for it.
//
// One thread owns it.
#ifndef TRIREME_SERVER_DELIVERY_CHANNELS_BACKGROUND_JOB_H_
#define TRIREME_SERVER_DELIVERY_CHANNELS_BACKGROUND_JOB_H_

#include <atomic>
#include <memory>
#include <string>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "storage/base/machine.h"

namespace trireme {

class BackgroundJob {
 public:
  bool is_running() const { return is_running_; }

  // Does nothing while the previous function runs.
  void Start(const std::string& name, absl::AnyInvocable<void()> body) {
    if (is_running_) return;
    Join();
    is_running_ = true;
    thread_ = Machine::Current().StartThread(
        name, [this, body = std::move(body)]() mutable {
          body();
          is_running_ = false;
        });
  }
  void Join() { thread_.reset(); }

 private:
  std::atomic<bool> is_running_ = false;
  std::unique_ptr<Thread> thread_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_DELIVERY_CHANNELS_BACKGROUND_JOB_H_
