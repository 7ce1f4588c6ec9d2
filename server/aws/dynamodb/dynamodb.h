// DynamoDb answers calls of DynamoDB's API, of the subset that KCL applications
// use (docs/reference/contract.md#dynamodb, docs/internals/decisions/0012):
// JSON in, JSON out, of content type application/x-amz-json-1.0. Knows no
// transport.
//
// Holds nothing; it and the tables must outlive its tasks. Any thread; nothing
// blocks.
#ifndef TRIREME_SERVER_AWS_DYNAMODB_DYNAMODB_H_
#define TRIREME_SERVER_AWS_DYNAMODB_DYNAMODB_H_

#include <string>

#include "absl/strings/string_view.h"
#include "server/aws/dynamodb/expressions/dynamodb_error.h"
#include "server/base/api/request_context.h"
#include "server/base/api/task.h"
#include "server/streams/tables/table_operations.h"

namespace trireme::dynamodb {

class DynamoDb {
 public:
  explicit DynamoDb(TableOperations* tables) : tables_(tables) {}

  static bool Has(absl::string_view operation);

  // `operation`: what follows "DynamoDB_20120810." in X-Amz-Target.
  // `request` is an object.
  Task<Answer> Serve(absl::string_view operation, Json request,
                     RequestContext context) const;

 private:
  TableOperations* const tables_;
};

}  // namespace trireme::dynamodb

#endif  // TRIREME_SERVER_AWS_DYNAMODB_DYNAMODB_H_
