// TableOperations keeps tables of items in the meta group
// (docs/internals/decisions/0012). What is read here is what this node has
// applied: after Refresh, all that had been acknowledged anywhere before. Every
// change is a command that can name the versions it was planned on.
//
// Owned by the Broker; thread-safe; nothing blocks. Callbacks come on the
// broker's pool.
#ifndef TRIREME_SERVER_STREAMS_TABLES_TABLE_OPERATIONS_H_
#define TRIREME_SERVER_STREAMS_TABLES_TABLE_OPERATIONS_H_

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "replication/replicas.h"
#include "server/base/api/api.h"
#include "server/base/api/router.h"
#include "server/base/api/table_api.h"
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
  using StatusDone = absl::AnyInvocable<void(absl::Status)>;
  // What to write to a table as it is now; `table` of each write is set later.
  using Planner =
      std::function<absl::StatusOr<std::vector<TableWrite>>(const FoundTable&)>;

  // All pointers must outlive it. Changes of schemas can take seconds to plan,
  // so they are planned on `schema_pool` unless that is null.
  TableOperations(const ItemTableSet* tables, Router* router,
                  Replicas* replicas, WorkPool* pool, Clock* clock,
                  const TableQuota& quota, WorkPool* schema_pool = nullptr)
      : tables_(tables),
        router_(router),
        replicas_(replicas),
        pool_(pool),
        schema_pool_(schema_pool),
        clock_(clock),
        quota_(quota) {}

  const Account& account() const { return router_->account(); }
  Clock* clock() const { return clock_; }
  const TableQuota& quota() const { return quota_; }

  // What is read here after `done` was called with OK is fresh.
  void Refresh(absl::Duration timeout, StatusDone done) {
    router_->Refresh(timeout, std::move(done));
  }
  Router& router() const { return *router_; }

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
  void Create(absl::string_view name, std::string definition,
              absl::Duration timeout, Done<FoundTable> done);
  // One of the cluster's own, fresh; it is made when there is none.
  void OpenOwn(absl::string_view name, absl::Duration timeout,
               Done<FoundTable> done);
  // Changes one of the cluster's own: plans, and writes that if all is still as
  // it was planned on; plans anew else. Errors: also the planner's.
  void ChangeOwn(absl::string_view name, Planner planner,
                 absl::Duration timeout, StatusDone done);
  // False: the table has another version by now. Errors: kResourceNotFound.
  void Update(TableNumber table, ItemVersion version, std::string definition,
              absl::Duration timeout, Done<bool> done);
  void Delete(TableNumber table, ItemVersion version, absl::Duration timeout,
              Done<bool> done);
  // All or nothing. Answered with the items that have other versions; when
  // there are none, all is written. Errors: kResourceNotFound when a table is
  // not there (any more), kLimitExceeded.
  void Write(const std::vector<TableWrite>& writes, absl::Duration timeout,
             Done<std::vector<WriteConflict>> done);

 private:
  using Replied = absl::AnyInvocable<void(absl::StatusOr<std::string>)>;
  // One change until it is made: others' may come in between.
  struct OwnChange {
    std::string name;
    Planner planner;
    absl::Duration deadline;  // Monotonic.
    StatusDone done;
  };

  void Try(const std::shared_ptr<OwnChange>& change);
  void PlanAndWrite(const std::shared_ptr<OwnChange>& change,
                    const FoundTable& table);
  void Change(v1::TableCommand command, absl::Duration timeout,
              Done<bool> done);
  void Propose(v1::TableCommand command, absl::Duration timeout, Replied done);

  // Set at construction.
  const ItemTableSet* const tables_;
  Router* const router_;
  Replicas* const replicas_;
  WorkPool* const pool_;
  WorkPool* const schema_pool_;
  Clock* const clock_;
  const TableQuota quota_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_TABLES_TABLE_OPERATIONS_H_
