// ChannelPositions tells how far the shards of channels are delivered, as this
// node has applied it (docs/storage-format.md#channels), and changes that.
//
// Holds nothing; the tables must outlive it. Thread-safe.
#ifndef TRIREME_SERVER_CHANNELS_CHANNEL_POSITIONS_H_
#define TRIREME_SERVER_CHANNELS_CHANNEL_POSITIONS_H_

#include <functional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "server/api/channel_api.h"
#include "server/tables/table_operations.h"
#include "storage/base/ids.h"
#include "trireme/internal/channel_rows.pb.h"

namespace trireme {

class ChannelPositions {
 public:
  explicit ChannelPositions(TableOperations* tables) : tables_(tables) {}

  v1::ChannelPositionRow Get(const Channel& channel, ShardIndex shard) const;
  std::vector<std::string> KeysOf(const Channel& channel) const;

  // These block. Errors: kResourceInUse when it is not at `from` any more;
  // kResourceNotFound when the channel is gone.
  absl::Status Advance(const Channel& channel, ShardIndex shard, Counter from,
                       Counter next) const;
  // Empty: there is none any more.
  void NoteProblem(const Channel& channel, ShardIndex shard,
                   absl::string_view problem) const;

 private:
  // Changes the row; an error instead keeps it as it is.
  using ChangeRow = std::function<absl::Status(v1::ChannelPositionRow*)>;

  absl::Status Change(const Channel& channel, ShardIndex shard,
                      ChangeRow change) const;

  TableOperations* const tables_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_CHANNELS_CHANNEL_POSITIONS_H_
