// The settings of tables: tags, the time to live, and backups, which are always
// off.
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "server/aws/dynamodb/calls.h"
#include "server/aws/dynamodb/expressions/json_fields.h"
#include "server/aws/dynamodb/table_change.h"
#include "server/aws/dynamodb/table_json.h"
#include "storage/base/status_macros.h"
#include "storage/base/validation.h"

namespace trireme::dynamodb {
namespace {

Json BackupsDisabled() {
  return {{"ContinuousBackupsDescription",
           {{"ContinuousBackupsStatus", "DISABLED"},
            {"PointInTimeRecoveryDescription",
             {{"PointInTimeRecoveryStatus", "DISABLED"}}}}}};
}

struct TimeToLive {
  std::string attribute;
  bool is_enabled = false;
};

absl::StatusOr<TimeToLive> ParseTimeToLive(const Json& request) {
  constexpr size_t kAttributeBytesMax = 255;
  ASSIGN_OR_RETURN(const Json* const given,
                   ObjectField(request, "TimeToLiveSpecification"));
  if (given == nullptr) return MissingMember("timeToLiveSpecification");
  ASSIGN_OR_RETURN(const auto is_enabled, BoolField(*given, "Enabled"));
  if (!is_enabled.has_value())
    return MissingMember("timeToLiveSpecification.enabled");
  ASSIGN_OR_RETURN(std::string attribute, StringField(*given, "AttributeName"));
  Violations violations;
  violations.CheckLength("timeToLiveSpecification.attributeName", attribute,
                         attribute.size(), 1, kAttributeBytesMax);
  RETURN_IF_ERROR(violations.ToStatus());
  return TimeToLive{std::move(attribute), *is_enabled};
}

// The errors are DynamoDB's.
absl::Status SetTimeToLive(const TimeToLive& asked,
                           TableDefinition* definition) {
  std::string& attribute = definition->ttl_attribute;
  if (!attribute.empty() && attribute != asked.attribute)
    return ValidationError(
        absl::StrCat("TimeToLive is active on a different AttributeName: "
                     "current AttributeName is ",
                     attribute));
  if (asked.is_enabled != attribute.empty())
    return ValidationError(asked.is_enabled ? "TimeToLive is already enabled"
                                            : "TimeToLive is already disabled");
  attribute = asked.is_enabled ? asked.attribute : "";
  return absl::OkStatus();
}

Task<absl::StatusOr<Answer>> ChangeTags(
    TableOperations* tables, const Json& request,
    std::function<absl::Status(TableDefinition*)> change_tags,
    RequestContext context) {
  CO_ASSIGN_OR_RETURN(std::string name, ResourceNameIn(request));
  DefinitionChange change{std::move(name), std::move(change_tags)};
  const absl::StatusOr<TablePtr> table =
      co_await ChangeTable(tables, std::move(change), context);
  CO_RETURN_IF_ERROR(table.status());
  co_return OkAnswer(Json::object());
}

}  // namespace

Replied DescribeContinuousBackups(const TableReader& reader,
                                  const Json& request) {
  RETURN_IF_ERROR(reader.FindNamedIn(request).status());
  return BackupsDisabled();
}

Replied UpdateContinuousBackups(const TableReader& reader,
                                const Json& request) {
  RETURN_IF_ERROR(reader.FindNamedIn(request).status());
  return BackupsDisabled();
}

Replied DescribeTimeToLive(const TableReader& reader, const Json& request) {
  ASSIGN_OR_RETURN(const TablePtr table, reader.FindNamedIn(request));
  const std::string& attribute = table->definition.ttl_attribute;
  Json description = {
      {"TimeToLiveStatus", attribute.empty() ? "DISABLED" : "ENABLED"}};
  if (!attribute.empty()) description["AttributeName"] = attribute;
  Json reply = {{"TimeToLiveDescription", std::move(description)}};
  return reply;
}

Task<absl::StatusOr<Answer>> UpdateTimeToLive(TableOperations* tables,
                                              const Json& request,
                                              RequestContext context) {
  DefinitionChange change;
  CO_ASSIGN_OR_RETURN(change.table_name, TableNameIn(request));
  CO_ASSIGN_OR_RETURN(const TimeToLive asked, ParseTimeToLive(request));
  change.change = [&](TableDefinition* definition) {
    return SetTimeToLive(asked, definition);
  };
  const absl::StatusOr<TablePtr> table =
      co_await ChangeTable(tables, std::move(change), context);
  CO_RETURN_IF_ERROR(table.status());
  co_return OkAnswer(
      {{"TimeToLiveSpecification",
        {{"AttributeName", asked.attribute}, {"Enabled", asked.is_enabled}}}});
}

Replied ListTagsOfResource(const TableReader& reader, const Json& request) {
  ASSIGN_OR_RETURN(const std::string name, ResourceNameIn(request));
  ASSIGN_OR_RETURN(const TablePtr table, reader.Find(name));
  Json tags = Json::array();
  for (const auto& [key, value] : table->definition.tags) {
    tags.push_back({{"Key", key}, {"Value", value}});
  }
  Json reply = {{"Tags", std::move(tags)}};
  return reply;
}

Task<absl::StatusOr<Answer>> TagResource(TableOperations* tables,
                                         const Json& request,
                                         RequestContext context) {
  CO_ASSIGN_OR_RETURN(const auto tags, ParseTags(request));
  const auto add = [&](TableDefinition* definition) {
    for (const auto& [key, value] : tags) definition->tags[key] = value;
    if (definition->tags.size() <= kTagsMax) return absl::OkStatus();
    return ValidationError(
        absl::StrCat("a table can have at most ", kTagsMax, " tags"));
  };
  co_return co_await ChangeTags(tables, request, add, context);
}

Task<absl::StatusOr<Answer>> UntagResource(TableOperations* tables,
                                           const Json& request,
                                           RequestContext context) {
  CO_ASSIGN_OR_RETURN(const std::vector<std::string> keys,
                      StringsField(request, "TagKeys"));
  const auto remove = [&](TableDefinition* definition) {
    for (const std::string& key : keys) definition->tags.erase(key);
    return absl::OkStatus();
  };
  co_return co_await ChangeTags(tables, request, remove, context);
}

}  // namespace trireme::dynamodb
