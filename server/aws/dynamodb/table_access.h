// Which tables a request of DynamoDB's is about, and what is done to each, as
// policies name both: what AWS asks for, so that policies of KCL applications
// can be taken over.
#ifndef TRIREME_SERVER_AWS_DYNAMODB_TABLE_ACCESS_H_
#define TRIREME_SERVER_AWS_DYNAMODB_TABLE_ACCESS_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "server/access/access_facts.h"
#include "server/access/api_operations.h"
#include "server/aws/dynamodb/expressions/dynamodb_error.h"

namespace trireme::dynamodb {

struct TableAccess {
  const ApiOperation* operation = nullptr;
  std::string table;  // "*": no single table.
  std::string index;  // May be empty.
};

// At least one. It reads only the fields that the operation reads, with the
// same functions. A name that they reject gives "*", and the operation rejects
// it too.
std::vector<TableAccess> TableAccessesOf(const ApiOperation& operation,
                                         const Json& request);

// The tags that the request sets or removes.
RequestValues TableRequestValues(const ApiOperation& operation,
                                 const Json& request);

}  // namespace trireme::dynamodb

#endif  // TRIREME_SERVER_AWS_DYNAMODB_TABLE_ACCESS_H_
