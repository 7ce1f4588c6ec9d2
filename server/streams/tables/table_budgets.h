// Which budget each table of the meta group counts against
// (docs/reference/limits.md). The cluster's own tables never share a budget
// with the tables of applications.
#ifndef TRIREME_SERVER_STREAMS_TABLES_TABLE_BUDGETS_H_
#define TRIREME_SERVER_STREAMS_TABLES_TABLE_BUDGETS_H_

#include <cstdint>

#include "absl/strings/string_view.h"
#include "storage/tables/item_tables.h"

namespace trireme {

enum class TableBudget {
  kApplications,  // DynamoDB tables.
  kSchemas,
  // Keys, queues, channels, nodes and transaction tokens. The number of each is
  // limited, so a write to them is never rejected for its size.
  kCluster,
};

TableBudget BudgetOf(absl::string_view table_name);

struct TableUsage {
  uint32_t tables = 0;
  uint64_t bytes = 0;
};
TableUsage UsageOf(const ItemTables& tables, TableBudget budget);

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_TABLES_TABLE_BUDGETS_H_
