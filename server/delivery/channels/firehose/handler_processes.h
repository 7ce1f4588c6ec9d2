// HandlerProcesses keeps the processes of a delivery stream's Lambda handler
// between batches. It replaces them after an update of the delivery stream or
// of the program's file.
//
// Thread-safe. Times are on the monotonic clock.
#ifndef TRIREME_SERVER_DELIVERY_CHANNELS_FIREHOSE_HANDLER_PROCESSES_H_
#define TRIREME_SERVER_DELIVERY_CHANNELS_FIREHOSE_HANDLER_PROCESSES_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <string>

#include "absl/base/thread_annotations.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "server/base/api/channel_api.h"
#include "server/delivery/channels/delivery_tools.h"

namespace trireme {

class FunctionPool;
struct Invocation;

class HandlerProcesses {
 public:
  // Errors: NotFound if this node lacks the program, and those of
  // FunctionPool::Invoke.
  absl::StatusOr<Invocation> Invoke(const Channel& channel,
                                    const DeliveryTools& tools,
                                    const std::string& event);
  // The number of calls that may run concurrently.
  size_t concurrency() const { return concurrency_; }
  // The size of the largest recent response.
  size_t response_bytes() const { return response_bytes_; }
  // Fits the processes to the number of this node's shards that have
  // undelivered records.
  void Adjust(size_t shards, absl::Duration now);

 private:
  // These are Firehose's five per shard.
  static constexpr size_t kCallsPerShard = 5;
  static constexpr size_t kCallsMax = 60;

  absl::StatusOr<std::shared_ptr<FunctionPool>> Get(const Channel& channel,
                                                    const DeliveryTools& tools);

  std::atomic<size_t> concurrency_ = kCallsPerShard;
  std::atomic<size_t> response_bytes_ = 0;
  absl::Mutex mu_;
  std::shared_ptr<FunctionPool> pool_ ABSL_GUARDED_BY(mu_);
  uint64_t version_ ABSL_GUARDED_BY(mu_) = 0;
  std::filesystem::file_time_type modified_ ABSL_GUARDED_BY(mu_);
  absl::Duration used_ ABSL_GUARDED_BY(mu_);
};

}  // namespace trireme

#endif  // TRIREME_SERVER_DELIVERY_CHANNELS_FIREHOSE_HANDLER_PROCESSES_H_
