// FunctionStage collects records in events, and passes on what a Lambda handler
// returns for them, in their original order.
#ifndef TRIREME_SERVER_CHANNELS_FIREHOSE_FUNCTION_STAGE_H_
#define TRIREME_SERVER_CHANNELS_FIREHOSE_FUNCTION_STAGE_H_

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "server/api/channel_api.h"
#include "server/channels/batch_memory.h"
#include "server/channels/delivery_tools.h"
#include "server/channels/firehose/failed_records.h"
#include "server/channels/firehose/function_messages.h"
#include "server/channels/firehose/handler_processes.h"
#include "server/channels/firehose/held_record.h"
#include "server/channels/firehose/record_stage.h"

namespace trireme {

class FunctionStage : public RecordStage {
 public:
  // All of them outlive the stage.
  struct Parts {
    const Channel* channel;
    absl::string_view stream_name;
    const DeliveryTools* tools;
    HandlerProcesses* handlers;
    FailedRecords* failed;
    uint64_t* dropped;  // It counts the dropped records.
  };

  FunctionStage(const Parts& parts, std::unique_ptr<RecordStage> next)
      : parts_(parts),
        function_(parts.channel->firehose()->function()),
        next_(std::move(next)),
        event_memory_(parts.tools->memory) {}

  absl::Status Add(const ChannelRecord& record) override;
  absl::Status Finish() override;

 private:
  absl::Status Flush();
  std::string Event() const;
  // If all attempts fail, each record has the last failure as its result.
  absl::StatusOr<std::vector<Transformation>> Transform(uint32_t* attempts);

  // Set at construction.
  const Parts parts_;
  const v1::FirehoseFunction& function_;
  const std::unique_ptr<RecordStage> next_;

  // The records of the next event.
  std::vector<HeldRecord> records_;
  std::vector<std::string> ids_;
  std::string records_json_;
  BatchMemory::Charge event_memory_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_CHANNELS_FIREHOSE_FUNCTION_STAGE_H_
