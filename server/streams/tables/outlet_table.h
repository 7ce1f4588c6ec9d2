// OutletTable shows the queues, or the channels, that the cluster keeps, in a
// table of the meta group (docs/internals/storage-format.md#queues), as this
// node has applied it; and changes a row of it.
//
// Holds nothing; the tables must outlive it. Thread-safe; nothing blocks.
#ifndef TRIREME_SERVER_STREAMS_TABLES_OUTLET_TABLE_H_
#define TRIREME_SERVER_STREAMS_TABLES_OUTLET_TABLE_H_

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "server/base/api/channel_api.h"
#include "server/base/api/queue_api.h"
#include "server/base/api/request_context.h"
#include "server/base/api/task.h"
#include "server/streams/tables/table_operations.h"

namespace trireme {

// `Outlet`: Queue or Channel.
template <typename Outlet>
class OutletTable {
 public:
  using Row = decltype(Outlet::row);
  // Changes the row; an error instead keeps it as it is.
  using Change = std::function<absl::Status(Row*)>;

  explicit OutletTable(TableOperations* tables) : tables_(tables) {}

  std::optional<Outlet> Find(absl::string_view id) const;
  std::optional<Outlet> FindNamed(absl::string_view name) const;
  std::vector<Outlet> List() const;  // By id.
  // Other rows of the table. `prefix` ends with a slash.
  std::vector<FoundItem> ItemsBelow(absl::string_view prefix) const;

  // Errors: kResourceInUse when the name is taken, those of `check`, which is
  // asked with all there are.
  using Check = std::function<absl::Status(const std::vector<Outlet>&)>;
  Task<absl::Status> Add(Outlet outlet, Check check,
                         RequestContext context) const;
  // Errors: kResourceNotFound, those of `change`.
  Task<absl::Status> Update(std::string id, Change change,
                            RequestContext context) const;
  // With what it has besides, at these keys. OK when there is none.
  Task<absl::Status> Remove(Outlet outlet, std::vector<std::string> keys,
                            RequestContext context) const;
  Task<absl::Status> RemoveItems(std::vector<std::string> keys,
                                 RequestContext context) const;

 private:
  TableOperations* const tables_;
};

using QueueTable = OutletTable<Queue>;
using ChannelTable = OutletTable<Channel>;

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_TABLES_OUTLET_TABLE_H_
