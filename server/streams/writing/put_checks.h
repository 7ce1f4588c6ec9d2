// What is checked of a put before anything is written
// (docs/reference/contract.md#names-and-values,
// docs/reference/grpc-api.md#putrecords): first the shape
// (ValidationException), then the values.
#ifndef TRIREME_SERVER_STREAMS_WRITING_PUT_CHECKS_H_
#define TRIREME_SERVER_STREAMS_WRITING_PUT_CHECKS_H_

#include <optional>
#include <span>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "server/base/api/api.h"

namespace trireme {

// `why` is an error of proto/common/records/record_headers.h.
absl::Status InvalidHeaders(size_t index, const absl::Status& why);

absl::Status CheckProducerId(absl::string_view id);
absl::Status CheckPutRecordShape(const PutRecordRequest& request);
absl::Status CheckRecordCount(size_t count, size_t records_max);
// Of an encoded batch, it checks only the size and the numbers.
absl::Status CheckPutRecordsShape(const PutRecordsRequest& request);
// The part of that which concerns each record by itself.
absl::Status CheckRecordShapes(std::span<const PutEntry> records);

// Partition keys are optional in AUTO streams only. A ValidationException;
// `is_batch`: of a PutRecords.
absl::Status CheckKeysGiven(const Stream& stream,
                            std::span<const PutEntry> records, bool is_batch);

// A producer's records can be told from copies of them in this stream.
absl::Status CheckTakesNumbers(const Stream& stream);

// Key, data and headers together against the stream's limit.
absl::Status CheckRecordSizes(const Stream& stream,
                              std::span<const PutEntry> records);

// The number is of a shard that the stream, as it is known here, has not (yet).
bool MayNameUnknownShard(absl::string_view ordering, const Stream& stream);
// SequenceNumberForOrdering: the counter that a record of `shard` must come
// after, if it is a number of that shard. One of another shard or stream orders
// nothing. InvalidArgument for what is no number, or of the future.
absl::StatusOr<std::optional<Counter>> OrderingCounter(absl::string_view text,
                                                       const Stream& stream,
                                                       const Shard& shard,
                                                       absl::Time now,
                                                       const Account& account);
absl::Status BadOrderingNumber(absl::string_view text, const Stream& stream,
                               const Account& account);

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_WRITING_PUT_CHECKS_H_
