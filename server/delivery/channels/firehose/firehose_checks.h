// Whether this node can run a delivery stream. The row may come from the API or
// from a backup.
#ifndef TRIREME_SERVER_DELIVERY_CHANNELS_FIREHOSE_FIREHOSE_CHECKS_H_
#define TRIREME_SERVER_DELIVERY_CHANNELS_FIREHOSE_FIREHOSE_CHECKS_H_

#include "absl/status/status.h"
#include "server/base/api/channel_places.h"
#include "trireme/internal/channel_rows.pb.h"

namespace trireme {

// Errors: InvalidArgumentException.
absl::Status CheckDeliveryStream(const v1::ChannelRow& row,
                                 const ChannelPlaces& places);

}  // namespace trireme

#endif  // TRIREME_SERVER_DELIVERY_CHANNELS_FIREHOSE_FIREHOSE_CHECKS_H_
