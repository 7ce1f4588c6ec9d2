// Records that come in batches, one a shard, instead of an entry each
// (records.proto, RecordBatch).
#ifndef TRIREME_SERVER_GRPC_MESSAGES_RECORD_BATCHES_H_
#define TRIREME_SERVER_GRPC_MESSAGES_RECORD_BATCHES_H_

#include <span>

#include "absl/status/status.h"
#include "server/base/api/api.h"
#include "trireme/v1/records.pb.h"

namespace trireme {

// Appends what the batch holds, as views into it. InvalidArgument when its
// parts do not fit each other.
absl::Status AppendBatch(const v1::RecordBatch& batch,
                         PutRecordsRequest* request);
// As the batch claims.
size_t RecordCountOf(const v1::RecordBatch& batch);

// Returns how many of `results`, those of one batch, are errors.
int32_t ToMessage(std::span<const PutResult> results,
                  v1::RecordBatchResult* message);
// Returns whether it is an error.
bool ToMessage(const PutResult& result, v1::PutRecordsResult* message);

}  // namespace trireme

#endif  // TRIREME_SERVER_GRPC_MESSAGES_RECORD_BATCHES_H_
