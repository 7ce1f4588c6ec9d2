// TableOperations keeps tables of items in the meta group
// (docs/internals/decisions/0012). What is read here is what this node has
// applied: after Refresh, all that had been acknowledged anywhere before. Every
// change is a command that can name the versions it was planned on.
//
// Owned by the Broker; thread-safe; nothing blocks. Tasks continue on the
// broker's pool.
#ifndef TRIREME_SERVER_STREAMS_TABLES_TABLE_OPERATIONS_H_
#define TRIREME_SERVER_STREAMS_TABLES_TABLE_OPERATIONS_H_

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "replication/replicas.h"
#include "server/base/api/api.h"
#include "server/base/api/request_context.h"
#include "server/base/api/router.h"
#include "server/base/api/table_api.h"
#include "server/base/api/task.h"
#include "server/base/api/work_pool.h"
#include "server/base/limits/limits_profile.h"
#include "server/streams/tables/table_budgets.h"
#include "storage/base/clock.h"
#include "storage/tables/item_table_set.h"

namespace trireme {

namespace v1 {
class TableCommand;
}

class TableOperations {
 public:
  // What to write to a table as it is now; `table` of each write is set later.
  using Planner =
      std::function<absl::StatusOr<std::vector<TableWrite>>(const FoundTable&)>;

  // All pointers must outlive the operations.
  struct Parts {
    const ItemTableSet* tables = nullptr;
    Router* router = nullptr;
    Replicas* replicas = nullptr;
    WorkPool* pool = nullptr;
    // Changes of schemas can take seconds to plan, so they are planned on this
    // pool unless it is null.
    WorkPool* schema_pool = nullptr;
    Clock* clock = nullptr;
    TableQuota quota;
  };

  explicit TableOperations(const Parts& parts) : parts_(parts) {}

  const Account& account() const { return parts_.router->account(); }
  Clock* clock() const { return parts_.clock; }
  const TableQuota& quota() const { return parts_.quota; }

  // What is read here after it has returned OK is fresh.
  Task<absl::Status> Refresh(RequestContext context) {
    co_return co_await parts_.router->Refresh(context);
  }
  Router& router() const { return *parts_.router; }

  // --- as this node knows them ---
  std::optional<FoundTable> Find(absl::string_view name) const;
  std::vector<std::string> Names() const;  // Ascending.
  std::vector<FoundTable> All() const;
  std::optional<StoredItem> Get(TableNumber table, absl::string_view key) const;
  // The same of several, as they are at one moment.
  std::vector<std::optional<StoredItem>> GetAll(
      const std::vector<std::pair<TableNumber, std::string>>& items) const;
  FoundItems List(const ItemRange& range) const;
  TableUsage Usage(TableBudget budget) const;

  // --- changes ---
  // Errors: kResourceInUse, kLimitExceeded.
  Task<absl::StatusOr<FoundTable>> Create(absl::string_view name,
                                          std::string definition,
                                          RequestContext context);
  // One of the cluster's own, fresh; it is made when there is none.
  Task<absl::StatusOr<FoundTable>> OpenOwn(absl::string_view name,
                                           RequestContext context);
  // Changes one of the cluster's own: plans, and writes that if all is still as
  // it was planned on; plans anew else. Errors: also the planner's.
  Task<absl::Status> ChangeOwn(absl::string_view name, Planner planner,
                               RequestContext context);
  // False: the table has another version by now. Errors: kResourceNotFound.
  Task<absl::StatusOr<bool>> Update(TableNumber table, ItemVersion version,
                                    std::string definition,
                                    RequestContext context);
  Task<absl::StatusOr<bool>> Delete(TableNumber table, ItemVersion version,
                                    RequestContext context);
  // All or nothing. Answered with the items that have other versions; when
  // there are none, all is written. Errors: kResourceNotFound when a table is
  // not there (any more), kLimitExceeded.
  Task<absl::StatusOr<std::vector<WriteConflict>>> Write(
      std::vector<TableWrite> writes, RequestContext context);

 private:
  Task<absl::StatusOr<bool>> Change(v1::TableCommand command,
                                    RequestContext context);
  // Returns the state machine's reply.
  Task<absl::StatusOr<std::string>> Propose(v1::TableCommand command,
                                            RequestContext context);

  const Parts parts_;  // Set at construction.
};

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_TABLES_TABLE_OPERATIONS_H_
