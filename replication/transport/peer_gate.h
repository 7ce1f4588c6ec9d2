// PeerGate lets only a cluster's own nodes talk to each other: two clusters, or
// a node too many, that were given the addresses of others must not exchange a
// word. Each call between nodes says in its metadata who calls. It also rejects
// nodes below kFormatLevelFloor (docs/internals/replication.md#format-levels).
//
// Owned by the GrpcTransport. Thread-safe. Tells the log of each kind of
// stranger once.
#ifndef TRIREME_REPLICATION_TRANSPORT_PEER_GATE_H_
#define TRIREME_REPLICATION_TRANSPORT_PEER_GATE_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/synchronization/mutex.h"
#include "grpcpp/client_context.h"
#include "grpcpp/server_context.h"
#include "replication/formation.h"
#include "replication/node_report.h"
#include "replication/transport/peer_addresses.h"
#include "storage/base/ids.h"

namespace trireme {

struct PeerCaller {
  std::string cluster;
  NodeId node;
  const Formation* formation = nullptr;  // Null: it has no disk to speak of.

  void AddTo(grpc::ClientContext* context) const;
};

// Whether the caller's certificate names the host of HOST:PORT.
using CertifiedFor = std::function<bool(const grpc::ServerContextBase& context,
                                        const std::string& address)>;

// If a peer's rejection says that this node must never serve again: why.
std::optional<std::string> RetirementIn(const absl::Status& rejection);

class PeerGate {
 public:
  // `formation` must outlive it; `peers` are the other nodes of the cluster, at
  // any time. `is_certified` is null without TLS.
  PeerGate(const Formation* formation,
           std::shared_ptr<const PeerAddresses> peers,
           CertifiedFor is_certified)
      : formation_(formation),
        peers_(std::move(peers)),
        is_certified_(std::move(is_certified)) {}

  // PermissionDenied to a node of another cluster, to one that is no peer, and
  // to one whose certificate names no peer.
  // It then has the errors of CheckLevelOf.
  absl::Status Check(const grpc::ServerContextBase& context);
  // The same without the level, which an Exchange stream may only show later.
  absl::Status CheckExchange(const grpc::ServerContextBase& context);
  // The same for the sender of an envelope, whose connection has passed.
  absl::Status CheckSender(NodeId sender, uint64_t incarnation);

  // Releases up to 0.4 state their level only in their reports.
  void NoteReport(NodeId sender, uint64_t incarnation,
                  const NodeReport& report);
  // PermissionDenied below the floor, and Unavailable while the level of the
  // node's newest incarnation is unknown.
  absl::Status CheckLevelOf(NodeId node) const;

  // Whether a new node may be reached at `address`. It logs why not.
  absl::Status CheckApplicant(const grpc::ServerContextBase& context,
                              NodeId node, const std::string& address);
  // The highest that the node's envelopes have had.
  uint64_t NewestIncarnationOf(NodeId node) const;

 private:
  struct StatedLevel {
    uint64_t incarnation = 0;
    uint32_t level = 0;
  };

  // Returns the caller's node ID.
  absl::StatusOr<NodeId> Identify(const grpc::ServerContextBase& context);
  void NoteLevel(NodeId node, StatedLevel stated);
  absl::Status CheckClusterId(const Identity& self, const std::string& id);
  // 0: the caller did not say its incarnation.
  absl::Status CheckNode(NodeId caller, uint64_t incarnation);
  absl::Status CheckCertificate(const grpc::ServerContextBase& context,
                                const std::string& caller);
  absl::Status Refuse(const std::string& caller, const std::string& why);
  absl::Status Retire(const std::string& caller, const std::string& why);
  absl::Status LogOnce(const std::string& caller, absl::Status rejection);

  // Set at construction.
  const Formation* const formation_;
  const std::shared_ptr<const PeerAddresses> peers_;
  const CertifiedFor is_certified_;

  mutable absl::Mutex mu_;
  std::set<std::string> told_ ABSL_GUARDED_BY(mu_);
  std::map<NodeId, uint64_t> incarnations_ ABSL_GUARDED_BY(mu_);
  std::map<NodeId, StatedLevel> levels_ ABSL_GUARDED_BY(mu_);
};

}  // namespace trireme

#endif  // TRIREME_REPLICATION_TRANSPORT_PEER_GATE_H_
