// RecordStage is one step of a batch. It passes each record to the next stage,
// delivers it, or rejects it. A stage has its own concurrency and retries.
//
// One thread. Calls block. An error ends the batch, and its records wait.
#ifndef TRIREME_SERVER_DELIVERY_CHANNELS_RECORD_STAGE_H_
#define TRIREME_SERVER_DELIVERY_CHANNELS_RECORD_STAGE_H_

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "server/base/api/channel_api.h"
#include "server/delivery/channels/channel_record.h"
#include "server/delivery/channels/delivery_tools.h"
#include "server/delivery/channels/error_line.h"
#include "server/delivery/channels/staged_objects.h"

namespace trireme {

class EndpointOutage;
class HandlerProcesses;

inline constexpr uint64_t kBatchBytesMax = 128U << 20;
// DuckDB fails at 1 GB.
inline constexpr uint64_t kFileRowMemoryMax = 704U << 20;

// What a batch does differently because earlier ones have failed.
struct Precautions {
  // The batch is small, and it rejects the records that the transformer fails
  // on.
  bool isolates = false;
  std::string witness;  // As in FailureIsolation.
  // A Parquet file ends before its rows take more of the writer's memory.
  uint64_t file_row_memory_max = kFileRowMemoryMax;
};

struct BatchTotals {
  uint64_t delivered = 0;
  uint64_t rejected = 0;
  uint64_t dropped = 0;  // By a Lambda handler.
  // Of a delivery stream: why its first rejected record failed.
  std::string rejection = {};
  // As DeliveryHealth::Succeeded takes them.
  bool blamed = false;
  std::string witness = {};
};

// What the stages of one batch share. The pointers outlive the batch.
struct BatchParts {
  absl::Status Reject(const ChannelRecord& record,
                      const RecordFailure& failure);

  const Channel channel;
  const std::string stream_name;
  const absl::Duration retention;
  const DeliveryTools& tools;
  const Precautions precautions;
  HandlerProcesses* const handlers;
  EndpointOutage* const outage;

  StagedObjects* objects = nullptr;
  // Shards are read in the order of their oldest records.
  int64_t first_ms = 0;
  uint64_t events = 0;  // Records, or the events that they contain.
  uint64_t bytes = 0;   // Of those, once they are decoded.
  BatchTotals totals = {};
};

class RecordStage {
 public:
  virtual ~RecordStage() = default;

  // Whether the batch may go on with a record that has this arrival time.
  virtual bool Takes(int64_t /*arrival_ms*/) const { return true; }
  // The records that follow may be newer than what the stage has looked up.
  virtual void OnNewRead() {}
  virtual absl::Status Add(const ChannelRecord& record) = 0;
  // The last call. The earlier stages have finished.
  virtual absl::Status Finish() { return absl::OkStatus(); }
};

}  // namespace trireme

#endif  // TRIREME_SERVER_DELIVERY_CHANNELS_RECORD_STAGE_H_
