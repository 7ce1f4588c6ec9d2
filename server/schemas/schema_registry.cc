#include "server/schemas/schema_registry.h"

#include <optional>

namespace trireme {

SchemaTable SchemaRegistry::Known() const {
  const std::optional<FoundTable> table = tables_->Find(kSchemaTable);
  return SchemaTable(tables_, table ? table->number : 0);
}

Task<absl::StatusOr<SchemaTable>> SchemaRegistry::Read(
    RequestContext context) const {
  CO_RETURN_IF_ERROR(co_await tables_->Refresh(context));
  co_return Known();
}

Task<absl::StatusOr<SchemaTable>> SchemaRegistry::Change(
    Planner planner, RequestContext context) const {
  const auto plan = [&](const FoundTable& table) {
    return planner(SchemaTable(tables_, table.number));
  };
  CO_RETURN_IF_ERROR(co_await tables_->ChangeOwn(kSchemaTable, plan, context));
  co_return co_await Read(context);
}

}  // namespace trireme
