// EndpointStage sends records to an HTTP endpoint in Firehose's protocol
// (docs/guides/firehose.md#deliver-to-an-http-endpoint), one request at a time.
#ifndef TRIREME_SERVER_DELIVERY_CHANNELS_FIREHOSE_ENDPOINT_STAGE_H_
#define TRIREME_SERVER_DELIVERY_CHANNELS_FIREHOSE_ENDPOINT_STAGE_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "server/delivery/channels/held_record.h"
#include "server/delivery/channels/record_stage.h"
#include "storage/objects/curl_connection.h"

namespace trireme {

// Nothing if the response acknowledges the request.
std::optional<RecordFailure> FailureOfResponse(const S3Answer& response,
                                               absl::string_view request_id);

class EndpointStage : public RecordStage {
 public:
  explicit EndpointStage(BatchParts* batch);

  bool Takes(int64_t arrival_ms) const override;
  absl::Status Add(const ChannelRecord& record) override;
  absl::Status Finish() override;

 private:
  // Nothing if the endpoint has accepted the records.
  using Outcome = absl::StatusOr<std::optional<RecordFailure>>;

  absl::Duration WithinRetention(absl::Duration wanted) const;
  absl::Status Flush();
  std::string IdOfRequest() const;
  absl::StatusOr<std::string> Body(absl::string_view request_id) const;
  absl::StatusOr<CurlRequest> Request(absl::string_view request_id) const;
  Outcome Deliver();
  // `newest` is the arrival of the request's newest record.
  Outcome Retry(const CurlRequest& request, absl::string_view request_id,
                absl::Time newest);
  Outcome Attempt(const CurlRequest& request, absl::string_view request_id);

  // Set at construction.
  BatchParts& batch_;
  const v1::FirehoseEndpoint& endpoint_;
  const DeliveryTools& tools_;
  const uint64_t version_;
  const absl::Duration retry_duration_;
  const absl::Duration interval_;  // A record is due after it.
  const absl::Time overdue_until_;

  CurlConnection connection_;
  // The records of the next request, and their size in its body.
  std::vector<HeldRecord> records_;
  size_t body_bytes_ = 0;
  BatchMemory::Charge request_memory_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_DELIVERY_CHANNELS_FIREHOSE_ENDPOINT_STAGE_H_
