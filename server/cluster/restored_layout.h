// RestoredLayout decides where the logs of a restored stream go. Its records
// keep their sequence numbers in any group, as imported logs. Each open shard
// continues in a new extent, beyond every counter that it had in the backup or
// after an earlier restore.
#ifndef TRIREME_SERVER_CLUSTER_RESTORED_LAYOUT_H_
#define TRIREME_SERVER_CLUSTER_RESTORED_LAYOUT_H_

#include <cstdint>
#include <map>

#include "absl/status/status.h"
#include "storage/base/ids.h"
#include "storage/catalog/catalog.h"

namespace trireme {

class RestoredLayout {
 public:
  // A log stays in its group if that group of `catalog` takes new shards. The
  // times are those of RestoredIndex.
  RestoredLayout(const Stream& backed_up, const Catalog& catalog,
                 int64_t backup_ms, int64_t now_ms);

  // Its ends and shifts are provisional until every open shard is continued.
  const Stream& stream() const { return stream_; }
  GroupId GroupOf(ShardIndex log) const { return groups_.at(log); }

  // What has been imported of an open shard's newest log, as that log counts.
  struct Imported {
    Counter next = 0;
    int64_t last_arrival_ms = 0;  // 0: it has no records.
    LogIndex source_index = 0;    // Of the backup's group.
  };
  // `opened_index` is the entry that opened the shard's new log. Errors:
  // InvalidArgument if too few sequence numbers are left.
  absl::Status Continue(ShardIndex shard, const Imported& imported,
                        LogIndex opened_index);

 private:
  const int64_t backup_ms_;
  const int64_t now_ms_;
  Stream stream_;
  std::map<ShardIndex, GroupId> groups_;  // By log.
};

}  // namespace trireme

#endif  // TRIREME_SERVER_CLUSTER_RESTORED_LAYOUT_H_
