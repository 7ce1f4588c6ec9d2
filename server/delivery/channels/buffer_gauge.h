// BufferGauge measures the records that are not due yet, by reading each of
// them once. It serves buffers that are too small for an estimate from the
// shards' load.
//
// One thread. Calls block on the log.
#ifndef TRIREME_SERVER_DELIVERY_CHANNELS_BUFFER_GAUGE_H_
#define TRIREME_SERVER_DELIVERY_CHANNELS_BUFFER_GAUGE_H_

#include <cstdint>
#include <map>
#include <vector>

#include "server/delivery/channels/shard_feed.h"
#include "server/delivery/channels/waiting_shards.h"
#include "storage/catalog/catalog.h"

namespace trireme {

class BufferGauge {
 public:
  // Whether the shards have at least `bytes` of data from their positions on.
  bool Reaches(uint64_t bytes, const std::vector<WaitingShard>& shards,
               const Stream& stream, const ShardFeed& feed);

 private:
  struct Measured {
    Counter from = 0;
    Counter next = 0;
    uint64_t bytes = 0;
  };

  std::map<ShardIndex, Measured> measured_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_DELIVERY_CHANNELS_BUFFER_GAUGE_H_
