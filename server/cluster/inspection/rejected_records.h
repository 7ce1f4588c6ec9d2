// Reads a page of a channel's error objects (ReadRejectedRecords).
#ifndef TRIREME_SERVER_CLUSTER_INSPECTION_REJECTED_RECORDS_H_
#define TRIREME_SERVER_CLUSTER_INSPECTION_REJECTED_RECORDS_H_

#include "absl/status/statusor.h"
#include "server/base/api/channel_api.h"
#include "server/delivery/channels/delivery_tools.h"
#include "trireme/v1/inspection.pb.h"

namespace trireme {

// Blocks on the object store until `tools.stops`.
absl::StatusOr<v1::ReadRejectedRecordsResponse> ReadErrorObjects(
    const Channel& channel, const DeliveryTools& tools,
    const v1::ReadRejectedRecordsRequest& request);

}  // namespace trireme

#endif  // TRIREME_SERVER_CLUSTER_INSPECTION_REJECTED_RECORDS_H_
