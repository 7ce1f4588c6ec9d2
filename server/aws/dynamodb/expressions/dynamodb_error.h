// Errors as DynamoDB words them: a typed Status (storage/base/errors.h), or one
// that carries the name of an exception which only DynamoDB has.
#ifndef TRIREME_SERVER_AWS_DYNAMODB_EXPRESSIONS_DYNAMODB_ERROR_H_
#define TRIREME_SERVER_AWS_DYNAMODB_EXPRESSIONS_DYNAMODB_ERROR_H_

#include <cstddef>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "nlohmann/json.hpp"

namespace trireme::dynamodb {

using Json = nlohmann::json;

absl::Status ValidationError(absl::string_view message);
// A ValidationException about one of the request's parameters.
absl::Status InvalidParameter(absl::string_view what);
// Violations (storage/base/validation.h) of one member.
absl::Status MissingMember(absl::string_view member);
absl::Status NoneOf(absl::string_view member, absl::string_view value,
                    std::vector<absl::string_view> allowed);
// A list of `count` may have 1 to `max`.
absl::Status CheckCount(absl::string_view member, size_t count, size_t max);
// A table's name, or an index's.
absl::Status CheckTableName(absl::string_view member, absl::string_view name);
absl::Status SerializationError(absl::string_view message);
absl::Status ConditionFailed();
// "Requested resource not found", of a table that a call of items names.
absl::Status ResourceNotFound();
absl::Status Exception(absl::string_view name, absl::string_view message);

bool IsConditionFailed(const absl::Status& status);

// What goes to the client.
struct Answer {
  int status = 200;
  std::string body;
};
// `members` come beside __type and message.
Answer ErrorAnswer(const absl::Status& status, Json members = Json::object());
Answer OkAnswer(const Json& body);

}  // namespace trireme::dynamodb

#endif  // TRIREME_SERVER_AWS_DYNAMODB_EXPRESSIONS_DYNAMODB_ERROR_H_
