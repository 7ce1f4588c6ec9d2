// ChannelPositions reads and changes how far the shards of a channel are
// delivered (docs/internals/storage-format.md#channels). It reads what this
// node has applied.
//
// It holds nothing, and the tables must outlive it. Thread-safe.
#ifndef TRIREME_SERVER_DELIVERY_CHANNELS_CHANNEL_POSITIONS_H_
#define TRIREME_SERVER_DELIVERY_CHANNELS_CHANNEL_POSITIONS_H_

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "server/base/api/channel_api.h"
#include "server/delivery/channels/backlog_count.h"
#include "server/streams/tables/table_operations.h"
#include "storage/base/ids.h"
#include "trireme/internal/channel_rows.pb.h"

namespace trireme {

using PositionRows = std::map<ShardIndex, v1::ChannelPositionRow>;
// It may be applied more than once, to a row that others have changed.
using PositionChange = std::function<void(v1::ChannelPositionRow*)>;
using PositionChanges = std::vector<std::pair<ShardIndex, PositionChange>>;

// What has become of a shard's records from one counter up to another.
struct ShardProgress {
  Counter from = 0;
  Counter next = 0;
  uint64_t delivered = 0;
  uint64_t rejected = 0;
  uint64_t expired = 0;
  BacklogCount backlog;  // From `next` on.
};
// It never moves a position back, and applying it twice changes nothing.
PositionChange ChangeFor(ShardProgress progress, absl::Time now);

class ChannelPositions {
 public:
  explicit ChannelPositions(TableOperations* tables) : tables_(tables) {}

  // A shard without a row is delivered from its start.
  v1::ChannelPositionRow Get(const Channel& channel, ShardIndex shard) const;
  PositionRows All(const Channel& channel) const;
  // With those of its source backup.
  std::vector<std::string> KeysOf(const Channel& channel) const;

  // Blocks. After an error, some of the changes may have been made. Errors:
  // kResourceNotFound if the channel is gone.
  absl::Status Change(const Channel& channel,
                      const PositionChanges& changes) const;
  // Removes the rows of expired shards, and adds their totals to that of the
  // newest shard. Blocks.
  absl::Status FoldExpired(const Channel& channel, const Stream& stream) const;

 private:
  std::vector<FoundItem> ItemsOf(const Channel& channel) const;
  absl::StatusOr<std::vector<TableWrite>> Plan(
      TableNumber table, const Channel& channel,
      const PositionChanges& changes) const;

  TableOperations* const tables_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_DELIVERY_CHANNELS_CHANNEL_POSITIONS_H_
