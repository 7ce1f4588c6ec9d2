#include "server/delivery/channels/buffer_gauge.h"

#include <utility>

namespace trireme {

bool BufferGauge::Reaches(uint64_t bytes,
                          const std::vector<WaitingShard>& shards,
                          const Stream& stream, const ShardFeed& feed) {
  const std::map<ShardIndex, Measured> before = std::exchange(measured_, {});
  uint64_t total = 0;
  for (const WaitingShard& waiting : shards) {
    const Shard* const shard = stream.FindShard(waiting.index);
    if (shard == nullptr) continue;
    const auto known = before.find(waiting.index);
    Measured& one = measured_[waiting.index];
    one = known != before.end() && known->second.from == waiting.position
              ? known->second
              : Measured{waiting.position, waiting.position, 0};
    for (bool has_moved = true; has_moved && total + one.bytes < bytes;) {
      const Counter from = one.next;
      one.bytes += feed.Measure(*shard, &one.next);
      has_moved = one.next > from;
    }
    total += one.bytes;
  }
  return total >= bytes;
}

}  // namespace trireme
