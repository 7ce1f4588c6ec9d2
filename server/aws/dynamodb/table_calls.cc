// CreateTable, DescribeTable, ListTables, UpdateTable, DeleteTable.
#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "server/aws/dynamodb/calls.h"
#include "server/aws/dynamodb/expressions/json_fields.h"
#include "server/aws/dynamodb/request_token.h"
#include "server/aws/dynamodb/table_change.h"
#include "server/aws/dynamodb/table_json.h"
#include "storage/base/errors.h"
#include "storage/base/status_macros.h"
#include "storage/base/validation.h"

namespace trireme::dynamodb {
namespace {

constexpr int64_t kListMax = 100;

absl::Status IndexNotFound(const std::string& name) {
  return MakeError(ErrorReason::kResourceNotFound,
                   absl::StrCat("Requested resource not found: No index "
                                "found with the name: ",
                                name));
}

// What UpdateTable asks for.
struct AskedUpdate {
  std::vector<KeyPart> attributes;
  std::vector<Json> creates;
  std::vector<std::string> deletes;
  std::vector<std::pair<std::string, Throughput>> updates;
  std::optional<bool> pay_per_request;
  std::optional<Throughput> throughput;
  std::optional<bool> deletion_protection;
  std::string table_class;
};

absl::Status ParseIndexUpdate(const Json& json, AskedUpdate* asked) {
  ASSIGN_OR_RETURN(const Json* const create, ObjectField(json, "Create"));
  ASSIGN_OR_RETURN(const Json* const remove, ObjectField(json, "Delete"));
  ASSIGN_OR_RETURN(const Json* const update, ObjectField(json, "Update"));
  if (create != nullptr) asked->creates.push_back(*create);
  if (remove != nullptr) {
    ASSIGN_OR_RETURN(std::string name, StringField(*remove, "IndexName"));
    asked->deletes.push_back(std::move(name));
  }
  if (update != nullptr) {
    ASSIGN_OR_RETURN(std::string name, StringField(*update, "IndexName"));
    ASSIGN_OR_RETURN(const Throughput throughput, ParseThroughput(*update));
    asked->updates.emplace_back(std::move(name), throughput);
  }
  if ((create != nullptr) + (remove != nullptr) + (update != nullptr) == 1) {
    return absl::OkStatus();
  }
  return ValidationError(
      "One or more parameter values were invalid: One of "
      "GlobalSecondaryIndexUpdate.Update, GlobalSecondaryIndexUpdate.Create, "
      "GlobalSecondaryIndexUpdate.Delete must be set");
}

absl::StatusOr<AskedUpdate> ParseAskedUpdate(const Json& request) {
  AskedUpdate asked;
  ASSIGN_OR_RETURN(asked.attributes, ParseAttributes(request));
  ASSIGN_OR_RETURN(const Json* const indexes,
                   ArrayField(request, "GlobalSecondaryIndexUpdates"));
  if (indexes != nullptr) {
    for (const Json& json : *indexes) {
      RETURN_IF_ERROR(ParseIndexUpdate(json, &asked));
    }
  }
  if (HasField(request, "BillingMode")) {
    ASSIGN_OR_RETURN(asked.pay_per_request, ParseIsPayPerRequest(request));
  }
  if (HasField(request, "ProvisionedThroughput")) {
    ASSIGN_OR_RETURN(asked.throughput, ParseThroughput(request));
  }
  ASSIGN_OR_RETURN(asked.deletion_protection,
                   BoolField(request, "DeletionProtectionEnabled"));
  ASSIGN_OR_RETURN(asked.table_class, StringField(request, "TableClass"));
  return asked;
}

absl::Status ChangeIndexes(const AskedUpdate& asked,
                           TableDefinition* definition) {
  for (const KeyPart& part : asked.attributes) {
    const auto known = std::find_if(
        definition->attributes.begin(), definition->attributes.end(),
        [&part](const KeyPart& other) { return other.name == part.name; });
    if (known == definition->attributes.end()) {
      definition->attributes.push_back(part);
    }
  }
  for (const std::string& name : asked.deletes) {
    if (definition->FindIndex(name) == nullptr) return IndexNotFound(name);
    std::erase_if(definition->indexes, [&name](const TableIndex& index) {
      return index.name == name;
    });
  }
  for (const auto& [name, throughput] : asked.updates) {
    if (definition->FindIndex(name) == nullptr) return IndexNotFound(name);
    for (TableIndex& index : definition->indexes) {
      if (index.name == name) index.throughput = throughput;
    }
  }
  for (const Json& json : asked.creates) {
    ASSIGN_OR_RETURN(TableIndex index,
                     ParseIndex(json, definition->attributes));
    if (definition->FindIndex(index.name) != nullptr) {
      return ValidationError(absl::StrCat(
          "Attempting to create an index which already exists: ", index.name));
    }
    if (definition->indexes.size() >= kIndexesMax) {
      return MakeError(
          ErrorReason::kLimitExceeded,
          absl::StrCat("a table can have at most ", kIndexesMax, " indexes"));
    }
    definition->indexes.push_back(std::move(index));
  }
  return absl::OkStatus();
}

// What is left is what some key uses.
void ForgetUnusedAttributes(TableDefinition* definition) {
  std::vector<KeyPart> used = definition->key;
  for (const TableIndex& index : definition->indexes) {
    used.insert(used.end(), index.key.begin(), index.key.end());
  }
  std::erase_if(definition->attributes, [&used](const KeyPart& part) {
    return std::find(used.begin(), used.end(), part) == used.end();
  });
}

absl::Status Change(const AskedUpdate& asked, TableDefinition* definition) {
  RETURN_IF_ERROR(ChangeIndexes(asked, definition));
  ForgetUnusedAttributes(definition);
  if (asked.pay_per_request.has_value()) {
    definition->pay_per_request = *asked.pay_per_request;
    if (*asked.pay_per_request) definition->throughput = {};
  }
  if (asked.throughput.has_value()) definition->throughput = *asked.throughput;
  if (asked.deletion_protection.has_value()) {
    definition->deletion_protection = *asked.deletion_protection;
  }
  if (!asked.table_class.empty()) definition->table_class = asked.table_class;
  return absl::OkStatus();
}

Answer DescriptionOf(TableOperations* tables, const Table& table,
                     absl::string_view status) {
  return OkAnswer(
      {{"TableDescription", DescribeTable(table, tables->account(), status)}});
}

}  // namespace

Replied DescribeTable(const TableReader& reader, const Json& request) {
  ASSIGN_OR_RETURN(const std::string name, TableNameIn(request));
  const absl::StatusOr<TablePtr> table = reader.Find(name);
  if (ReasonOf(table.status()) == ErrorReason::kResourceNotFound) {
    return MakeError(ErrorReason::kResourceNotFound,
                     absl::StrCat("Requested resource not found: Table: ", name,
                                  " not found"));
  }
  RETURN_IF_ERROR(table.status());
  Json reply = {{"Table", DescribeTable(**table, reader.account(), "ACTIVE")}};
  return reply;
}

Replied ListTables(const TableReader& reader, const Json& request) {
  ASSIGN_OR_RETURN(const auto limit, IntegerField(request, "Limit"));
  ASSIGN_OR_RETURN(const std::string after,
                   StringField(request, "ExclusiveStartTableName"));
  Violations violations;
  violations.CheckRange("limit", limit.value_or(kListMax), 1, kListMax);
  RETURN_IF_ERROR(violations.ToStatus());
  Json names = Json::array();
  Json reply = Json::object();
  for (const std::string& name : reader.tables().Names()) {
    if (name <= after || IsReservedTable(name)) continue;
    if (names.size() == static_cast<size_t>(limit.value_or(kListMax))) {
      reply["LastEvaluatedTableName"] = names.back();
      break;
    }
    names.push_back(name);
  }
  reply["TableNames"] = std::move(names);
  return reply;
}

Task<absl::StatusOr<Answer>> CreateTable(TableOperations* tables,
                                         const Json& request,
                                         RequestContext context) {
  CO_ASSIGN_OR_RETURN(const std::string name, TableNameIn(request));
  Table table;
  CO_ASSIGN_OR_RETURN(table.definition, ParseDefinition(request));
  CO_ASSIGN_OR_RETURN(table.found,
                      co_await tables->Create(
                          name, EncodeDefinition(table.definition), context));
  co_return DescriptionOf(tables, table, "ACTIVE");
}

Task<absl::StatusOr<Answer>> UpdateTable(TableOperations* tables,
                                         const Json& request,
                                         RequestContext context) {
  DefinitionChange change;
  CO_ASSIGN_OR_RETURN(change.table_name, TableNameIn(request));
  CO_ASSIGN_OR_RETURN(const AskedUpdate asked, ParseAskedUpdate(request));
  change.change = [&](TableDefinition* definition) {
    return Change(asked, definition);
  };
  CO_ASSIGN_OR_RETURN(const TablePtr table,
                      co_await ChangeTable(tables, std::move(change), context));
  co_return DescriptionOf(tables, *table, "ACTIVE");
}

Task<absl::StatusOr<Answer>> DeleteTable(TableOperations* tables,
                                         const Json& request,
                                         RequestContext context) {
  DefinitionChange deletion;
  CO_ASSIGN_OR_RETURN(deletion.table_name, TableNameIn(request));
  CO_ASSIGN_OR_RETURN(
      const TablePtr table,
      co_await ChangeTable(tables, std::move(deletion), context));
  co_return DescriptionOf(tables, *table, "DELETING");
}

}  // namespace trireme::dynamodb
