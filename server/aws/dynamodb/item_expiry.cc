#include "server/aws/dynamodb/item_expiry.h"

#include <memory>
#include <string>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "server/aws/dynamodb/expressions/item_bytes.h"
#include "storage/base/logging.h"

namespace trireme::dynamodb {
namespace {

constexpr size_t kExpiredPerWrite = 100;
constexpr size_t kExpiryWritesMax = 50;
constexpr absl::Duration kExpiryTimeout = absl::Seconds(10);
// As in DynamoDB, an older value is not taken for a time.
constexpr absl::Duration kExpiryAgeMax = absl::Hours(5 * 365 * 24);

bool HasExpired(const StoredItem& stored, const std::string& attribute,
                absl::Time now) {
  const absl::StatusOr<Item> item = DecodeItem(*stored.bytes);
  if (!item.ok()) return false;
  const auto value = item->find(attribute);
  double seconds = 0;
  if (value == item->end() || value->second.type != AttributeType::kNumber ||
      !absl::SimpleAtod(value->second.text, &seconds))
    return false;
  const absl::Time expires = absl::UnixEpoch() + absl::Seconds(seconds);
  return expires < now && expires >= now - kExpiryAgeMax;
}

Task<> DeleteExpiredBatch(TableOperations* tables, std::string table_name,
                          std::vector<TableWrite> batch) {
  const RequestContext context(tables->clock(), kExpiryTimeout);
  const absl::StatusOr<std::vector<WriteConflict>> written =
      co_await tables->Write(std::move(batch), context);
  if (written.ok()) co_return;
  LogWarning(absl::StrCat("cannot delete the expired items of table '",
                          table_name, "' yet: ", written.status().message()));
}

}  // namespace

std::vector<TablePtr> TablesWithTimeToLive(TableOperations* tables) {
  std::vector<TablePtr> found;
  for (const FoundTable& head : tables->All()) {
    if (BudgetOf(head.head.name) != TableBudget::kApplications) continue;
    absl::StatusOr<TableDefinition> definition =
        DecodeDefinition(head.head.definition);
    if (!definition.ok() || definition->ttl_attribute.empty()) continue;
    found.push_back(
        std::make_shared<Table>(Table{head, *std::move(definition)}));
  }
  return found;
}

void DeleteExpiredItems(TableOperations* tables, const Table& table,
                        absl::Time now) {
  const TableNumber number = table.found.number;
  std::vector<std::vector<TableWrite>> batches;
  ItemRange range{.table = number};
  for (bool has_more = true; has_more && batches.size() < kExpiryWritesMax;) {
    const FoundItems page = tables->List(range);
    for (const FoundItem& found : page.items) {
      if (!HasExpired(found.item, table.definition.ttl_attribute, now))
        continue;
      if (batches.empty() || batches.back().size() == kExpiredPerWrite)
        batches.emplace_back();
      batches.back().push_back(
          {number, found.key, found.item.version, WriteAction::kRemove});
    }
    has_more = page.has_more;
    if (has_more) range.from = page.items.back().key + '\0';
  }
  for (std::vector<TableWrite>& batch : batches)
    Start(DeleteExpiredBatch(tables, table.name(), std::move(batch)));
}

}  // namespace trireme::dynamodb
