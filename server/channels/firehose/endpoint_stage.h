// EndpointStage sends records to an HTTP endpoint in Firehose's protocol
// (docs/guides/firehose.md#deliver-to-an-http-endpoint).
#ifndef TRIREME_SERVER_CHANNELS_FIREHOSE_ENDPOINT_STAGE_H_
#define TRIREME_SERVER_CHANNELS_FIREHOSE_ENDPOINT_STAGE_H_

#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "server/api/channel_api.h"
#include "server/channels/batch_memory.h"
#include "server/channels/delivery_tools.h"
#include "server/channels/firehose/failed_records.h"
#include "server/channels/firehose/held_record.h"
#include "server/channels/firehose/record_stage.h"
#include "storage/objects/curl_connection.h"

namespace trireme {

// Nothing if the response acknowledges the request.
std::optional<RecordFailure> FailureOfResponse(const S3Answer& response,
                                               absl::string_view request_id);

class EndpointStage : public RecordStage {
 public:
  // All must outlive it.
  EndpointStage(const Channel& channel, const DeliveryTools& tools,
                FailedRecords* failed)
      : channel_(channel),
        endpoint_(channel.firehose()->endpoint()),
        tools_(tools),
        failed_(failed),
        request_memory_(tools.memory) {}

  absl::Status Add(const ChannelRecord& record) override;
  absl::Status Finish() override;

 private:
  absl::Status Flush();
  absl::StatusOr<std::string> Body(absl::string_view request_id) const;
  absl::StatusOr<CurlRequest> Request(absl::string_view request_id) const;
  // Returns the last failure if no attempt succeeds in time.
  absl::StatusOr<std::optional<RecordFailure>> Send(
      const CurlRequest& request, absl::string_view request_id);

  // Set at construction.
  const Channel& channel_;
  const v1::FirehoseEndpoint& endpoint_;
  const DeliveryTools& tools_;
  FailedRecords* const failed_;

  CurlConnection connection_;
  // The records of the next request, and their size in its body.
  std::vector<HeldRecord> records_;
  size_t body_bytes_ = 0;
  BatchMemory::Charge request_memory_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_CHANNELS_FIREHOSE_ENDPOINT_STAGE_H_
