// ChangeTable carries out a change of a table's definition: on what is fresh,
// and again when another change came first.
#ifndef TRIREME_SERVER_AWS_DYNAMODB_TABLE_CHANGE_H_
#define TRIREME_SERVER_AWS_DYNAMODB_TABLE_CHANGE_H_

#include <functional>
#include <string>

#include "absl/status/statusor.h"
#include "server/aws/dynamodb/table_definition.h"
#include "server/base/api/request_context.h"
#include "server/base/api/task.h"
#include "server/streams/tables/table_operations.h"

namespace trireme::dynamodb {

struct DefinitionChange {
  std::string table_name;
  // Makes of the definition what it is to be; an error refuses the change. Not
  // there: the table is to go, unless it is protected.
  std::function<absl::Status(TableDefinition*)> change;
};

// Returns the table as it is then; one that went, as it was.
Task<absl::StatusOr<TablePtr>> ChangeTable(TableOperations* tables,
                                           DefinitionChange change,
                                           RequestContext context);

}  // namespace trireme::dynamodb

#endif  // TRIREME_SERVER_AWS_DYNAMODB_TABLE_CHANGE_H_
