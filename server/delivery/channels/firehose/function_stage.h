// FunctionStage collects records in events, and passes on what a Lambda handler
// returns for them, in their original order. Each call has its own thread and
// its own retries.
#ifndef TRIREME_SERVER_DELIVERY_CHANNELS_FIREHOSE_FUNCTION_STAGE_H_
#define TRIREME_SERVER_DELIVERY_CHANNELS_FIREHOSE_FUNCTION_STAGE_H_

#include <atomic>
#include <cstddef>
#include <deque>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "server/delivery/channels/record_stage.h"

namespace trireme {

class FunctionStage : public RecordStage {
 public:
  FunctionStage(BatchParts* batch, RecordStage* next);
  // It cancels the calls that are in flight.
  ~FunctionStage() override;

  bool Takes(int64_t arrival_ms) const override;
  absl::Status Add(const ChannelRecord& record) override;
  absl::Status Finish() override;

 private:
  struct Call;

  size_t call_bytes() const;  // The memory for a full event and its response.
  size_t calls_max() const;
  // Makes `unsent_`, once another call may run.
  absl::Status BeginEvent();
  void SendEvent();
  // Waits for the oldest call, and passes on its results.
  absl::Status PassOnOldest();
  // These run on a call's thread.
  std::string Event(const Call& call) const;
  absl::Status Transform(Call* call) const;

  // Set at construction.
  BatchParts& batch_;
  RecordStage& next_;
  const v1::FirehoseFunction& function_;
  DeliveryTools tools_;  // These also stop when the stage ends.

  std::atomic<bool> is_ending_ = false;
  std::unique_ptr<Call> unsent_;  // May be null.
  std::deque<std::unique_ptr<Call>> sent_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_DELIVERY_CHANNELS_FIREHOSE_FUNCTION_STAGE_H_
