#include "server/aws/dynamodb/projection.h"

#include "server/aws/dynamodb/expressions/expression_parser.h"
#include "server/aws/dynamodb/expressions/json_fields.h"
#include "server/aws/dynamodb/expressions/legacy_parameters.h"
#include "server/aws/dynamodb/table_reader.h"
#include "storage/base/status_macros.h"

namespace trireme::dynamodb {

absl::StatusOr<std::vector<Path>> ParseProjectionOf(const Json& request,
                                                    Placeholders* holders) {
  RETURN_IF_ERROR(CheckNotMixed(
      request, {"AttributesToGet"},
      {"ProjectionExpression", "FilterExpression", "KeyConditionExpression"}));
  if (!HasField(request, "ProjectionExpression")) {
    return ParseAttributesToGet(request);
  }
  ASSIGN_OR_RETURN(const std::string text,
                   StringField(request, "ProjectionExpression"));
  return ParseProjection(text, holders);
}

absl::StatusOr<std::vector<Path>> ParseProjectionOf(const Json& request) {
  ASSIGN_OR_RETURN(Placeholders holders, Placeholders::Parse(request));
  ASSIGN_OR_RETURN(std::vector<Path> paths,
                   ParseProjectionOf(request, &holders));
  RETURN_IF_ERROR(holders.CheckAllUsed());
  return paths;
}

}  // namespace trireme::dynamodb
