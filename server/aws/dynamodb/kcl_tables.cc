#include "server/aws/dynamodb/kcl_tables.h"

#include <string>

#include "absl/strings/numbers.h"
#include "server/aws/dynamodb/expressions/item_bytes.h"
#include "server/aws/dynamodb/table_definition.h"

namespace trireme::dynamodb {
namespace {

bool IsLeaseTable(const FoundTable& table) {
  if (BudgetOf(table.head.name) != TableBudget::kApplications) return false;
  const auto definition = DecodeDefinition(table.head.definition);
  return definition.ok() && definition->key.size() == 1 &&
         definition->key.front().name == "leaseKey";
}

KclLease KclLeaseOf(const Item& item) {
  const auto text = [&item](absl::string_view name) {
    const auto found = item.find(name);
    return found == item.end() ? std::string() : found->second.text;
  };
  KclLease lease{.key = text("leaseKey"),
                 .owner = text("leaseOwner"),
                 .checkpoint = text("checkpoint"),
                 .starting_hash_key = text("startingHashKey"),
                 .ending_hash_key = text("endingHashKey")};
  if (!absl::SimpleAtoi(text("checkpointSubSequenceNumber"),
                        &lease.sub_sequence_number))
    lease.sub_sequence_number = 0;
  return lease;
}

}  // namespace

std::vector<KclTable> ReadKclTables(const TableOperations& tables) {
  std::vector<KclTable> found;
  for (const FoundTable& table : tables.All()) {
    if (!IsLeaseTable(table)) continue;
    KclTable& leases = found.emplace_back(KclTable{table.head.name, {}});
    ItemRange range{.table = table.number};
    for (bool has_more = true; has_more;) {
      const FoundItems page = tables.List(range);
      for (const FoundItem& stored : page.items) {
        const absl::StatusOr<Item> item = DecodeItem(*stored.item.bytes);
        if (item.ok()) leases.leases.push_back(KclLeaseOf(*item));
      }
      has_more = page.has_more;
      if (has_more) range.from = page.items.back().key + '\0';
    }
  }
  return found;
}

}  // namespace trireme::dynamodb
