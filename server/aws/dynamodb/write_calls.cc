// PutItem, UpdateItem, DeleteItem.
#include <span>
#include <utility>

#include "absl/strings/str_cat.h"
#include "server/aws/dynamodb/calls.h"
#include "server/aws/dynamodb/expressions/attribute_json.h"
#include "server/aws/dynamodb/expressions/document.h"
#include "server/aws/dynamodb/expressions/json_fields.h"
#include "server/aws/dynamodb/expressions/update.h"
#include "server/aws/dynamodb/item_writer.h"
#include "server/aws/dynamodb/planned_write.h"
#include "storage/base/status_macros.h"

namespace trireme::dynamodb {
namespace {

// What an answer tells of the item.
enum class ReturnValues { kNone, kAllOld, kUpdatedOld, kAllNew, kUpdatedNew };

absl::StatusOr<ReturnValues> ParseReturnValues(const Json& request,
                                               PlannedWrite::Kind kind) {
  ASSIGN_OR_RETURN(const std::string name,
                   StringField(request, "ReturnValues"));
  if (name.empty() || name == "NONE") return ReturnValues::kNone;
  if (name == "ALL_OLD") return ReturnValues::kAllOld;
  const bool is_update = kind == PlannedWrite::Kind::kUpdate;
  if (is_update && name == "UPDATED_OLD") return ReturnValues::kUpdatedOld;
  if (is_update && name == "ALL_NEW") return ReturnValues::kAllNew;
  if (is_update && name == "UPDATED_NEW") return ReturnValues::kUpdatedNew;
  if (!is_update &&
      (name == "UPDATED_OLD" || name == "ALL_NEW" || name == "UPDATED_NEW")) {
    return ValidationError("Return values set to invalid value");
  }
  return NoneOf("returnValues", name,
                {"ALL_NEW", "UPDATED_OLD", "ALL_OLD", "NONE", "UPDATED_NEW"});
}

// Nothing: the answer has no such member.
std::optional<Item> Returned(ReturnValues wanted, const Update& update,
                             const WriteOutcome& outcome) {
  switch (wanted) {
    case ReturnValues::kNone:
      return std::nullopt;
    case ReturnValues::kAllOld:
      return outcome.before;
    case ReturnValues::kAllNew:
      return outcome.after;
    default:
      break;
  }
  const std::optional<Item>& item =
      wanted == ReturnValues::kUpdatedOld ? outcome.before : outcome.after;
  if (!item.has_value()) return std::nullopt;
  Item parts = Project(*item, PathsOf(update));
  if (parts.empty()) return std::nullopt;
  return parts;
}

Task<absl::StatusOr<Answer>> WriteOne(PlannedWrite::Kind kind,
                                      TableOperations* tables,
                                      const Json& request,
                                      RequestContext context) {
  CO_ASSIGN_OR_RETURN(PlannedWrite write, ParseWrite(kind, request));
  CO_ASSIGN_OR_RETURN(const ReturnValues wanted,
                      ParseReturnValues(request, kind));
  write.needs_before = wanted != ReturnValues::kNone;
  ItemWriter writer(tables, std::span(&write, 1));
  CO_ASSIGN_OR_RETURN(const ItemWriter::Outcomes outcomes,
                      co_await writer.Run(context));
  const WriteOutcome& outcome = outcomes.front();
  Json body = Json::object();
  if (!outcome.status.ok()) {
    if (IsConditionFailed(outcome.status) && write.tells_item_of_failure &&
        outcome.before.has_value()) {
      body["Item"] = ToJson(*outcome.before);
    }
    co_return ErrorAnswer(outcome.status, std::move(body));
  }
  const std::optional<Item> returned = Returned(wanted, write.update, outcome);
  if (returned.has_value()) body["Attributes"] = ToJson(*returned);
  if (WantsCapacity(request))
    body["ConsumedCapacity"] = ConsumedCapacity(write.table_name);
  co_return OkAnswer(body);
}

}  // namespace

Task<absl::StatusOr<Answer>> PutItem(TableOperations* tables,
                                     const Json& request,
                                     RequestContext context) {
  co_return co_await WriteOne(PlannedWrite::Kind::kPut, tables, request,
                              context);
}

Task<absl::StatusOr<Answer>> UpdateItem(TableOperations* tables,
                                        const Json& request,
                                        RequestContext context) {
  co_return co_await WriteOne(PlannedWrite::Kind::kUpdate, tables, request,
                              context);
}

Task<absl::StatusOr<Answer>> DeleteItem(TableOperations* tables,
                                        const Json& request,
                                        RequestContext context) {
  co_return co_await WriteOne(PlannedWrite::Kind::kDelete, tables, request,
                              context);
}

}  // namespace trireme::dynamodb
