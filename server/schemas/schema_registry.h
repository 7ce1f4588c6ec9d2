// SchemaRegistry reads and changes what the cluster keeps of schemas, for front
// ends, which say what is changed by schema_changes.h.
//
// Holds nothing: it may go before the answer comes; the tables must not. Any
// thread; nothing blocks.
#ifndef TRIREME_SERVER_SCHEMAS_SCHEMA_REGISTRY_H_
#define TRIREME_SERVER_SCHEMAS_SCHEMA_REGISTRY_H_

#include <functional>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "server/base/api/api.h"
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
  void Read(absl::Duration timeout, Done<SchemaTable> done) const;
  // Answers with the table after the change. Errors: also the planner's.
  void Change(Planner planner, absl::Duration timeout,
              Done<SchemaTable> done) const;

 private:
  TableOperations* const tables_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_SCHEMAS_SCHEMA_REGISTRY_H_
