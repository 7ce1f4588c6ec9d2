// Authorization of operations on schemas, for Glue and for gRPC.
#ifndef TRIREME_SERVER_BROKER_SCHEMA_ACCESS_H_
#define TRIREME_SERVER_BROKER_SCHEMA_ACCESS_H_

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "server/access/authorizer.h"
#include "server/base/api/request_context.h"
#include "server/base/api/task.h"
#include "server/broker/broker.h"
#include "server/schemas/schema_table.h"

namespace trireme {

struct SchemaTarget {
  // Without a name it is a registry, and without a registry it is all of them.
  SchemaId id;
  std::string version_id;  // If it is set, `id` is ignored.
  RequestValues values;
};

// The ARN of a registry or a schema.
std::string SchemaArn(const Account& account, const SchemaId& id);
// kInvalidArgument for one that is not of this account's registry.
absl::StatusOr<SchemaId> ParseSchemaArn(const Account& account,
                                        absl::string_view arn);

AccessedResource SchemaResource(Broker& broker, const SchemaId& id);

// Continues on this thread, unless this node has to catch up to find the
// schema. Errors: those of Authorizer::Check.
Task<absl::Status> CheckSchemaAccess(Broker& broker,
                                     const ApiOperation& operation,
                                     SchemaTarget target,
                                     RequestContext context);

}  // namespace trireme

#endif  // TRIREME_SERVER_BROKER_SCHEMA_ACCESS_H_
