// The user records in a record that was received from a queue
// (docs/guides/queues.md#aggregated-and-compressed-records).
#ifndef TRIREME_CLIENT_UNPACK_QUEUE_RECORD_H_
#define TRIREME_CLIENT_UNPACK_QUEUE_RECORD_H_

#include <vector>

#include "absl/status/statusor.h"
#include "client/user_record.h"
#include "trireme/v1/queues.pb.h"

namespace trireme::client {

// Decompresses and deaggregates `record`; a plain record gives itself. The user
// records share one receipt handle, so acknowledge it after the last of them.
// `decompress_all` and the errors are those of Unpack (client/unpack.h).
absl::StatusOr<std::vector<UserRecord>> UnpackQueueRecord(
    const v1::QueueRecord& record, bool decompress_all = false);

}  // namespace trireme::client

#endif  // TRIREME_CLIENT_UNPACK_QUEUE_RECORD_H_
