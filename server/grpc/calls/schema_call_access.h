// What a call of the Schemas service acts on. It is authorized in the same way
// as a call of Glue.
#ifndef TRIREME_SERVER_GRPC_CALLS_SCHEMA_CALL_ACCESS_H_
#define TRIREME_SERVER_GRPC_CALLS_SCHEMA_CALL_ACCESS_H_

#include <string>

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

template <typename Message>
SchemaTarget SchemaTargetOf(const Message& message) {
  SchemaTarget target{SchemaIdOf(message)};
  if constexpr (requires { message.schema_version_id(); })
    target.version_id = message.schema_version_id();
  return target;
}

}  // namespace trireme

#endif  // TRIREME_SERVER_GRPC_CALLS_SCHEMA_CALL_ACCESS_H_
