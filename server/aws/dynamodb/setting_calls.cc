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

void ChangeTags(TableOperations* tables, const Json& request,
                absl::Duration timeout,
                std::function<absl::Status(TableDefinition*)> change,
                AnswerDone done) {
  const absl::StatusOr<std::string> name = ResourceNameIn(request);
  if (!name.ok()) return done(ErrorAnswer(name.status()));
  ChangeTable(
      tables, {*name, std::move(change)}, timeout,
      [done = std::move(done)](const absl::StatusOr<TablePtr>& table) mutable {
        done(table.ok() ? OkAnswer(Json::object())
                        : ErrorAnswer(table.status()));
      });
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

void UpdateTimeToLive(TableOperations* tables, const Json& request,
                      absl::Duration timeout, AnswerDone done) {
  const absl::StatusOr<std::string> name = TableNameIn(request);
  if (!name.ok()) return done(ErrorAnswer(name.status()));
  const absl::StatusOr<TimeToLive> asked = ParseTimeToLive(request);
  if (!asked.ok()) return done(ErrorAnswer(asked.status()));
  ChangeTable(tables,
              {*name,
               [asked = *asked](TableDefinition* definition) {
                 return SetTimeToLive(asked, definition);
               }},
              timeout,
              [asked = *asked, done = std::move(done)](
                  const absl::StatusOr<TablePtr>& table) mutable {
                if (!table.ok()) return done(ErrorAnswer(table.status()));
                done(OkAnswer({{"TimeToLiveSpecification",
                                {{"AttributeName", asked.attribute},
                                 {"Enabled", asked.is_enabled}}}}));
              });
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

void TagResource(TableOperations* tables, const Json& request,
                 absl::Duration timeout, AnswerDone done) {
  absl::StatusOr<std::map<std::string, std::string>> tags = ParseTags(request);
  if (!tags.ok()) return done(ErrorAnswer(tags.status()));
  ChangeTags(
      tables, request, timeout,
      [tags = *std::move(tags)](TableDefinition* definition) -> absl::Status {
        for (const auto& [key, value] : tags) definition->tags[key] = value;
        if (definition->tags.size() <= kTagsMax) return absl::OkStatus();
        return ValidationError(
            absl::StrCat("a table can have at most ", kTagsMax, " tags"));
      },
      std::move(done));
}

void UntagResource(TableOperations* tables, const Json& request,
                   absl::Duration timeout, AnswerDone done) {
  absl::StatusOr<std::vector<std::string>> keys =
      StringsField(request, "TagKeys");
  if (!keys.ok()) return done(ErrorAnswer(keys.status()));
  ChangeTags(
      tables, request, timeout,
      [keys = *std::move(keys)](TableDefinition* definition) -> absl::Status {
        for (const std::string& key : keys) definition->tags.erase(key);
        return absl::OkStatus();
      },
      std::move(done));
}

}  // namespace trireme::dynamodb
