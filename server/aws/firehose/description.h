// The response of DescribeDeliveryStream.
#ifndef TRIREME_SERVER_AWS_FIREHOSE_DESCRIPTION_H_
#define TRIREME_SERVER_AWS_FIREHOSE_DESCRIPTION_H_

#include "absl/strings/string_view.h"
#include "server/aws/firehose/destination_settings.h"
#include "server/aws/protocol/message_writer.h"
#include "server/base/api/channel_api.h"
#include "server/broker/broker.h"

namespace trireme {

// A delivery stream has exactly one destination.
inline constexpr absl::string_view kDestinationId =
    "destinationId-000000000001";

absl::string_view DeliveryStreamTypeOf(const Channel& channel);
// Writes a DeliveryStreamDescription. Null `destination` leaves it out.
void WriteDeliveryStream(Broker& broker, const Channel& channel,
                         const DestinationSettings* destination,
                         MessageWriter* writer);

}  // namespace trireme

#endif  // TRIREME_SERVER_AWS_FIREHOSE_DESCRIPTION_H_
