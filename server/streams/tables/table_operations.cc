#include "server/streams/tables/table_operations.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "server/base/api/replica_tasks.h"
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
FoundItems Collect(Iterator at, const Iterator& end, Room room) {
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

v1::ItemWrite Encode(TableWrite write) {
  v1::ItemWrite message;
  message.set_table(write.table);
  message.set_key(std::move(write.key));
  if (write.version.has_value()) message.set_version(*write.version);
  if (write.action == WriteAction::kPut) message.set_put(std::move(write.item));
  if (write.action == WriteAction::kRemove) message.set_remove(true);
  return message;
}

}  // namespace

std::optional<FoundTable> TableOperations::Find(absl::string_view name) const {
  std::optional<FoundTable> found;
  parts_.tables->Read([&](const ItemTables& tables) {
    const auto* const table = tables.Find(name);
    if (table != nullptr) found = FoundOf(table->first, table->second);
  });
  return found;
}

std::vector<std::string> TableOperations::Names() const {
  std::vector<std::string> names;
  parts_.tables->Read([&names](const ItemTables& tables) {
    for (const auto& [number, table] : tables.by_number()) {
      names.push_back(table.head.name);
    }
  });
  std::sort(names.begin(), names.end());
  return names;
}

std::vector<FoundTable> TableOperations::All() const {
  std::vector<FoundTable> all;
  parts_.tables->Read([&all](const ItemTables& tables) {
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
  parts_.tables->Read([&](const ItemTables& tables) {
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
  parts_.tables->Read([&](const ItemTables& tables) {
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
  parts_.tables->Read(
      [&](const ItemTables& tables) { usage = UsageOf(tables, budget); });
  return usage;
}

Task<absl::StatusOr<FoundTable>> TableOperations::Create(
    absl::string_view name, std::string definition, RequestContext context) {
  v1::TableCommand command;
  v1::CreateTableCommand& create = *command.mutable_create_table();
  create.set_name(std::string(name));
  create.set_definition(definition);
  // The state machine counts all tables, so the limit includes the cluster's.
  if (BudgetOf(name) == TableBudget::kApplications) {
    create.set_tables_max(parts_.quota.tables_max +
                          Usage(TableBudget::kCluster).tables +
                          Usage(TableBudget::kSchemas).tables);
  }
  const absl::StatusOr<std::string> reply =
      co_await Propose(std::move(command), context);
  if (!reply.ok()) {
    co_return ExplainLimit(reply.status(), [this] {
      return absl::StrCat("the cluster has reached its limit of ",
                          parts_.quota.tables_max,
                          " DynamoDB tables; delete a table, or "
                          "raise dynamodb.max_tables");
    });
  }
  v1::CreateTableReply created;
  if (!created.ParseFromString(*reply)) co_return Malformed();
  FoundTable table{created.table(), {std::string(name), std::move(definition)}};
  table.head.created_ms = created.created_ms();
  table.head.version = created.table();
  co_return table;
}

Task<absl::StatusOr<FoundTable>> TableOperations::OpenOwn(
    absl::string_view name, RequestContext context) {
  while (true) {
    CO_RETURN_IF_ERROR(co_await Refresh(context));
    if (auto table = Find(name)) co_return *std::move(table);
    const absl::StatusOr<FoundTable> made = co_await Create(name, "", context);
    // Somebody else may have been quicker.
    if (!made.ok() && ReasonOf(made.status()) != ErrorReason::kResourceInUse)
      co_return made.status();
  }
}

Task<absl::Status> TableOperations::ChangeOwn(absl::string_view name,
                                              Planner planner,
                                              RequestContext context) {
  while (true) {
    CO_ASSIGN_OR_RETURN(const FoundTable table,
                        co_await OpenOwn(name, context));
    if (parts_.schema_pool != nullptr &&
        BudgetOf(name) == TableBudget::kSchemas) {
      const bool has_entered = co_await parts_.schema_pool->TryEnter();
      if (!has_entered || context.TimeLeft() <= absl::ZeroDuration())
        co_return TooManySchemaChanges();
    }
    CO_ASSIGN_OR_RETURN(std::vector<TableWrite> writes, planner(table));
    if (writes.empty()) co_return absl::OkStatus();
    for (TableWrite& write : writes) write.table = table.number;
    CO_ASSIGN_OR_RETURN(const std::vector<WriteConflict> conflicts,
                        co_await Write(std::move(writes), context));
    if (conflicts.empty()) co_return absl::OkStatus();
  }
}

Task<absl::StatusOr<bool>> TableOperations::Update(TableNumber table,
                                                   ItemVersion version,
                                                   std::string definition,
                                                   RequestContext context) {
  v1::TableCommand command;
  command.mutable_update_table()->set_table(table);
  command.mutable_update_table()->set_version(version);
  command.mutable_update_table()->set_definition(std::move(definition));
  co_return co_await Change(std::move(command), context);
}

Task<absl::StatusOr<bool>> TableOperations::Delete(TableNumber table,
                                                   ItemVersion version,
                                                   RequestContext context) {
  v1::TableCommand command;
  command.mutable_delete_table()->set_table(table);
  command.mutable_delete_table()->set_version(version);
  co_return co_await Change(std::move(command), context);
}

Task<absl::StatusOr<bool>> TableOperations::Change(v1::TableCommand command,
                                                   RequestContext context) {
  CO_ASSIGN_OR_RETURN(const std::string reply,
                      co_await Propose(std::move(command), context));
  v1::ChangeTableReply changed;
  if (!changed.ParseFromString(reply)) co_return Malformed();
  co_return changed.done();
}

Task<absl::StatusOr<std::vector<WriteConflict>>> TableOperations::Write(
    std::vector<TableWrite> writes, RequestContext context) {
  v1::TableCommand command;
  v1::WriteItemsCommand& items = *command.mutable_write_items();
  TableBudget budget = TableBudget::kCluster;
  uint64_t bytes_max = 0;
  parts_.tables->Read([&](const ItemTables& tables) {
    budget = BudgetOfWrites(tables, writes);
    if (budget == TableBudget::kCluster) return;
    bytes_max = budget == TableBudget::kSchemas ? kSchemaBytesMax
                                                : parts_.quota.bytes_max;
    // The state machine counts all tables, so the limit includes the others.
    items.set_bytes_max(bytes_max + tables.bytes() -
                        UsageOf(tables, budget).bytes);
  });
  for (TableWrite& write : writes)
    *items.add_writes() = Encode(std::move(write));
  const absl::StatusOr<std::string> reply =
      co_await Propose(std::move(command), context);
  if (!reply.ok()) {
    co_return ExplainLimit(reply.status(), [&] {
      const bool of_schemas = budget == TableBudget::kSchemas;
      return absl::StrCat(
          of_schemas ? "the schemas" : "the items of all DynamoDB tables",
          " would exceed their limit of ", bytes_max, " bytes; delete some",
          of_schemas ? "" : ", or raise dynamodb.max_size");
    });
  }
  v1::WriteItemsReply written;
  if (!written.ParseFromString(*reply)) co_return Malformed();
  std::vector<WriteConflict> conflicts;
  for (const v1::ItemConflict& conflict : written.conflicts())
    conflicts.push_back(
        {conflict.write(), conflict.version(), conflict.item()});
  co_return conflicts;
}

Task<absl::StatusOr<std::string>> TableOperations::Propose(
    v1::TableCommand command, RequestContext context) {
  v1::Command wrapped;
  *wrapped.mutable_tables() = std::move(command);
  ProposalOutcome outcome = co_await ProposeCommand(
      parts_.replicas, kMetaGroup, std::move(wrapped), context);
  // Off the node's own threads: what follows may evaluate a condition anew.
  co_await parts_.pool->Enter();
  CO_RETURN_IF_ERROR(outcome.status);
  co_return std::move(outcome.reply);
}

}  // namespace trireme
