// StreamUsageMeter reports the size and the write rate of streams, summed over
// all cells. It measures this node's own cell, and makes one call to each other
// cell for all the streams together.
//
// Owned by the Broker; thread-safe. It has no state.
#ifndef TRIREME_SERVER_STREAMS_READING_STREAM_USAGE_H_
#define TRIREME_SERVER_STREAMS_READING_STREAM_USAGE_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "absl/time/time.h"
#include "replication/replicas.h"
#include "server/base/api/request_context.h"
#include "server/base/api/task.h"
#include "server/base/api/work_pool.h"
#include "server/base/limits/write_meter.h"
#include "server/streams/reading/remote_logs.h"
#include "storage/base/clock.h"
#include "storage/state/state_machine.h"
#include "trireme/internal/node_calls.pb.h"

namespace trireme {

// A value is absent unless every cell has reported its part.
struct StreamUsage {
  std::optional<uint64_t> size_bytes;  // Of one replica.
  std::optional<uint64_t> disk_bytes;  // The same. See StreamSizes.
  std::optional<WriteMeter::Rate> write_rate;
  // Unlike `size_bytes`, it is never too high. It is the sum of the parts that
  // were reported.
  uint64_t size_bytes_min = 0;
};

// All must outlive the meter.
struct StreamUsageParts {
  const StateMachine* state = nullptr;
  const WriteMeter* written = nullptr;  // Null: rates are not measured.
  const Clock* clock = nullptr;
  const Replicas* replicas = nullptr;
  RemoteLogs* remote = nullptr;  // Null: all groups are here.
  WorkPool* pool = nullptr;      // Waits for the disk and for other cells.
};

class StreamUsageMeter {
 public:
  using Streams = std::vector<std::shared_ptr<const Stream>>;

  explicit StreamUsageMeter(const StreamUsageParts& parts) : parts_(parts) {}

  // Returns one entry for each stream, in order. It uses only a part of the
  // request's time, so that the caller can still respond.
  Task<std::vector<StreamUsage>> Measure(Streams streams,
                                         RequestContext context) const;
  // Blocks, until that monotonic time at most.
  std::vector<StreamUsage> MeasureUntil(const Streams& streams,
                                        absl::Duration deadline) const;

 private:
  const StreamUsageParts parts_;  // Set at construction.
};

// Responds to another node's usage call. Blocks on the disk.
void AnswerUsageCall(const StateMachine& state, const WriteMeter* written,
                     const Clock& clock, const v1::NodeCall& call,
                     v1::NodeReply* reply);

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_READING_STREAM_USAGE_H_
