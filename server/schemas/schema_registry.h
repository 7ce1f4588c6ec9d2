// SchemaRegistry reads and changes what the cluster keeps of schemas, for front
// ends, which say what is changed by schema_changes.h.
//
// Holds nothing; it and the tables must outlive its tasks. Any thread; nothing
// blocks.
#ifndef TRIREME_SERVER_SCHEMAS_SCHEMA_REGISTRY_H_
#define TRIREME_SERVER_SCHEMAS_SCHEMA_REGISTRY_H_

#include <functional>

#include "absl/status/statusor.h"
#include "server/base/api/request_context.h"
#include "server/base/api/task.h"
#include "server/schemas/schema_changes.h"
#include "server/schemas/schema_table.h"
#include "server/streams/tables/table_operations.h"

namespace trireme {

class SchemaRegistry {
 public:
  using Planner =
      std::function<absl::StatusOr<TableWrites>(const SchemaTable&)>;

  explicit SchemaRegistry(TableOperations* tables) : tables_(tables) {}

  // As this node knows it.
  SchemaTable Known() const;
  // With all that was acknowledged before.
  Task<absl::StatusOr<SchemaTable>> Read(RequestContext context) const;
  // Answers with the table after the change. Errors: also the planner's.
  Task<absl::StatusOr<SchemaTable>> Change(Planner planner,
                                           RequestContext context) const;

 private:
  TableOperations* const tables_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_SCHEMAS_SCHEMA_REGISTRY_H_
