#include "server/aws/dynamodb/table_access.h"

#include <utility>

#include "server/aws/dynamodb/expressions/json_fields.h"
#include "server/aws/dynamodb/table_json.h"
#include "server/aws/dynamodb/table_reader.h"

namespace trireme::dynamodb {
namespace {

constexpr char kAnyTable[] = "*";

// What the parts of a transaction do, by their names.
constexpr std::pair<const char*, const char*> kActionsOfParts[] = {
    {"Get", "dynamodb:GetItem"},
    {"Put", "dynamodb:PutItem"},
    {"Update", "dynamodb:UpdateItem"},
    {"Delete", "dynamodb:DeleteItem"},
    {"ConditionCheck", "dynamodb:ConditionCheckItem"}};

std::vector<TableAccess> BatchAccesses(const ApiOperation& operation,
                                       const Json& request) {
  std::vector<TableAccess> accesses;
  const Json* const batch =
      ObjectField(request, "RequestItems").value_or(nullptr);
  if (batch == nullptr) return accesses;
  for (const auto& [name, items] : batch->items())
    accesses.push_back({&operation, ParseTableName(name).value_or(kAnyTable)});
  return accesses;
}

std::vector<TableAccess> TransactionAccesses(const Json& request) {
  std::vector<TableAccess> accesses;
  const Json* const items =
      ArrayField(request, "TransactItems").value_or(nullptr);
  if (items == nullptr) return accesses;
  for (const Json& item : *items) {
    for (const auto& [field, action] : kActionsOfParts) {
      const Json* const part = ObjectField(item, field).value_or(nullptr);
      if (part == nullptr) continue;
      accesses.push_back(
          {&DeclaredOperation(action), TableNameIn(*part).value_or(kAnyTable)});
    }
  }
  return accesses;
}

}  // namespace

std::vector<TableAccess> TableAccessesOf(const ApiOperation& operation,
                                         const Json& request) {
  std::vector<TableAccess> accesses;
  switch (operation.acts_on) {
    case ActsOn::kTable:
      return {{&operation, TableNameIn(request).value_or(kAnyTable)}};
    case ActsOn::kTableOrIndex:
      return {{&operation, TableNameIn(request).value_or(kAnyTable),
               StringField(request, "IndexName").value_or("")}};
    case ActsOn::kTableArn:
      return {{&operation, ResourceNameIn(request).value_or(kAnyTable)}};
    case ActsOn::kBatchTables:
      accesses = BatchAccesses(operation, request);
      break;
    case ActsOn::kTransactionTables:
      accesses = TransactionAccesses(request);
      break;
    default:
      break;
  }
  if (accesses.empty()) accesses.push_back({&operation, kAnyTable});
  return accesses;
}

RequestValues TableRequestValues(const ApiOperation& operation,
                                 const Json& request) {
  RequestValues values;
  if (operation.action == "dynamodb:TagResource" ||
      !operation.tag_action.empty())
    values.tags = ParseTags(request).value_or(Tags());
  if (operation.action == "dynamodb:UntagResource")
    values.removed_tag_keys =
        StringsField(request, "TagKeys").value_or(std::vector<std::string>());
  return values;
}

}  // namespace trireme::dynamodb
