// Authorizes calls of the Schemas service in the same way as calls of Glue.
#ifndef TRIREME_SERVER_GRPC_SCHEMA_CALL_ACCESS_H_
#define TRIREME_SERVER_GRPC_SCHEMA_CALL_ACCESS_H_

#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "server/broker/schema_access.h"

namespace trireme {

// The registry or the schema that a request names.
template <typename Message>
SchemaId SchemaIdOf(const Message& message) {
  SchemaId id{message.registry_name(), ""};
  if constexpr (requires { message.schema_name(); }) {
    id.name = message.schema_name();
    if (id.registry.empty()) id.registry = std::string(kDefaultRegistry);
  }
  return id;
}

// Passes the call to `run` if it is allowed, and ends it otherwise.
template <typename Call, typename Run>
void AuthorizeSchemaCall(Call call, const ApiOperation& operation,
                         absl::Duration timeout, Run run) {
  SchemaTarget target{SchemaIdOf(call->request())};
  if constexpr (requires { call->request().schema_version_id(); })
    target.version_id = call->request().schema_version_id();
  Broker& broker = call->broker();
  const Caller caller = call->caller();
  CheckSchemaAccess(broker, caller, operation, target, timeout,
                    [call = std::move(call), timeout,
                     run](const absl::Status& allowed) mutable {
                      if (!allowed.ok()) return call->Reply(allowed);
                      run(std::move(call), timeout);
                    });
}

}  // namespace trireme

#endif  // TRIREME_SERVER_GRPC_SCHEMA_CALL_ACCESS_H_
