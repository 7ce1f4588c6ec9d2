#include "server/aws/dynamodb/table_change.h"

#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "server/aws/dynamodb/expressions/dynamodb_error.h"
#include "server/aws/dynamodb/table_reader.h"
#include "storage/base/errors.h"
#include "storage/base/status_macros.h"

namespace trireme::dynamodb {
namespace {

constexpr int kChangeTriesMax = 10;

absl::StatusOr<TablePtr> FindTable(TableOperations* tables,
                                   const std::string& name) {
  absl::StatusOr<TablePtr> table = TableReader(tables).Find(name);
  if (ReasonOf(table.status()) != ErrorReason::kResourceNotFound) return table;
  return MakeError(ErrorReason::kResourceNotFound,
                   absl::StrCat("Requested resource not found: Table: ", name,
                                " not found"));
}

// The table as it is to be.
absl::StatusOr<TablePtr> Changed(const DefinitionChange& change,
                                 const Table& table) {
  if (change.change != nullptr) {
    auto changed = std::make_shared<Table>(table);
    RETURN_IF_ERROR(change.change(&changed->definition));
    return changed;
  }
  if (!table.definition.deletion_protection) {
    return std::make_shared<Table>(table);
  }
  return ValidationError(
      "Resource cannot be deleted as it is currently protected against "
      "deletion. Disable deletion protection first.");
}

}  // namespace

Task<absl::StatusOr<TablePtr>> ChangeTable(TableOperations* tables,
                                           DefinitionChange change,
                                           RequestContext context) {
  for (int tries = 0; tries < kChangeTriesMax; ++tries) {
    CO_RETURN_IF_ERROR(co_await tables->Refresh(context));
    CO_ASSIGN_OR_RETURN(const TablePtr table,
                        FindTable(tables, change.table_name));
    CO_ASSIGN_OR_RETURN(const TablePtr changed, Changed(change, *table));
    const FoundTable& found = table->found;
    absl::StatusOr<bool> is_done;
    if (change.change == nullptr) {
      is_done =
          co_await tables->Delete(found.number, found.head.version, context);
    } else {
      is_done = co_await tables->Update(found.number, found.head.version,
                                        EncodeDefinition(changed->definition),
                                        context);
    }
    if (ReasonOf(is_done.status()) == ErrorReason::kResourceNotFound) continue;
    CO_RETURN_IF_ERROR(is_done.status());
    if (*is_done) co_return changed;
  }
  co_return MakeError(
      ErrorReason::kResourceInUse,
      absl::StrCat("Table is being updated: ", change.table_name));
}

}  // namespace trireme::dynamodb
