// FailedRecords writes the failed records of one batch as lines of error
// objects (docs/guides/firehose.md#failed-records).
//
// One thread. Calls block on the bucket.
#ifndef TRIREME_SERVER_CHANNELS_FIREHOSE_FAILED_RECORDS_H_
#define TRIREME_SERVER_CHANNELS_FIREHOSE_FAILED_RECORDS_H_

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "server/channels/channel_record.h"
#include "server/channels/delivery_tools.h"
#include "server/channels/staged_objects.h"

namespace trireme {

struct RecordFailure {
  enum class Stage { kDecompression, kProcessing, kConversion, kEndpoint };

  Stage stage;
  absl::string_view code;
  std::string summary;  // It must not quote records, programs or endpoints.
  std::string detail;   // It may, so the channel's status leaves it out.
  uint32_t attempts = 1;
};

class FailedRecords {
 public:
  // All must outlive it.
  FailedRecords(const v1::FirehoseDelivery& settings,
                const DeliveryTools& tools, StagedObjects* objects)
      : settings_(settings), tools_(tools), objects_(objects) {}

  absl::Status Add(const ChannelRecord& record, const RecordFailure& failure);

  uint64_t count() const { return count_; }
  // Without its detail.
  const std::string& first_reason() const { return first_reason_; }

 private:
  // Set at construction.
  const v1::FirehoseDelivery& settings_;
  const DeliveryTools& tools_;
  StagedObjects* const objects_;

  uint64_t count_ = 0;
  std::string first_reason_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_CHANNELS_FIREHOSE_FAILED_RECORDS_H_
