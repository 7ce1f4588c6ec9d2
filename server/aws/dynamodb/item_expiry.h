// Deletes the items whose time to live has passed
// (docs/reference/contract.md#dynamodb). The meta group's leader does it
// periodically.
#ifndef TRIREME_SERVER_AWS_DYNAMODB_ITEM_EXPIRY_H_
#define TRIREME_SERVER_AWS_DYNAMODB_ITEM_EXPIRY_H_

#include <vector>

#include "absl/time/time.h"
#include "server/aws/dynamodb/table_definition.h"
#include "server/streams/tables/table_operations.h"

namespace trireme::dynamodb {

std::vector<TablePtr> TablesWithTimeToLive(TableOperations* tables);

// It reads the whole table, but does not wait for the deletions. An item that
// is written in the meantime stays, and the next call finds what this one left.
void DeleteExpiredItems(TableOperations* tables, const Table& table,
                        absl::Time now);

}  // namespace trireme::dynamodb

#endif  // TRIREME_SERVER_AWS_DYNAMODB_ITEM_EXPIRY_H_
