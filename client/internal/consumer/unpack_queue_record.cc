#include "client/unpack_queue_record.h"

#include <cstdint>
#include <utility>

#include "client/status_macros.h"
#include "client/unpack.h"

namespace trireme::client {

absl::StatusOr<std::vector<UserRecord>> UnpackQueueRecord(
    const v1::QueueRecord& record, bool decompress_all) {
  v1::Record stored;
  stored.set_sequence_number(record.sequence_number());
  stored.set_partition_key(record.partition_key());
  stored.set_data(record.data());
  *stored.mutable_headers() = record.headers();
  *stored.mutable_approximate_arrival_timestamp() =
      record.approximate_arrival_timestamp();
  std::vector<UserRecord> records;
  uint64_t resent = 0;
  // Without a hash key range, no aggregate is left out as misrouted: a queue
  // may deliver a job twice, but it must not drop one.
  CLIENT_RETURN_IF_ERROR(
      Unpack(std::move(stored), nullptr, &records, &resent, decompress_all));
  return records;
}

}  // namespace trireme::client
