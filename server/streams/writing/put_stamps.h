// Turns the numbers of an exactly-once put into the stamp of one shard's batch
// (docs/internals/decisions/0009). These are pure functions.
#ifndef TRIREME_SERVER_STREAMS_WRITING_PUT_STAMPS_H_
#define TRIREME_SERVER_STREAMS_WRITING_PUT_STAMPS_H_

#include <cstdint>
#include <memory>
#include <span>

#include "absl/status/status.h"
#include "server/base/api/api.h"
#include "storage/base/producer_stamp.h"

namespace trireme {

struct BatchRoute {
  ShardIndex shard;
  bool names_shards = false;  // PutEntry::shard is of this stream.
  bool enforces_order = false;
};

// `batch` has the places in `records` of those that go to the shard.
std::shared_ptr<const ProducerStamp> StampOf(const PutProducer& producer,
                                             std::span<const PutEntry> records,
                                             std::span<const uint32_t> batch,
                                             const BatchRoute& route);

inline bool IsInWrongShard(const PutEntry& entry, ShardIndex shard) {
  return entry.only_shard.value_or(shard) != shard;
}
// The error of such a record.
absl::Status WrongShard(const PutEntry& entry, const Stream& stream);

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_WRITING_PUT_STAMPS_H_
