#include "server/aws/glue/catalog_request.h"

#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "server/aws/glue/glue_call.h"
#include "storage/base/errors.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

constexpr absl::string_view kNoLakeFormation = "Trireme has no Lake Formation";
constexpr absl::string_view kNoLinks = "Trireme has no resource links";
constexpr absl::string_view kNoFederation = "Trireme has no federated catalogs";
constexpr absl::string_view kNoIceberg = "Trireme manages no Iceberg tables";
constexpr absl::string_view kNoViews = "Trireme has no multi-dialect views";

struct UnsupportedMember {
  absl::string_view name;
  absl::string_view why;
};
constexpr UnsupportedMember kUnsupportedFields[] = {
    {"AuditContext", kNoLakeFormation},
    {"Expression", "Trireme does not filter the list of tables"},
    {"FederatedDatabase", kNoFederation},
    {"FederatedTable", kNoFederation},
    {"Force", kNoViews},
    {"OpenTableFormatInput", kNoIceberg},
    {"PartitionIndexes", "Trireme stores no partitions"},
    {"QueryAsOfTime", kNoLakeFormation},
    {"SchemaReference", "a table must list its columns in Columns"},
    {"TargetDatabase", kNoLinks},
    {"TargetTable", kNoLinks},
    {"TransactionId", kNoLakeFormation},
    {"UpdateOpenTableFormatInput", kNoIceberg},
    {"ViewDefinition", kNoViews},
    {"ViewUpdateAction", kNoViews},
};

absl::Status UnsupportedSetting(absl::string_view setting,
                                absl::string_view why) {
  return MakeError(ErrorReason::kInvalidArgument,
                   absl::StrCat(setting, " is not supported, because ", why,
                                "; remove it from the request"));
}

// Clients send these values for settings that the user has left out.
bool AsksForNothing(const nlohmann::json& value) {
  return value == false || value == "" || (value.is_array() && value.empty());
}

// `path` is empty or ends with a period.
absl::Status CheckFieldsAreSupported(const nlohmann::json& structure,
                                     const std::string& path) {
  for (const UnsupportedMember& field : kUnsupportedFields) {
    const auto found = structure.find(field.name);
    if (found != structure.end() && !AsksForNothing(*found))
      return UnsupportedSetting(absl::StrCat(path, field.name), field.why);
  }
  for (const char* const name :
       {"DatabaseInput", "TableInput", "StorageDescriptor"}) {
    if (!structure.contains(name)) continue;
    RETURN_IF_ERROR(CheckFieldsAreSupported(structure.at(name),
                                            absl::StrCat(path, name, ".")));
  }
  return absl::OkStatus();
}

// Glue's default leaves authorization to IAM policies, as Trireme does.
absl::Status CheckDefaultPermissions(const MessageView& database) {
  for (const MessageView& grant :
       database.Structures("CreateTableDefaultPermissions")) {
    const auto principal = grant.Structure("Principal");
    if (principal &&
        principal->String("DataLakePrincipalIdentifier") ==
            "IAM_ALLOWED_PRINCIPALS" &&
        grant.Strings("Permissions") == std::vector<absl::string_view>{"ALL"})
      continue;
    return UnsupportedSetting(
        "DatabaseInput.CreateTableDefaultPermissions other than ALL for "
        "IAM_ALLOWED_PRINCIPALS",
        kNoLakeFormation);
  }
  return absl::OkStatus();
}

absl::Status CheckValuesAreSupported(const MessageView& request) {
  const absl::string_view share = request.String("ResourceShareType");
  if (request.Has("ResourceShareType") && share != "ALL") {
    return UnsupportedSetting(absl::StrCat("ResourceShareType '", share, "'"),
                              "Trireme has no shared or federated catalogs");
  }
  for (const absl::string_view name : request.Strings("AttributesToGet")) {
    if (name == "LATEST_ICEBERG_METADATA")
      return UnsupportedSetting(absl::StrCat("AttributesToGet ", name),
                                kNoIceberg);
  }
  const auto table = request.Structure("TableInput");
  if (table && absl::EqualsIgnoreCase(table->String("TableType"), "GOVERNED")) {
    return UnsupportedSetting("TableInput.TableType GOVERNED",
                              kNoLakeFormation);
  }
  const auto database = request.Structure("DatabaseInput");
  return database ? CheckDefaultPermissions(*database) : absl::OkStatus();
}

// The name in Name or in the definition, which must agree if both are given.
absl::StatusOr<std::string> OwnNameOf(const MessageView& request,
                                      absl::string_view definition_field) {
  const absl::string_view name = request.String("Name");
  const auto definition = request.Structure(definition_field);
  if (!definition) return absl::AsciiStrToLower(name);
  const absl::string_view defined = definition->String("Name");
  if (name.empty() || absl::EqualsIgnoreCase(name, defined))
    return absl::AsciiStrToLower(defined);
  return MakeError(ErrorReason::kInvalidArgument,
                   absl::StrCat("Name is '", name, "', but ", definition_field,
                                ".Name is '", defined,
                                "'; databases and tables cannot be renamed, so "
                                "use the same name in both"));
}

Shape CatalogTextShape() { return String().Length(1, 255); }

Shape ParametersShape() {
  return Map(String().Length(0, 512'000)).KeyLength(1, 255);
}

Shape ColumnsShape() {
  return List(Structure({{"Name", CatalogTextShape().Required()},
                         {"Type", String().Length(0, 131'072)},
                         {"Comment", String().Length(0, 255)},
                         {"Parameters", ParametersShape()}}));
}

Shape StorageDescriptorShape() {
  return Structure(
      {{"Columns", ColumnsShape()},
       {"Location", String().Length(0, 2'056)},
       {"AdditionalLocations", List(String().Length(0, 2'056))},
       {"InputFormat", String().Length(0, 128)},
       {"OutputFormat", String().Length(0, 128)},
       {"Compressed", Boolean()},
       {"NumberOfBuckets", Integer()},
       {"SerdeInfo", Structure({{"Name", CatalogTextShape()},
                                {"SerializationLibrary", CatalogTextShape()},
                                {"Parameters", ParametersShape()}})},
       {"BucketColumns", List(CatalogTextShape())},
       {"SortColumns",
        List(Structure({{"Column", CatalogTextShape().Required()},
                        {"SortOrder", Integer().Required().Range(0, 1)}}))},
       {"Parameters", ParametersShape()},
       {"SkewedInfo",
        Structure({{"SkewedColumnNames", List(CatalogTextShape())},
                   {"SkewedColumnValues", List(String())},
                   {"SkewedColumnValueLocationMaps", Map(String())}})},
       {"StoredAsSubDirectories", Boolean()},
       {"SchemaReference", UnsupportedShape()}});
}

}  // namespace

Shape CatalogRequestShape(std::vector<ShapeMember> fields) {
  fields.push_back({"CatalogId", CatalogTextShape()});
  return Structure(std::move(fields));
}

Shape DatabaseInputShape() {
  Shape grant = Structure(
      {{"Principal",
        Structure({{"DataLakePrincipalIdentifier", CatalogTextShape()}})},
       {"Permissions", List(String())}});
  return Structure({{"Name", SchemaNameShape().Required()},
                    {"Description", DescriptionShape()},
                    {"LocationUri", String().Length(1, 1'024)},
                    {"Parameters", ParametersShape()},
                    {"CreateTableDefaultPermissions", List(std::move(grant))},
                    {"TargetDatabase", UnsupportedShape()},
                    {"FederatedDatabase", UnsupportedShape()}});
}

Shape TableInputShape() {
  return Structure({{"Name", SchemaNameShape().Required()},
                    {"Description", DescriptionShape()},
                    {"Owner", CatalogTextShape()},
                    {"LastAccessTime", Time()},
                    {"LastAnalyzedTime", Time()},
                    {"Retention", Integer().Range(0, INT32_MAX)},
                    {"StorageDescriptor", StorageDescriptorShape()},
                    {"PartitionKeys", ColumnsShape()},
                    {"ViewOriginalText", String().Length(0, 409'600)},
                    {"ViewExpandedText", String().Length(0, 409'600)},
                    {"TableType", String().Length(0, 255)},
                    {"Parameters", ParametersShape()},
                    {"TargetTable", UnsupportedShape()},
                    {"FederatedTable", UnsupportedShape()},
                    {"ViewDefinition", UnsupportedShape()}});
}

absl::StatusOr<CatalogName> CatalogNameOf(const MessageView& request,
                                          ActsOn acts_on,
                                          const Account& account) {
  if (acts_on == ActsOn::kGlueArn) {
    const absl::string_view arn = request.String("ResourceArn");
    ASSIGN_OR_RETURN(CatalogName name, ParseCatalogArn(account, arn));
    if (!name.database.empty() && name.table.empty()) return name;
    return MakeError(ErrorReason::kInvalidArgument,
                     absl::StrCat("'", arn,
                                  "' cannot have tags; use the ARN of a "
                                  "database, a registry or a schema"));
  }
  CatalogName name;
  if (!request.Has("DatabaseName")) {
    ASSIGN_OR_RETURN(name.database, OwnNameOf(request, "DatabaseInput"));
    return name;
  }
  name.database = absl::AsciiStrToLower(request.String("DatabaseName"));
  if (request.Has("TableName")) {
    name.table = absl::AsciiStrToLower(request.String("TableName"));
  } else {
    ASSIGN_OR_RETURN(name.table, OwnNameOf(request, "TableInput"));
  }
  return name;
}

absl::Status CheckCatalogRequest(const nlohmann::json& request,
                                 const Account& account) {
  const MessageView view(request);
  if (view.Has("CatalogId") && view.String("CatalogId") != account.id) {
    return MakeError(
        ErrorReason::kInvalidArgument,
        absl::StrCat("CatalogId '", view.String("CatalogId"),
                     "' is not this cluster's catalog; use its account ID ",
                     account.id, ", or omit CatalogId"));
  }
  RETURN_IF_ERROR(CheckFieldsAreSupported(request, ""));
  return CheckValuesAreSupported(view);
}

}  // namespace trireme
