// Opens the batches of a put that its producer has encoded
// (docs/internals/write-path.md#3-validate-route-and-encode). They come from
// outside, and a malformed one in the log would block every reader of its
// shard.
#ifndef TRIREME_SERVER_STREAMS_WRITING_ENCODED_BATCHES_H_
#define TRIREME_SERVER_STREAMS_WRITING_ENCODED_BATCHES_H_

#include <cstdint>
#include <span>

#include "absl/status/status.h"
#include "server/base/api/api.h"

namespace trireme {

// The size of the request's records as they are encoded, without compression.
uint64_t EncodedBytesOf(const PutRecordsRequest& request);

// Expands and checks the encoded batches, and completes their entries. It
// allocates up to EncodedBytesOf. Errors: InvalidArgument, and those of
// CheckRecordShapes.
absl::Status OpenEncodedBatches(PutRecordsRequest* request);

// The opened batch that has exactly the records with these ascending indexes,
// or null.
const EncodedPutBatch* FindEncodedBatch(const PutRecordsRequest& request,
                                        std::span<const uint32_t> records);

// Whether to store the batch's frame instead of its records.
bool IsFrameWorthStoring(const EncodedPutBatch& batch);

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_WRITING_ENCODED_BATCHES_H_
