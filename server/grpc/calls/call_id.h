// What a call is named by its caller and in our logs.
#ifndef TRIREME_SERVER_GRPC_CALLS_CALL_ID_H_
#define TRIREME_SERVER_GRPC_CALLS_CALL_ID_H_

#include <grpcpp/server_context.h>

#include "server/base/api/request_id.h"

namespace trireme {

// Of the metadata of calls and answers.
inline constexpr char kRequestIdKey[] = "x-request-id";

// The id that the caller chose, or a new one; the answer's metadata will have
// it. Once a call, before its answer begins.
RequestId AnswerWithId(grpc::ServerContextBase& context);

}  // namespace trireme

#endif  // TRIREME_SERVER_GRPC_CALLS_CALL_ID_H_
