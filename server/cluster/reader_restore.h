// ReaderRestore brings back the queues and channels of a restored stream, with
// their IDs and their progress. It blocks.
#ifndef TRIREME_SERVER_CLUSTER_READER_RESTORE_H_
#define TRIREME_SERVER_CLUSTER_READER_RESTORE_H_

#include <functional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "server/base/api/outlets.h"
#include "server/base/api/request_context.h"
#include "server/delivery/channels/channel_operations.h"
#include "server/streams/tables/outlet_table.h"
#include "server/streams/tables/table_operations.h"
#include "storage/tables/item_tables.h"

namespace trireme {

struct RestoredReader {
  std::string name;
  absl::Status outcome;
};

// Why a queue or a channel of this name may not be created. `channel` is null
// for a queue.
using MayCreateReader = std::function<absl::Status(
    const OutletKind& kind, const std::string& name, const Channel* channel)>;

class ReaderRestore {
 public:
  // All pointers must outlive it.
  ReaderRestore(TableOperations* tables, const QueueTable* queues,
                const ChannelTable* channels,
                const ChannelOperations* channel_rules)
      : tables_(tables),
        queues_(queues),
        channels_(channels),
        channel_rules_(channel_rules) {}

  struct Request {
    const ItemTables* backup = nullptr;
    StreamId backed_up_stream;
    StreamId stream;
    MayCreateReader may_create;
  };
  std::vector<RestoredReader> RestoreQueues(const Request& request) const;
  std::vector<RestoredReader> RestoreChannels(const Request& request) const;

 private:
  template <typename Outlet, typename Check>
  std::vector<RestoredReader> RestoreAll(
      const OutletTable<Outlet>& table, const Request& request,
      std::string (*prefix_of)(absl::string_view), Check check) const;
  template <typename Outlet>
  absl::Status Restore(const OutletTable<Outlet>& table, const Outlet& outlet,
                       const KeyedItems& progress) const;
  absl::Status Write(absl::string_view table, const KeyedItems& items,
                     WriteAction action) const;
  RequestContext NewContext() const;

  TableOperations* const tables_;
  const QueueTable* const queues_;
  const ChannelTable* const channels_;
  const ChannelOperations* const channel_rules_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_CLUSTER_READER_RESTORE_H_
