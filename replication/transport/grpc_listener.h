// GrpcListener accepts the connections of a gRPC server. gRPC's own listener
// takes all that come, until the process can open no more files and its logs
// fail; this one refuses those that storage needs the room of. It also says why
// an address cannot be bound, which gRPC says in a log of its own only.
//
// Owned by whoever owns the server.
#ifndef TRIREME_REPLICATION_TRANSPORT_GRPC_LISTENER_H_
#define TRIREME_REPLICATION_TRANSPORT_GRPC_LISTENER_H_

#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "grpcpp/server_builder.h"

namespace trireme {

class GrpcListener {
 public:
  // `address` is HOST:PORT, an IPv6 host in brackets, port 0 for any free one.
  // A connection whose descriptor is `descriptors_max` or above is refused: the
  // system gives the lowest free number, so that many are open. Unavailable,
  // with the address and the system's reason, when none of the host's addresses
  // can be bound.
  static absl::StatusOr<std::unique_ptr<GrpcListener>> Bind(
      const std::string& address, int descriptors_max);
  ~GrpcListener();

  GrpcListener(const GrpcListener&) = delete;
  GrpcListener& operator=(const GrpcListener&) = delete;

  int port() const { return port_; }
  // The server that is built gets the connections.
  void AddTo(grpc::ServerBuilder* builder,
             std::shared_ptr<grpc::ServerCredentials> credentials);
  // Connections that begin with `greeting` go to `take`, which owns them and
  // reads the greeting. Before Start.
  using Take = absl::AnyInvocable<void(int connection)>;
  void Divert(std::string greeting, Take take);
  // See IsFromLocalNetwork. Before Start.
  void set_local_network_only(bool only) { local_network_only_ = only; }
  // Once, when the server runs.
  void Start();
  // Nobody listens when it returns. Before the server is shut down.
  void Stop();

 private:
  explicit GrpcListener(int descriptors_max);

  // 0, or the error's number.
  int BindOne(int family, const void* address, unsigned address_bytes);
  void Run();
  void Accept(int socket);
  // Its first bytes are there, or it has ended.
  void Sort(int connection);
  void HandOver(int connection);
  void Refuse(int connection);

  // Set before Start.
  const int descriptors_max_;
  const int stop_event_;
  int port_ = 0;
  bool local_network_only_ = false;
  std::vector<int> sockets_;
  std::unique_ptr<grpc::experimental::ExternalConnectionAcceptor> server_;
  std::string greeting_;  // Empty: all connections are gRPC's.
  Take take_;

  std::thread thread_;
  // The thread's.
  struct Silent {
    int connection;
    absl::Time until;
  };
  std::vector<Silent> silent_;  // Have said nothing yet.
  absl::Time next_told_ = absl::InfinitePast();
};

}  // namespace trireme

#endif  // TRIREME_REPLICATION_TRANSPORT_GRPC_LISTENER_H_
