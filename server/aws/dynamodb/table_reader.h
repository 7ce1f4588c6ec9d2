// TableReader finds the tables and items that requests name, as this node knows
// them (server/streams/tables/table_operations.h).
#ifndef TRIREME_SERVER_AWS_DYNAMODB_TABLE_READER_H_
#define TRIREME_SERVER_AWS_DYNAMODB_TABLE_READER_H_

#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "server/aws/dynamodb/expressions/attribute_value.h"
#include "server/aws/dynamodb/expressions/dynamodb_error.h"
#include "server/aws/dynamodb/table_definition.h"
#include "server/streams/tables/table_operations.h"

namespace trireme::dynamodb {

class TableReader {
 public:
  explicit TableReader(TableOperations* tables) : tables_(tables) {}

  // ResourceNotFoundException.
  absl::StatusOr<TablePtr> Find(absl::string_view name) const;
  // The one that the member TableName names; by ARN too.
  absl::StatusOr<TablePtr> FindNamedIn(const Json& request) const;
  std::optional<StoredItem> Get(const Table& table,
                                absl::string_view key) const {
    return tables_->Get(table.found.number, key);
  }
  const TableOperations& tables() const { return *tables_; }
  const Account& account() const { return tables_->account(); }

 private:
  TableOperations* const tables_;
};

// A table's name, or the one in its ARN. ValidationException.
absl::StatusOr<std::string> ParseTableName(absl::string_view name);
absl::StatusOr<std::string> TableNameIn(const Json& request);
// The table of the field ResourceArn.
absl::StatusOr<std::string> ResourceNameIn(const Json& request);

std::string TableArn(const Account& account, absl::string_view name);

// The members that a request must not mix: parameters of before expressions,
// and expressions.
absl::Status CheckNotMixed(const Json& request,
                           std::initializer_list<const char*> legacy,
                           std::initializer_list<const char*> expressions);

// What the answer says about capacity when the request asks for it: nothing
// was consumed. `name`: of the table.
Json ConsumedCapacity(absl::string_view name);
bool WantsCapacity(const Json& request);

}  // namespace trireme::dynamodb

#endif  // TRIREME_SERVER_AWS_DYNAMODB_TABLE_READER_H_
