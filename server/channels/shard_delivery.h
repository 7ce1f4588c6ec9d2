// DeliverShard writes what a shard has into an object of a channel's bucket.
// The records stay in the log until then: nothing is gathered, and whoever goes
// on after a crash begins where the last object ended.
#ifndef TRIREME_SERVER_CHANNELS_SHARD_DELIVERY_H_
#define TRIREME_SERVER_CHANNELS_SHARD_DELIVERY_H_

#include <cstdint>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "server/api/channel_api.h"
#include "server/channels/delivered_objects.h"
#include "server/channels/portion.h"
#include "server/reading/shard_reader.h"

namespace trireme {

struct Delivered {
  Counter next = 0;      // The first record that is not.
  uint64_t records = 0;  // As their producers put them.
  uint64_t refused = 0;  // Of these: they are in the other object.
};
struct DeliveredRange {
  Counter from = 0;
  Counter to = 0;                        // The first that is not of it.
  uint64_t records_max = Portion::kAll;  // Of the stream.
};

// Of the range, 128 MiB or so. All are refused when there is a `problem`.
// Errors: NotHereYet, and those of DeliveredObjects::Finish; nothing is
// delivered then. Blocks.
absl::StatusOr<Delivered> DeliverShard(const ShardReader& reader,
                                       const Channel& channel,
                                       const Stream& stream, const Shard& shard,
                                       const DeliveredRange& range,
                                       const DeliveryTools& tools,
                                       absl::string_view problem = "");

}  // namespace trireme

#endif  // TRIREME_SERVER_CHANNELS_SHARD_DELIVERY_H_
