#include "server/streams/tables/table_budgets.h"

#include <array>

#include "absl/algorithm/container.h"
#include "absl/strings/strip.h"

namespace trireme {

TableBudget BudgetOf(absl::string_view table_name) {
  // Applications may use other names with this prefix.
  if (!absl::ConsumePrefix(&table_name, "trireme."))
    return TableBudget::kApplications;
  if (table_name == "schemas") return TableBudget::kSchemas;
  constexpr std::array<absl::string_view, 6> kOfCluster = {
      "access", "channels", "data-keys", "nodes", "queues", "request-tokens"};
  return absl::c_linear_search(kOfCluster, table_name)
             ? TableBudget::kCluster
             : TableBudget::kApplications;
}

TableUsage UsageOf(const ItemTables& tables, TableBudget budget) {
  TableUsage usage;
  for (const auto& [number, table] : tables.by_number()) {
    if (BudgetOf(table.head.name) != budget) continue;
    ++usage.tables;
    usage.bytes += table.bytes;
  }
  return usage;
}

}  // namespace trireme
