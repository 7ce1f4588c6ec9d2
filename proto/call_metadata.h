// The keys of gRPC metadata that both the server and the client library use
// (docs/guides/grpc.md#errors-and-retries).
#ifndef TRIREME_PROTO_CALL_METADATA_H_
#define TRIREME_PROTO_CALL_METADATA_H_

namespace trireme {

// A starting node rejects a call that has this key, instead of holding it.
inline constexpr char kFailFastKey[] = "trireme-fail-fast";

}  // namespace trireme

#endif  // TRIREME_PROTO_CALL_METADATA_H_
