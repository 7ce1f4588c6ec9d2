// The names in gRPC calls that both the server and the client library use
// (docs/guides/grpc.md#errors-and-retries).
#ifndef TRIREME_PROTO_CALL_METADATA_H_
#define TRIREME_PROTO_CALL_METADATA_H_

namespace trireme {

// A starting node rejects a call that has this key, instead of holding it.
inline constexpr char kFailFastKey[] = "trireme-fail-fast";

// The response headers of PutRecordsStream have this key if the node takes
// encoded records and headers.
inline constexpr char kEncodedRecordsKey[] = "trireme-encoded-records";
// They have this one if all nodes do.
inline constexpr char kStoresHeadersKey[] = "trireme-stores-headers";

// A node's health service knows a service with this prefix and the ID of its
// cluster, so a client can check the cluster without showing credentials.
inline constexpr char kClusterServicePrefix[] = "trireme.cluster.";

}  // namespace trireme

#endif  // TRIREME_PROTO_CALL_METADATA_H_
