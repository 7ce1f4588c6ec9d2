// Reads the lease tables of KCL applications.
#ifndef TRIREME_SERVER_AWS_DYNAMODB_KCL_TABLES_H_
#define TRIREME_SERVER_AWS_DYNAMODB_KCL_TABLES_H_

#include <vector>

#include "server/cluster/inspection/kcl_applications.h"
#include "server/streams/tables/table_operations.h"

namespace trireme::dynamodb {

// All tables whose key is `leaseKey`, as this node knows them.
std::vector<KclTable> ReadKclTables(const TableOperations& tables);

}  // namespace trireme::dynamodb

#endif  // TRIREME_SERVER_AWS_DYNAMODB_KCL_TABLES_H_
