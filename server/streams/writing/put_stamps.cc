#include "server/streams/writing/put_stamps.h"

#include <string>

#include "absl/strings/str_cat.h"
#include "storage/base/errors.h"
#include "storage/base/shard_id.h"

namespace trireme {
namespace {

// 0: none.
uint64_t PredecessorOf(const PutEntry& entry, uint64_t oldest_number,
                       const BatchRoute& route) {
  if (IsInWrongShard(entry, *route.shard)) return Predecessor::kNever;
  if (entry.after_number == 0 || entry.after_number < oldest_number) return 0;
  // The last number of a batch stands for the whole batch only in the shard
  // that it was made for.
  const bool is_rerouted =
      entry.shard.has_value() &&
      (!route.names_shards || entry.shard != route.shard->index ||
       !HasExpectedRange(entry, *route.shard));
  return is_rerouted ? Predecessor::kNever : entry.after_number;
}

}  // namespace

std::shared_ptr<const ProducerStamp> StampOf(const PutProducer& producer,
                                             std::span<const PutEntry> records,
                                             std::span<const uint32_t> batch,
                                             const BatchRoute& route) {
  auto stamp = std::make_shared<ProducerStamp>();
  stamp->producer = std::string(producer.id);
  stamp->epoch = producer.epoch;
  stamp->oldest_number = producer.oldest_number;
  stamp->archives_idle = route.archives_idle;
  stamp->is_transient = route.archives_idle && producer.is_transient;
  stamp->numbers.reserve(batch.size());
  uint64_t previous = 0;
  for (uint32_t i = 0; i < batch.size(); ++i) {
    const PutEntry& entry = records[batch[i]];
    stamp->numbers.push_back(entry.number);
    const uint64_t number = PredecessorOf(entry, producer.oldest_number, route);
    if (number == 0 || number == previous) continue;
    stamp->predecessors.push_back({i, number});
    previous = number;
  }
  return stamp;
}

absl::Status WrongShard(const PutEntry& entry, const Stream& stream) {
  return MakeError(
      ErrorReason::kWrongShard,
      absl::StrCat("the record is meant for ",
                   ShardIdToString(entry.only_shard.value_or(ShardIndex())),
                   ", but the shards of stream '", stream.name,
                   "' have changed; nothing was written, so list them again"));
}

absl::Status NotRerouted(const Stream& stream) {
  return MakeError(
      ErrorReason::kNoLeader,
      absl::StrCat("an earlier record of the request failed while the shards "
                   "of stream '",
                   stream.name,
                   "' were changing; this record was not written, so retry"));
}

}  // namespace trireme
