// The operations on the databases and tables of Glue's Data Catalog.
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/functional/function_ref.h"
#include "proto/common/check.h"
#include "server/aws/glue/catalog_request.h"
#include "server/aws/glue/glue_operations.h"
#include "server/schemas/data_catalog_changes.h"
#include "storage/base/errors.h"

namespace trireme {
namespace {

constexpr int32_t kCatalogPageMax = 100;
// A page ends early once it has reached this size.
constexpr size_t kCatalogPageBytes = 4u << 20;

constexpr absl::string_view kDatabaseAttributes[] = {"NAME", "TARGET_DATABASE"};
constexpr absl::string_view kTableAttributes[] = {
    "NAME", "TABLE_TYPE", "DEFAULT", "LATEST_ICEBERG_METADATA"};

// The definition in this field of the request, as it is stored.
std::string DefinitionOf(const GlueCall& call, const char* field,
                         const std::string& name) {
  nlohmann::json definition = call.message().at(field);
  definition["Name"] = name;
  return definition.dump();
}

bool AsksForAttribute(const GlueCall& call, absl::string_view attribute) {
  return absl::c_linear_search(call.input().Strings("AttributesToGet"),
                               attribute);
}

bool AsksForAllAttributes(const GlueCall& call) {
  return call.input().Strings("AttributesToGet").empty() ||
         AsksForAttribute(call, "DEFAULT");
}

// Writes the fields of the definition that the request asks for.
void WriteDefinition(const GlueCall& call, const std::string& stored,
                     MessageWriter* writer) {
  const nlohmann::json definition =
      nlohmann::json::parse(stored, nullptr, /*allow_exceptions=*/false);
  CHECK(definition.is_object(), "a stored Glue definition is corrupt");
  for (const auto& [key, value] : definition.items()) {
    if (!AsksForAllAttributes(call) && key != "Name" &&
        !(key == "TableType" && AsksForAttribute(call, "TABLE_TYPE")))
      continue;
    writer->Key(key);
    if (key == "LastAccessTime" || key == "LastAnalyzedTime") {
      writer->Time(absl::FromUnixMillis(value.get<int64_t>()));
    } else {
      WriteStoredValue(value, writer);
    }
  }
}

void WriteCatalogEntry(const GlueCall& call, const v1::CatalogDatabaseRow& row,
                       MessageWriter* writer) {
  writer->BeginMap();
  WriteDefinition(call, row.definition(), writer);
  if (AsksForAllAttributes(call)) {
    writer->Key("CatalogId").String(call.account().id);
    writer->Key("CreateTime").Time(absl::FromUnixMillis(row.created_ms()));
  }
  writer->EndMap();
}

void WriteCatalogEntry(const GlueCall& call, const v1::CatalogTableRow& row,
                       MessageWriter* writer) {
  writer->BeginMap();
  WriteDefinition(call, row.latest().definition(), writer);
  if (AsksForAllAttributes(call)) {
    writer->Key("CatalogId").String(call.account().id);
    writer->Key("DatabaseName").String(call.catalog_name().database);
    writer->Key("VersionId").String(absl::StrCat(row.latest().id()));
    writer->Key("CreateTime").Time(absl::FromUnixMillis(row.created_ms()));
    writer->Key("UpdateTime")
        .Time(absl::FromUnixMillis(row.latest().created_ms()));
    writer->Key("IsRegisteredWithLakeFormation").Boolean(false);
  }
  writer->EndMap();
}

// Writes a page of the rows with this key prefix whose names pass `is_visible`.
// The page token is the last name of the previous page.
template <typename Row>
void WriteCatalogPage(const SchemaTable& rows, const GlueCall& call,
                      const std::string& prefix, absl::string_view field,
                      absl::FunctionRef<bool(const std::string&)> is_visible,
                      MessageWriter* writer) {
  int32_t left = call.input().Integer("MaxResults").value_or(kCatalogPageMax);
  std::string last(call.input().String("NextToken"));
  bool has_more = false;
  writer->Key(field).BeginList();
  for (const FoundItem& item :
       rows.ListItems(prefix, prefix + last, SIZE_MAX)) {
    std::string name = item.key.substr(prefix.size());
    if (!is_visible(name)) continue;
    has_more = left == 0 || writer->size() >= kCatalogPageBytes;
    if (has_more) break;
    Row row;
    CHECK(row.ParseFromString(*item.item.bytes),
          "a row of the Glue Data Catalog is corrupt");
    WriteCatalogEntry(call, row, writer);
    last = std::move(name);
    --left;
  }
  writer->EndList();
  if (has_more) writer->Key("NextToken").String(last);
}

Task<absl::Status> OnCreateDatabase(const GlueCall& call,
                                    MessageWriter* /*writer*/) {
  const std::string& name = call.catalog_name().database;
  const std::string definition = DefinitionOf(call, "DatabaseInput", name);
  const auto tags = call.input().StringMap<SchemaTags>("Tags");
  const auto plan = [&, now = call.now()](const SchemaTable& rows) {
    return CreateDatabase(rows, name, definition, tags, now);
  };
  co_return co_await call.ChangeCatalog(plan);
}

Task<absl::Status> OnGetDatabase(const GlueCall& call, MessageWriter* writer) {
  CO_ASSIGN_OR_RETURN(const SchemaTable rows, co_await call.Read());
  CO_ASSIGN_OR_RETURN(const auto found,
                      FindDatabase(rows, call.catalog_name().database));
  WriteCatalogEntry(call, found.row, &writer->Key("Database"));
  co_return absl::OkStatus();
}

Task<absl::Status> OnGetDatabases(const GlueCall& call, MessageWriter* writer) {
  CO_ASSIGN_OR_RETURN(const SchemaTable rows, co_await call.Read());
  WriteCatalogPage<v1::CatalogDatabaseRow>(
      rows, call, DatabaseKey(""), "DatabaseList",
      [&](const std::string& name) {
        return call.IsAllowedOn(ActsOn::kDatabase, {name, ""});
      },
      writer);
  co_return absl::OkStatus();
}

Task<absl::Status> OnUpdateDatabase(const GlueCall& call,
                                    MessageWriter* /*writer*/) {
  const std::string& name = call.catalog_name().database;
  const std::string definition = DefinitionOf(call, "DatabaseInput", name);
  const auto plan = [&](const SchemaTable& rows) {
    return UpdateDatabase(rows, name, definition);
  };
  co_return co_await call.ChangeCatalog(plan);
}

Task<absl::Status> OnDeleteDatabase(const GlueCall& call,
                                    MessageWriter* /*writer*/) {
  const auto plan = [&](const SchemaTable& rows) {
    return DeleteDatabase(rows, call.catalog_name().database);
  };
  co_return co_await call.ChangeCatalog(plan);
}

// The shape cannot require it, because an Iceberg request has none, and that
// must be rejected by its own name.
absl::StatusOr<std::string> TableDefinitionOf(const GlueCall& call) {
  if (!call.input().Has("TableInput"))
    return MakeError(ErrorReason::kInvalidArgument, "TableInput is required");
  return DefinitionOf(call, "TableInput", call.catalog_name().table);
}

Task<absl::Status> OnCreateCatalogTable(const GlueCall& call,
                                        MessageWriter* /*writer*/) {
  CO_ASSIGN_OR_RETURN(const std::string definition, TableDefinitionOf(call));
  const auto plan = [&, now = call.now()](const SchemaTable& rows) {
    return CreateCatalogTable(rows, call.catalog_name(), definition, now);
  };
  co_return co_await call.ChangeCatalog(plan);
}

Task<absl::Status> OnGetCatalogTable(const GlueCall& call,
                                     MessageWriter* writer) {
  CO_ASSIGN_OR_RETURN(const SchemaTable rows, co_await call.Read());
  CO_ASSIGN_OR_RETURN(const auto found,
                      FindCatalogTable(rows, call.catalog_name()));
  WriteCatalogEntry(call, found.row, &writer->Key("Table"));
  co_return absl::OkStatus();
}

Task<absl::Status> OnGetCatalogTables(const GlueCall& call,
                                      MessageWriter* writer) {
  CO_ASSIGN_OR_RETURN(const SchemaTable rows, co_await call.Read());
  const std::string& database = call.catalog_name().database;
  CO_RETURN_IF_ERROR(FindDatabase(rows, database).status());
  WriteCatalogPage<v1::CatalogTableRow>(
      rows, call, CatalogTableKey({database, ""}), "TableList",
      [&](const std::string& name) {
        return call.IsAllowedOn(ActsOn::kCatalogTable, {database, name});
      },
      writer);
  co_return absl::OkStatus();
}

Task<absl::Status> OnUpdateCatalogTable(const GlueCall& call,
                                        MessageWriter* /*writer*/) {
  CO_ASSIGN_OR_RETURN(std::string definition, TableDefinitionOf(call));
  const CatalogTableUpdate update{std::move(definition),
                                  std::string(call.input().String("VersionId")),
                                  call.input().Boolean("SkipArchive")};
  const auto plan = [&, now = call.now()](const SchemaTable& rows) {
    return UpdateCatalogTable(rows, call.catalog_name(), update, now);
  };
  co_return co_await call.ChangeCatalog(plan);
}

Task<absl::Status> OnDeleteCatalogTable(const GlueCall& call,
                                        MessageWriter* /*writer*/) {
  const auto plan = [&](const SchemaTable& rows) {
    return DeleteCatalogTable(rows, call.catalog_name());
  };
  co_return co_await call.ChangeCatalog(plan);
}

// No table can have a partition index, but Terraform asks for them.
Task<absl::Status> OnGetPartitionIndexes(const GlueCall& call,
                                         MessageWriter* writer) {
  CO_ASSIGN_OR_RETURN(const SchemaTable rows, co_await call.Read());
  CO_RETURN_IF_ERROR(FindCatalogTable(rows, call.catalog_name()).status());
  writer->Key("PartitionIndexDescriptorList").BeginList();
  writer->EndList();
  co_return absl::OkStatus();
}

Shape TableRequestShape(std::vector<ShapeMember> fields) {
  fields.push_back({"DatabaseName", SchemaNameShape().Required()});
  fields.push_back({"TransactionId", String().Length(1, 255)});
  return CatalogRequestShape(std::move(fields));
}

Shape TableReadShape(std::vector<ShapeMember> fields) {
  fields.push_back({"QueryAsOfTime", Time()});
  fields.push_back({"AuditContext", UnsupportedShape()});
  // Only multi-dialect views have a status, so there is none to include.
  fields.push_back({"IncludeStatusDetails", Boolean()});
  fields.push_back({"AttributesToGet", List(String().OneOf(kTableAttributes))});
  return TableRequestShape(std::move(fields));
}

}  // namespace

std::vector<GlueOperation> DatabaseOperations() {
  const ShapeMember name{"Name", SchemaNameShape().Required()};
  const ShapeMember definition{"DatabaseInput",
                               DatabaseInputShape().Required()};
  return {{"CreateDatabase",
           CatalogRequestShape({definition, {"Tags", TagsShape()}}),
           OnCreateDatabase},
          {"GetDatabase", CatalogRequestShape({name}), OnGetDatabase},
          {"GetDatabases",
           CatalogRequestShape({{"MaxResults", MaxResultsShape()},
                                {"NextToken", String()},
                                {"ResourceShareType", String()},
                                {"AttributesToGet",
                                 List(String().OneOf(kDatabaseAttributes))}}),
           OnGetDatabases},
          {"UpdateDatabase", CatalogRequestShape({name, definition}),
           OnUpdateDatabase},
          {"DeleteDatabase", CatalogRequestShape({name}), OnDeleteDatabase}};
}

std::vector<GlueOperation> CatalogTableOperations() {
  const ShapeMember name{"Name", SchemaNameShape().Required()};
  return {
      {"CreateTable",
       TableRequestShape({{"Name", SchemaNameShape()},
                          {"TableInput", TableInputShape()},
                          {"PartitionIndexes", List(UnsupportedShape())},
                          {"OpenTableFormatInput", UnsupportedShape()}}),
       OnCreateCatalogTable},
      {"GetTable", TableReadShape({name}), OnGetCatalogTable},
      {"GetTables",
       TableReadShape({{"MaxResults", MaxResultsShape()},
                       {"NextToken", String()},
                       {"Expression", String()},
                       {"ResourceShareType", String()}}),
       OnGetCatalogTables},
      {"UpdateTable",
       TableRequestShape({{"Name", SchemaNameShape()},
                          {"TableInput", TableInputShape()},
                          {"SkipArchive", Boolean()},
                          {"VersionId", String().Length(1, 255)},
                          {"ViewUpdateAction", String()},
                          {"Force", Boolean()},
                          {"UpdateOpenTableFormatInput", UnsupportedShape()}}),
       OnUpdateCatalogTable},
      {"DeleteTable", TableRequestShape({name}), OnDeleteCatalogTable},
      {"GetPartitionIndexes",
       CatalogRequestShape({{"DatabaseName", SchemaNameShape().Required()},
                            {"TableName", SchemaNameShape().Required()},
                            {"NextToken", String()}}),
       OnGetPartitionIndexes}};
}

}  // namespace trireme
