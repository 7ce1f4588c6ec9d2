// The calls of DynamoDB's API, by what they are about. Those that only read
// look at what this node knows, after it was refreshed; the others are
// tasks, whose Answer may be an error that has more fields than a message.
#ifndef TRIREME_SERVER_AWS_DYNAMODB_CALLS_H_
#define TRIREME_SERVER_AWS_DYNAMODB_CALLS_H_

#include <string>

#include "absl/status/statusor.h"
#include "server/aws/dynamodb/expressions/dynamodb_error.h"
#include "server/aws/dynamodb/table_reader.h"
#include "server/base/api/request_context.h"
#include "server/base/api/task.h"
#include "server/streams/tables/table_operations.h"

namespace trireme::dynamodb {

using Replied = absl::StatusOr<Json>;

// --- table_calls.cc ---
Replied DescribeTable(const TableReader& reader, const Json& request);
Replied ListTables(const TableReader& reader, const Json& request);
Task<absl::StatusOr<Answer>> CreateTable(TableOperations* tables,
                                         const Json& request,
                                         RequestContext context);
Task<absl::StatusOr<Answer>> UpdateTable(TableOperations* tables,
                                         const Json& request,
                                         RequestContext context);
Task<absl::StatusOr<Answer>> DeleteTable(TableOperations* tables,
                                         const Json& request,
                                         RequestContext context);

// --- setting_calls.cc ---
Replied DescribeContinuousBackups(const TableReader& reader,
                                  const Json& request);
// Taken, and answered with what is so: there are none.
Replied UpdateContinuousBackups(const TableReader& reader, const Json& request);
Replied DescribeTimeToLive(const TableReader& reader, const Json& request);
Task<absl::StatusOr<Answer>> UpdateTimeToLive(TableOperations* tables,
                                              const Json& request,
                                              RequestContext context);
Replied ListTagsOfResource(const TableReader& reader, const Json& request);
Task<absl::StatusOr<Answer>> TagResource(TableOperations* tables,
                                         const Json& request,
                                         RequestContext context);
Task<absl::StatusOr<Answer>> UntagResource(TableOperations* tables,
                                           const Json& request,
                                           RequestContext context);

// --- read_calls.cc ---
Replied GetItem(const TableReader& reader, const Json& request);
Replied BatchGetItem(const TableReader& reader, const Json& request);
Replied TransactGetItems(const TableReader& reader, const Json& request);

// --- query_calls.cc ---
Replied Query(const TableReader& reader, const Json& request);
Replied Scan(const TableReader& reader, const Json& request);

// --- write_calls.cc ---
Task<absl::StatusOr<Answer>> PutItem(TableOperations* tables,
                                     const Json& request,
                                     RequestContext context);
Task<absl::StatusOr<Answer>> UpdateItem(TableOperations* tables,
                                        const Json& request,
                                        RequestContext context);
Task<absl::StatusOr<Answer>> DeleteItem(TableOperations* tables,
                                        const Json& request,
                                        RequestContext context);

// --- several_writes_calls.cc ---
Task<absl::StatusOr<Answer>> BatchWriteItem(TableOperations* tables,
                                            const Json& request,
                                            RequestContext context);
Task<absl::StatusOr<Answer>> TransactWriteItems(TableOperations* tables,
                                                const Json& request,
                                                RequestContext context);

}  // namespace trireme::dynamodb

#endif  // TRIREME_SERVER_AWS_DYNAMODB_CALLS_H_
