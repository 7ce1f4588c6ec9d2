// The lines of error objects (docs/guides/channels.md#rejected-records and
// docs/guides/firehose.md#failed-records).
#ifndef TRIREME_SERVER_DELIVERY_CHANNELS_ERROR_LINE_H_
#define TRIREME_SERVER_DELIVERY_CHANNELS_ERROR_LINE_H_

#include <array>
#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "server/base/api/channel_api.h"
#include "server/delivery/channels/held_record.h"

namespace trireme {

struct RecordFailure {
  enum class Stage { kDecoding, kProcessing, kConversion, kEndpoint };

  std::string Message() const;

  Stage stage;
  absl::string_view code;  // Only delivery streams show it.
  std::string summary;     // It must not quote records, programs or endpoints.
  std::string detail;      // It may, so the channel's status leaves it out.
  uint32_t attempts = 1;
  std::string column = {};  // That a value does not fit.
};

// Firehose's names of the stages, in their order.
inline constexpr std::array<absl::string_view, 4> kErrorOutputTypes = {
    "decompression-failed", "processing-failed", "format-conversion-failed",
    "http-endpoint-failed"};

std::string ErrorLineOf(const ChannelRecord& record, absl::string_view reason);
std::string FirehoseErrorLineOf(const ChannelRecord& record,
                                const RecordFailure& failure,
                                const v1::FirehoseDelivery& settings,
                                const Account& account, absl::Time now);

struct RejectedRecord : HeldRecord {
  std::string reason;  // Only of a channel.
};
// Errors of both: DataLoss.
absl::StatusOr<RejectedRecord> ParseErrorLine(absl::string_view line);
// Some lines of release 0.3 have no key and no sequence number.
absl::StatusOr<RejectedRecord> ParseFirehoseErrorLine(absl::string_view line);

}  // namespace trireme

#endif  // TRIREME_SERVER_DELIVERY_CHANNELS_ERROR_LINE_H_
