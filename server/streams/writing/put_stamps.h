// Turns the numbers of an exactly-once put into the stamp of one shard's batch
// (docs/internals/decisions/0009). These are pure functions.
#ifndef TRIREME_SERVER_STREAMS_WRITING_PUT_STAMPS_H_
#define TRIREME_SERVER_STREAMS_WRITING_PUT_STAMPS_H_

#include <cstdint>
#include <memory>
#include <span>

#include "absl/status/status.h"
#include "server/base/api/api.h"
#include "server/base/api/range_digest.h"
#include "storage/base/producer_stamp.h"

namespace trireme {

struct BatchRoute {
  const Shard* shard = nullptr;
  bool names_shards = false;   // PutEntry::shard is of this stream.
  bool archives_idle = false;  // As in ProducerStamp.
};

// `batch` has the places in `records` of those that go to the shard.
std::shared_ptr<const ProducerStamp> StampOf(const PutProducer& producer,
                                             std::span<const PutEntry> records,
                                             std::span<const uint32_t> batch,
                                             const BatchRoute& route);

inline bool HasExpectedRange(const PutEntry& entry, const Shard& shard) {
  return entry.range_digest == 0 ||
         entry.range_digest == RangeDigest(shard.range);
}
inline bool IsInWrongShard(const PutEntry& entry, const Shard& shard) {
  return entry.only_shard.has_value() &&
         (entry.only_shard != shard.index || !HasExpectedRange(entry, shard));
}
// The error of such records.
absl::Status WrongShard(const PutEntry& entry, const Stream& stream);
// The error of a record that must not overtake a failed one during a reshard.
absl::Status NotRerouted(const Stream& stream);

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_WRITING_PUT_STAMPS_H_
