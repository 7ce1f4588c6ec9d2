// QueueLeases keeps the records that a worker holds invisible to others, by
// extending their visibility timeouts on a thread of its own.
//
// Owned by a QueueWorker; thread-safe. If the process dies, the timeouts end
// and the queue delivers the records again.
#ifndef TRIREME_CLIENT_CLI_QUEUES_QUEUE_LEASES_H_
#define TRIREME_CLIENT_CLI_QUEUES_QUEUE_LEASES_H_

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <thread>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "client/client_class.h"

namespace trireme::cli {

class QueueLeases {
 public:
  using Report = std::function<void(const std::string& problem)>;

  // `client` must outlive it.
  QueueLeases(client::Client& client, std::string queue, uint32_t timeout_s,
              uint32_t retry_delay_s, Report report);
  // Waits until the retries that were asked for have been sent.
  ~QueueLeases();

  void Hold(const v1::QueueRecord& record);
  // Stops extending the record's timeout.
  void Drop(const v1::QueueRecord& record);
  // The same, and makes the record visible after the retry delay.
  void Retry(const v1::QueueRecord& record);

 private:
  // Sequence numbers by receipt handle.
  using Records = std::map<std::string, std::string>;

  void Run();
  void SetVisibility(const Records& records, uint32_t seconds);
  bool HasRetriesOrStops() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    return stops_ || !to_retry_.empty();
  }

  // Set at construction.
  client::Client& client_;
  const std::string queue_;
  const uint32_t timeout_s_;
  const uint32_t retry_delay_s_;
  const Report report_;

  absl::Mutex mu_;
  Records held_ ABSL_GUARDED_BY(mu_);
  Records to_retry_ ABSL_GUARDED_BY(mu_);
  bool stops_ ABSL_GUARDED_BY(mu_) = false;

  std::thread thread_;  // Last, because it uses the other fields.
};

}  // namespace trireme::cli

#endif  // TRIREME_CLIENT_CLI_QUEUES_QUEUE_LEASES_H_
