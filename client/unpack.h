// The user records in what Producers write: decompressed and de-aggregated.
#ifndef TRIREME_CLIENT_UNPACK_H_
#define TRIREME_CLIENT_UNPACK_H_

#include <cstdint>
#include <vector>

#include "absl/status/status.h"
#include "client/hash_key.h"
#include "client/user_record.h"
#include "trireme/v1/records.pb.h"

namespace trireme::client {

// Appends them in order; `range` is of the shard that `record` was read from,
// or null (client/internal/format/aggregation.h). A few bytes may become many:
// unpack one record after the other, not a page at once. Each user record gets
// the headers of `record`. Errors: ResourceExhausted (DecompressedTooLarge),
// and nothing is appended.
absl::Status Unpack(v1::Record record, const HashKeyRange* range,
                    std::vector<UserRecord>* to);
// The same. It adds the number of user records that it leaves out to `resent`.
// A zstd frame that no Producer has marked as its own is decompressed only with
// `decompress_all`.
absl::Status Unpack(v1::Record record, const HashKeyRange* range,
                    std::vector<UserRecord>* to, uint64_t* resent,
                    bool decompress_all = false);

}  // namespace trireme::client

#endif  // TRIREME_CLIENT_UNPACK_H_
