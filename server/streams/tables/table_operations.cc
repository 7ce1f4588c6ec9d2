#include "server/streams/tables/table_operations.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "server/base/limits/limits.h"
#include "storage/base/errors.h"
#include "trireme/internal/command.pb.h"

namespace trireme {
namespace {

FoundTable FoundOf(TableNumber number, const ItemTable& table) {
  return {number, table.head, table.items.size(), table.bytes};
}

// What a listing still takes.
class Room {
 public:
  explicit Room(const ItemRange& range)
      : items_(range.items_max), bytes_(range.bytes_max) {}

  // False when the item is not to be added.
  bool Take(absl::string_view key, const StoredItem& item) {
    const uint64_t bytes = BytesOf(key, item);
    if (taken_ > 0 && (taken_ >= items_ || bytes > bytes_)) return false;
    ++taken_;
    bytes_ -= std::min(bytes_, bytes);
    return true;
  }

 private:
  const size_t items_;
  uint64_t bytes_;
  size_t taken_ = 0;
};

template <typename Iterator>
FoundItems Collect(Iterator at, Iterator end, Room room) {
  FoundItems found;
  for (; at != end; ++at) {
    if (!room.Take(at->first, at->second)) {
      found.has_more = true;
      break;
    }
    found.items.push_back({at->first, at->second});
  }
  return found;
}

absl::Status Malformed() {
  return absl::DataLossError("malformed reply to a table command");
}

absl::Status TooManySchemaChanges() {
  return MakeError(ErrorReason::kOverloaded,
                   "too many schema changes are waiting on this node; nothing "
                   "was done, so retry later");
}

// The budget of a write. A transaction's token goes with its items.
TableBudget BudgetOfWrites(const ItemTables& tables,
                           const std::vector<TableWrite>& writes) {
  for (const TableWrite& write : writes) {
    const ItemTable* const table = tables.Find(write.table);
    if (table == nullptr) return TableBudget::kApplications;
    const TableBudget budget = BudgetOf(table->head.name);
    if (budget != TableBudget::kCluster) return budget;
  }
  return TableBudget::kCluster;
}

// The state machine's message counts all tables, so it is replaced.
absl::Status ExplainLimit(const absl::Status& status,
                          absl::FunctionRef<std::string()> message) {
  if (ReasonOf(status) != ErrorReason::kLimitExceeded) return status;
  return MakeError(ErrorReason::kLimitExceeded, message());
}

v1::ItemWrite Encode(const TableWrite& write) {
  v1::ItemWrite message;
  message.set_table(write.table);
  message.set_key(write.key);
  if (write.version.has_value()) message.set_version(*write.version);
  if (write.action == WriteAction::kPut) message.set_put(write.item);
  if (write.action == WriteAction::kRemove) message.set_remove(true);
  return message;
}

}  // namespace

std::optional<FoundTable> TableOperations::Find(absl::string_view name) const {
  std::optional<FoundTable> found;
  tables_->Read([&](const ItemTables& tables) {
    const auto* const table = tables.Find(name);
    if (table != nullptr) found = FoundOf(table->first, table->second);
  });
  return found;
}

std::vector<std::string> TableOperations::Names() const {
  std::vector<std::string> names;
  tables_->Read([&names](const ItemTables& tables) {
    for (const auto& [number, table] : tables.by_number()) {
      names.push_back(table.head.name);
    }
  });
  std::sort(names.begin(), names.end());
  return names;
}

std::vector<FoundTable> TableOperations::All() const {
  std::vector<FoundTable> all;
  tables_->Read([&all](const ItemTables& tables) {
    for (const auto& [number, table] : tables.by_number())
      all.push_back(FoundOf(number, table));
  });
  return all;
}

std::optional<StoredItem> TableOperations::Get(TableNumber table,
                                               absl::string_view key) const {
  return GetAll({{table, std::string(key)}})[0];
}

std::vector<std::optional<StoredItem>> TableOperations::GetAll(
    const std::vector<std::pair<TableNumber, std::string>>& items) const {
  std::vector<std::optional<StoredItem>> found;
  tables_->Read([&](const ItemTables& tables) {
    for (const auto& [number, key] : items) {
      const ItemTable* const table = tables.Find(number);
      const StoredItem* const item =
          table == nullptr ? nullptr : FindItem(*table, key);
      found.push_back(item == nullptr ? std::nullopt : std::optional(*item));
    }
  });
  return found;
}

FoundItems TableOperations::List(const ItemRange& range) const {
  FoundItems found;
  tables_->Read([&](const ItemTables& tables) {
    const ItemTable* const table = tables.Find(range.table);
    if (table == nullptr) return;
    const auto begin = table->items.lower_bound(range.from);
    const auto end = range.to.empty() ? table->items.end()
                                      : table->items.lower_bound(range.to);
    if (!range.to.empty() && range.to <= range.from) return;
    if (range.backwards) {
      found = Collect(std::make_reverse_iterator(end),
                      std::make_reverse_iterator(begin), Room(range));
    } else {
      found = Collect(begin, end, Room(range));
    }
  });
  return found;
}

TableUsage TableOperations::Usage(TableBudget budget) const {
  TableUsage usage;
  tables_->Read(
      [&](const ItemTables& tables) { usage = UsageOf(tables, budget); });
  return usage;
}

void TableOperations::Create(absl::string_view name, std::string definition,
                             absl::Duration timeout, Done<FoundTable> done) {
  v1::TableCommand command;
  v1::CreateTableCommand& create = *command.mutable_create_table();
  create.set_name(std::string(name));
  create.set_definition(definition);
  // The state machine counts all tables, so the limit includes the cluster's.
  if (BudgetOf(name) == TableBudget::kApplications) {
    create.set_tables_max(quota_.tables_max +
                          Usage(TableBudget::kCluster).tables +
                          Usage(TableBudget::kSchemas).tables);
  }
  ItemTableHead head{std::string(name), std::move(definition)};
  Propose(std::move(command), timeout,
          [this, head = std::move(head), done = std::move(done)](
              const absl::StatusOr<std::string>& reply) mutable {
            if (!reply.ok()) {
              return done(ExplainLimit(reply.status(), [this] {
                return absl::StrCat("the cluster has reached its limit of ",
                                    quota_.tables_max,
                                    " DynamoDB tables; delete a table, or "
                                    "raise dynamodb.max_tables");
              }));
            }
            v1::CreateTableReply created;
            if (!created.ParseFromString(*reply)) return done(Malformed());
            head.created_ms = created.created_ms();
            head.version = created.table();
            done(FoundTable{created.table(), std::move(head)});
          });
}

void TableOperations::OpenOwn(absl::string_view name, absl::Duration timeout,
                              Done<FoundTable> done) {
  const absl::Duration deadline = clock_->MonotonicNow() + timeout;
  Refresh(timeout, [this, name = std::string(name), deadline,
                    done = std::move(done)](absl::Status status) mutable {
    if (!status.ok()) return done(std::move(status));
    if (auto table = Find(name)) return done(*std::move(table));
    const auto left = [this, deadline] {
      return deadline - clock_->MonotonicNow();
    };
    Create(name, "", left(),
           [this, name, left, done = std::move(done)](
               const absl::StatusOr<FoundTable>& made) mutable {
             // Somebody else may have been quicker.
             if (!made.ok() &&
                 ReasonOf(made.status()) != ErrorReason::kResourceInUse) {
               return done(made.status());
             }
             OpenOwn(name, left(), std::move(done));
           });
  });
}

void TableOperations::ChangeOwn(absl::string_view name, Planner planner,
                                absl::Duration timeout, StatusDone done) {
  Try(std::make_shared<OwnChange>(
      OwnChange{std::string(name), std::move(planner),
                clock_->MonotonicNow() + timeout, std::move(done)}));
}

void TableOperations::Try(const std::shared_ptr<OwnChange>& change) {
  OpenOwn(change->name, change->deadline - clock_->MonotonicNow(),
          [this, change](const absl::StatusOr<FoundTable>& table) {
            if (!table.ok()) return change->done(table.status());
            if (schema_pool_ == nullptr ||
                BudgetOf(change->name) != TableBudget::kSchemas)
              return PlanAndWrite(change, *table);
            WorkPool::Job job = [this, change, table = *table] {
              if (clock_->MonotonicNow() >= change->deadline)
                return change->done(TooManySchemaChanges());
              PlanAndWrite(change, table);
            };
            if (!schema_pool_->TrySchedule(job))
              change->done(TooManySchemaChanges());
          });
}

void TableOperations::PlanAndWrite(const std::shared_ptr<OwnChange>& change,
                                   const FoundTable& table) {
  absl::StatusOr<std::vector<TableWrite>> writes = change->planner(table);
  if (!writes.ok()) return change->done(writes.status());
  if (writes->empty()) return change->done(absl::OkStatus());
  for (TableWrite& write : *writes) write.table = table.number;
  Write(*writes, change->deadline - clock_->MonotonicNow(),
        [this,
         change](const absl::StatusOr<std::vector<WriteConflict>>& conflicts) {
          if (!conflicts.ok()) return change->done(conflicts.status());
          if (!conflicts->empty()) return Try(change);
          change->done(absl::OkStatus());
        });
}

void TableOperations::Update(TableNumber table, ItemVersion version,
                             std::string definition, absl::Duration timeout,
                             Done<bool> done) {
  v1::TableCommand command;
  command.mutable_update_table()->set_table(table);
  command.mutable_update_table()->set_version(version);
  command.mutable_update_table()->set_definition(std::move(definition));
  Change(std::move(command), timeout, std::move(done));
}

void TableOperations::Delete(TableNumber table, ItemVersion version,
                             absl::Duration timeout, Done<bool> done) {
  v1::TableCommand command;
  command.mutable_delete_table()->set_table(table);
  command.mutable_delete_table()->set_version(version);
  Change(std::move(command), timeout, std::move(done));
}

void TableOperations::Change(v1::TableCommand command, absl::Duration timeout,
                             Done<bool> done) {
  Propose(std::move(command), timeout,
          [done = std::move(done)](
              const absl::StatusOr<std::string>& reply) mutable {
            if (!reply.ok()) return done(reply.status());
            v1::ChangeTableReply changed;
            if (!changed.ParseFromString(*reply)) return done(Malformed());
            done(changed.done());
          });
}

void TableOperations::Write(const std::vector<TableWrite>& writes,
                            absl::Duration timeout,
                            Done<std::vector<WriteConflict>> done) {
  v1::TableCommand command;
  v1::WriteItemsCommand& items = *command.mutable_write_items();
  for (const TableWrite& write : writes) *items.add_writes() = Encode(write);
  TableBudget budget = TableBudget::kCluster;
  uint64_t bytes_max = 0;
  tables_->Read([&](const ItemTables& tables) {
    budget = BudgetOfWrites(tables, writes);
    if (budget == TableBudget::kCluster) return;
    bytes_max =
        budget == TableBudget::kSchemas ? kSchemaBytesMax : quota_.bytes_max;
    // The state machine counts all tables, so the limit includes the others.
    items.set_bytes_max(bytes_max + tables.bytes() -
                        UsageOf(tables, budget).bytes);
  });
  Propose(
      std::move(command), timeout,
      [budget, bytes_max, done = std::move(done)](
          const absl::StatusOr<std::string>& reply) mutable {
        if (!reply.ok()) {
          return done(ExplainLimit(reply.status(), [&] {
            const bool of_schemas = budget == TableBudget::kSchemas;
            return absl::StrCat(
                of_schemas ? "the schemas" : "the items of all DynamoDB tables",
                " would exceed their limit of ", bytes_max,
                " bytes; delete some",
                of_schemas ? "" : ", or raise dynamodb.max_size");
          }));
        }
        v1::WriteItemsReply written;
        if (!written.ParseFromString(*reply)) return done(Malformed());
        std::vector<WriteConflict> conflicts;
        for (const v1::ItemConflict& conflict : written.conflicts()) {
          conflicts.push_back(
              {conflict.write(), conflict.version(), conflict.item()});
        }
        done(std::move(conflicts));
      });
}

void TableOperations::Propose(v1::TableCommand command, absl::Duration timeout,
                              Replied done) {
  v1::Command wrapped;
  *wrapped.mutable_tables() = std::move(command);
  // Off the node's own threads: what follows may evaluate a condition anew.
  replicas_->Propose(ProposalOfCommand(
      kMetaGroup, wrapped.SerializeAsString(), timeout,
      [this, done = std::move(done)](ProposalOutcome outcome) mutable {
        pool_->Schedule(
            [done = std::move(done), outcome = std::move(outcome)]() mutable {
              if (!outcome.status.ok()) return done(std::move(outcome.status));
              done(std::move(outcome.reply));
            });
      }));
}

}  // namespace trireme
