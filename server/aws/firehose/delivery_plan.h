// Translates a destination's settings to what channels deliver by. A setting
// that is in force either takes effect or is rejected
// (docs/guides/firehose.md#unsupported-settings).
#ifndef TRIREME_SERVER_AWS_FIREHOSE_DELIVERY_PLAN_H_
#define TRIREME_SERVER_AWS_FIREHOSE_DELIVERY_PLAN_H_

#include "absl/status/statusor.h"
#include "server/aws/firehose/destination_settings.h"
#include "server/base/api/resource_names.h"
#include "server/delivery/channels/firehose/delivery_stream_operations.h"

namespace trireme {

// Errors: InvalidArgumentException, which names the setting.
absl::StatusOr<DeliveryStreamDestination> PlanDelivery(
    const DestinationSettings& settings, const Account& account);

}  // namespace trireme

#endif  // TRIREME_SERVER_AWS_FIREHOSE_DELIVERY_PLAN_H_
