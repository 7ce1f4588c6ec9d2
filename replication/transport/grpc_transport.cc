#include "replication/transport/grpc_transport.h"

#include <atomic>
#include <functional>
#include <optional>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/synchronization/mutex.h"
#include "grpcpp/server.h"
#include "grpcpp/server_builder.h"
#include "replication/identity_message.h"
#include "replication/transport/ask_calls.h"
#include "replication/transport/digest_calls.h"
#include "replication/transport/grpc_codes.h"
#include "replication/transport/grpc_listener.h"
#include "replication/transport/peer_connection.h"
#include "replication/transport/peer_link.h"
#include "replication/transport/pull_calls.h"
#include "replication/transport/pulls.h"
#include "replication/transport/wire.h"
#include "storage/base/logging.h"
#include "storage/base/status_macros.h"
#include "trireme/internal/replication.grpc.pb.h"

namespace trireme {

namespace {

// Whoever comes under ever new names takes no more room.
constexpr size_t kWaitingMax = 64;
// A snapshot may take hours, but a silent peer must not block it forever.
constexpr absl::Duration kPullTimeout = absl::Hours(6);
constexpr absl::Duration kDistrustTimeout = absl::Seconds(5);

absl::Status UnknownPeer(NodeId node) {
  return absl::NotFoundError(
      absl::StrCat("node ", node.value(), " is not a known peer"));
}

}  // namespace

// The service that peers call.
class ExchangeReceiver : public v1::Replication::CallbackService {
 public:
  ExchangeReceiver(const Formation* formation,
                   std::shared_ptr<PeerAddresses> addresses, LinkKind link_kind,
                   CertifiedFor is_certified,
                   std::function<bool(NodeId)> is_connected)
      : formation_(formation),
        peers_(std::move(addresses)),
        link_kind_(link_kind),
        is_connected_(std::move(is_connected)),
        gate_(formation, peers_, std::move(is_certified)) {}

  void Connect(EnvelopeReceiver* receiver, ReplicatedState* state, Crew* crew) {
    absl::MutexLock lock(&mu_);
    receiver_ = receiver;
    state_ = state;
    crew_ = crew;
  }

  grpc::ServerBidiReactor<v1::Envelope, v1::ExchangeResponse>* Exchange(
      grpc::CallbackServerContext*) override;

  grpc::ServerUnaryReactor* Introduce(grpc::CallbackServerContext* context,
                                      const v1::NodeIdentity* asker,
                                      v1::NodeIdentity* response) override {
    Identity identity = formation_->Describe();
    for (auto& [node, peer] : identity.peers) {
      peer.address = peers_->Of(node);
      peer.newest_incarnation = gate_.NewestIncarnationOf(node);
    }
    const Identity asking = DecodeIdentity(*asker);
    const bool asks_to_come = asking.cluster == identity.cluster &&
                              identity.formed && !asking.formed &&
                              !asking.address.empty() &&
                              asking.node != identity.node;
    if (asks_to_come) {
      identity.why_not = WhyNot(asking, identity);
      const bool is_new =
          peers_->Of(asking.node).empty() && !asking.zone.empty();
      if (is_new && identity.why_not.empty()) {
        identity.why_not = std::string(
            gate_.CheckApplicant(*context, asking.node, asking.address)
                .message());
      }
      if (is_new && identity.why_not.empty()) NoteWaiting(asking);
    }
    *response = EncodeIdentity(identity);
    grpc::ServerUnaryReactor* const reactor = context->DefaultReactor();
    reactor->Finish(grpc::Status::OK);
    return reactor;
  }

  PeerGate& gate() { return gate_; }

  grpc::ServerWriteReactor<v1::PullStateChunk>* PullState(
      grpc::CallbackServerContext* context,
      const v1::PullStateRequest* request) override {
    if (const absl::Status status = gate_.Check(*context); !status.ok()) {
      return ServePull(status);
    }
    const absl::StatusOr<ReplicatedState*> state = ServedState();
    if (!state.ok()) return ServePull(state.status());
    return ServePull(
        (*state)->OpenSource(GroupId(request->group()), request->held()));
  }

  DigestReactor* DigestState(grpc::CallbackServerContext* context) override {
    const absl::Status allowed = gate_.Check(*context);
    return ServeDigest(allowed.ok() ? ServedState() : allowed);
  }

  grpc::ServerUnaryReactor* ReplaceState(grpc::CallbackServerContext* context,
                                         const v1::ReplaceStateRequest* request,
                                         v1::ReplaceStateResponse*) override {
    grpc::ServerUnaryReactor* const reactor = context->DefaultReactor();
    reactor->Finish(ToGrpc(Distrust(*context, request->why())));
    return reactor;
  }

  grpc::ServerUnaryReactor* Ask(grpc::CallbackServerContext* context,
                                const v1::CellQuestion* question,
                                v1::CellAnswer* answer) override {
    // Answers for whoever lets go of it without a word.
    struct Call {
      Call(grpc::ServerUnaryReactor* with, v1::CellAnswer* to)
          : reactor(with), answer(to) {}
      ~Call() {
        if (reactor != nullptr)
          Finish(absl::UnavailableError("the node is stopping"));
      }
      void Finish(absl::StatusOr<std::string> told) {
        if (told.ok()) answer->set_answer(std::move(*told));
        std::exchange(reactor, nullptr)->Finish(ToGrpc(told.status()));
      }
      grpc::ServerUnaryReactor* reactor;
      v1::CellAnswer* const answer;
    };
    grpc::ServerUnaryReactor* const reactor = context->DefaultReactor();
    auto call = std::make_unique<Call>(reactor, answer);
    if (absl::Status allowed = gate_.Check(*context); !allowed.ok()) {
      call->Finish(std::move(allowed));
      return reactor;
    }
    absl::ReaderMutexLock lock(&mu_);
    if (questions_ == nullptr) {
      call->Finish(absl::UnavailableError("the node is starting"));
    } else {
      questions_->Answer(question->question(),
                         [call = std::move(call)](auto told) {
                           call->Finish(std::move(told));
                         });
    }
    return reactor;
  }

  void AnswerBy(QuestionReceiver* receiver) {
    absl::MutexLock lock(&mu_);
    questions_ = receiver;
  }

  std::vector<WaitingNode> WaitingNodes() {
    absl::MutexLock lock(&mu_);
    const absl::Time since = absl::Now() - kSilenceMax;
    std::vector<WaitingNode> waiting;
    for (const auto& [node, asked] : waiting_) {
      if (asked.second >= since) waiting.push_back(asked.first);
    }
    return waiting;
  }

  // An error is told to the log too, and ends what the message came by.
  absl::Status Take(v1::Envelope& message) {
    absl::Status status = Deliver(message);
    if (status.ok()) return status;
    // What arrives while this node stops is nobody's fault; strangers were told
    // of.
    const bool is_known =
        absl::IsUnavailable(status) || absl::IsPermissionDenied(status);
    Log(is_known ? LogLevel::kDebug : LogLevel::kWarning,
        absl::StrCat("a message from node ", message.from(),
                     " was refused: ", status.ToString()));
    return status;
  }

  LinkReceivers& links() { return links_; }
  LinkKind link_kind() const { return link_kind_; }

  // Null: not connected yet, or not any more.
  Crew* crew() {
    absl::ReaderMutexLock lock(&mu_);
    return crew_;
  }

 private:
  absl::Status Deliver(v1::Envelope& message) {
    ASSIGN_OR_RETURN(Envelope envelope, DecodeEnvelope(message));
    RETURN_IF_ERROR(gate_.CheckSender(envelope.from, envelope.incarnation));
    if (envelope.report != nullptr)
      gate_.NoteReport(envelope.from, envelope.incarnation, *envelope.report);
    if (absl::Status known = gate_.CheckLevelOf(envelope.from); !known.ok()) {
      // The stream stays open for the sender's next report, because it may have
      // been upgraded. Raft repeats what is dropped until then, but a proposal
      // would wait for its timeout.
      const bool is_droppable =
          envelope.report == nullptr && envelope.proposals.empty();
      return is_droppable ? absl::OkStatus() : known;
    }
    if (envelope.report != nullptr) LearnAddresses(*envelope.report);
    absl::ReaderMutexLock lock(&mu_);
    if (receiver_ == nullptr) {
      return absl::UnavailableError("the node is starting or stopping");
    }
    receiver_->Receive(std::move(envelope));
    return absl::OkStatus();
  }

  void LearnAddresses(const NodeReport& report) {
    for (const MovedNode& moved : report.moved_nodes) {
      if (!peers_->Of(moved.node).empty()) peers_->Move(moved);
    }
  }

  // What is in the way of a machine that wants to come, as a new node or in the
  // place of one.
  std::string WhyNot(const Identity& asker, const Identity& self) {
    const std::string node = absl::StrCat("node ", asker.node.value());
    if (formation_->IsGone(asker.node)) {
      return absl::StrCat(node,
                          " was removed with its cell; set `node` to an ID "
                          "that was never used");
    }
    const std::string address = peers_->Of(asker.node);
    if (!address.empty()) {
      return is_connected_(asker.node)
                 ? absl::StrCat(node, " is still running at ", address,
                                "; stop it, or give this node another ID")
                 : "";
    }
    std::set<std::string> zones;
    if (self.cell == 0) zones.insert(self.zone);
    for (const auto& [peer, known] : self.peers) {
      if (known.cell == 0) zones.insert(known.zone);
    }
    if (!asker.zone.empty() && !zones.contains(asker.zone)) {
      return absl::StrCat("the cluster has no zone ", asker.zone,
                          "; set `zone` to one of ",
                          absl::StrJoin(zones, ", "));
    }
    absl::MutexLock lock(&mu_);
    const auto other = waiting_.find(asker.node);
    if (other == waiting_.end() ||
        other->second.first.incarnation == asker.incarnation ||
        other->second.second < absl::Now() - kSilenceMax) {
      return "";
    }
    return absl::StrCat("another machine is already waiting to join as ", node,
                        ", at ", other->second.first.peer_address);
  }

  // One that is not of the cluster, and says where it would be reached.
  void NoteWaiting(const Identity& asker) {
    absl::MutexLock lock(&mu_);
    const absl::Time now = absl::Now();
    absl::erase_if(waiting_, [&](const auto& asked) {
      return asked.second.second < now - kSilenceMax;
    });
    if (waiting_.size() >= kWaitingMax) return;
    waiting_[asker.node] = {
        {asker.node, asker.zone, asker.address, asker.incarnation}, now};
  }

  absl::StatusOr<ReplicatedState*> ServedState() {
    absl::ReaderMutexLock lock(&mu_);
    if (state_ == nullptr) {
      return absl::UnavailableError("the node is starting");
    }
    return state_;
  }

  absl::Status Distrust(const grpc::CallbackServerContext& context,
                        const std::string& why) {
    RETURN_IF_ERROR(gate_.Check(context));
    ASSIGN_OR_RETURN(ReplicatedState* const state, ServedState());
    return state->Distrust(why);
  }

  // Set at construction.
  const Formation* const formation_;
  const std::shared_ptr<PeerAddresses> peers_;
  const LinkKind link_kind_;
  const std::function<bool(NodeId)> is_connected_;  // From here to that node.
  PeerGate gate_;
  LinkReceivers links_;

  absl::Mutex mu_;
  EnvelopeReceiver* receiver_ ABSL_GUARDED_BY(mu_) = nullptr;
  ReplicatedState* state_ ABSL_GUARDED_BY(mu_) = nullptr;
  Crew* crew_ ABSL_GUARDED_BY(mu_) = nullptr;
  QuestionReceiver* questions_ ABSL_GUARDED_BY(mu_) = nullptr;
  absl::flat_hash_map<NodeId, std::pair<WaitingNode, absl::Time>> waiting_
      ABSL_GUARDED_BY(mu_);
};

namespace {

// One peer's Exchange stream, seen from the receiver.
class ServedExchange
    : public grpc::ServerBidiReactor<v1::Envelope, v1::ExchangeResponse> {
 public:
  ServedExchange(ExchangeReceiver* service,
                 grpc::CallbackServerContext* context)
      : service_(service) {
    if (const absl::Status status = service_->gate().CheckExchange(*context);
        !status.ok()) {
      End(status);
      return;
    }
    Crew* const crew = service_->crew();
    if (crew == nullptr) {
      End(absl::UnavailableError("the node is starting"));
      return;
    }
    if (const LinkKind kind = service_->link_kind(); kind != LinkKind::kNone) {
      link_ = service_->links().Offer(
          kind, crew,
          [this](v1::Envelope& message) { return service_->Take(message); },
          [this](const absl::Status& status) { End(status); });
      context->AddInitialMetadata(LinkMetadata(kind), link_);
    }
    StartSendInitialMetadata();
    StartRead(&message_);
  }

  void OnReadDone(bool ok) override {
    if (!ok) return End(absl::OkStatus());
    const absl::Status status = service_->Take(message_);
    if (!status.ok()) return End(status);
    StartRead(&message_);
  }
  void OnDone() override {
    service_->links().Withdraw(link_);
    delete this;
  }

 private:
  // The first of the stream and its link to end does it for both.
  void End(const absl::Status& status) {
    if (!ended_.exchange(true)) Finish(ToGrpc(status));
  }

  ExchangeReceiver* const service_;
  std::string link_;  // Its offer; empty: none.
  std::atomic<bool> ended_ = false;
  v1::Envelope message_;
};

}  // namespace

grpc::ServerBidiReactor<v1::Envelope, v1::ExchangeResponse>*
ExchangeReceiver::Exchange(grpc::CallbackServerContext* context) {
  return new ServedExchange(this, context);
}

GrpcTransport::GrpcTransport(const GrpcTransportOptions& options,
                             const Formation* formation)
    : options_(options),
      formation_(formation),
      pulls_(std::make_unique<Pulls>()),
      asks_(std::make_unique<AskCalls>()) {}

absl::StatusOr<std::unique_ptr<GrpcTransport>> GrpcTransport::Start(
    const GrpcTransportOptions& options, const Formation* formation) {
  ASSIGN_OR_RETURN(std::unique_ptr<GrpcListener> listener,
                   GrpcListener::Bind(options.listen, options.descriptors_max));
  listener->set_local_network_only(options.local_network_only);
  std::unique_ptr<GrpcTransport> transport(
      new GrpcTransport(options, formation));
  transport->listener_ = std::move(listener);
  transport->service_ = std::make_unique<ExchangeReceiver>(
      formation, options.peers, options.links, options.is_certified,
      [transport = transport.get()](NodeId node) {
        return transport->ConnectionTo(node).ok();
      });
  if (options.links != LinkKind::kNone) {
    transport->listener_->Divert(
        kLinkGreeting, [service = transport->service_.get()](int connection) {
          service->links().Accept(connection);
        });
  }
  grpc::ServerBuilder builder;
  transport->listener_->AddTo(&builder, options.server_credentials);
  builder.RegisterService(transport->service_.get());
  builder.SetMaxReceiveMessageSize(-1);
  builder.SetMaxSendMessageSize(-1);
  builder.AddChannelArgument(
      GRPC_ARG_HTTP2_MIN_RECV_PING_INTERVAL_WITHOUT_DATA_MS, 1000);
  builder.AddChannelArgument(GRPC_ARG_KEEPALIVE_PERMIT_WITHOUT_CALLS, 1);
  transport->server_ = builder.BuildAndStart();
  if (transport->server_ == nullptr) {
    return absl::UnavailableError(
        absl::StrCat("cannot serve peers on ", options.listen));
  }
  transport->listener_->Start();
  return transport;
}

GrpcTransport::~GrpcTransport() { Stop(); }

void GrpcTransport::Connect(EnvelopeReceiver* receiver, ReplicatedState* state,
                            Crew* crew) {
  service_->Connect(receiver, state, crew);
  {
    absl::MutexLock lock(&mu_);
    receiver_ = receiver;
    for (auto& [peer, connection] : connections_) connection->Start(receiver);
  }
  for (const auto& [peer, address] : options_.peers->All())
    ConnectionWith(peer);
}

PeerConnection* GrpcTransport::ConnectionWith(NodeId peer) const {
  absl::MutexLock lock(&mu_);
  const auto known = connections_.find(peer);
  if (known != connections_.end()) return known->second.get();
  if (stopped_ || options_.peers->Of(peer).empty()) return nullptr;
  auto made = std::make_unique<PeerConnection>(
      self(), peer, options_.peers, options_.channel_credentials,
      options_.links, options_.queued_bytes_max, options_.on_retired);
  if (receiver_ != nullptr) made->Start(receiver_);
  return connections_.emplace(peer, std::move(made)).first->second.get();
}

void GrpcTransport::StopPulls() { pulls_->Stop(); }

void GrpcTransport::Stop() {
  StopPulls();
  asks_->Stop();
  std::vector<PeerConnection*> connections;
  {
    absl::MutexLock lock(&mu_);
    stopped_ = true;
    for (auto& [peer, connection] : connections_)
      connections.push_back(connection.get());
  }
  for (PeerConnection* const connection : connections) connection->Stop();
  service_->Connect(nullptr, nullptr, nullptr);
  service_->AnswerBy(nullptr);
  if (server_ != nullptr) {
    listener_ = nullptr;
    server_->Shutdown(absl::ToChronoTime(absl::Now()));
    server_.reset();
  }
}

absl::StatusOr<Identity> GrpcTransport::Introduce(NodeId peer) {
  PeerConnection* const connection = ConnectionWith(peer);
  return connection == nullptr ? UnknownPeer(peer) : connection->Introduce();
}

bool GrpcTransport::Send(NodeId to, Envelope envelope) {
  PeerConnection* const connection = ConnectionWith(to);
  if (connection == nullptr) return false;
  if (service_->gate().CheckLevelOf(to).ok())
    return connection->Send(std::move(envelope));
  // Every release can read a report, and it may tell the peer how to reach this
  // node.
  if (envelope.report != nullptr) {
    Envelope report;
    report.from = envelope.from;
    report.incarnation = envelope.incarnation;
    report.sent_at = envelope.sent_at;
    report.report = std::move(envelope.report);
    connection->Send(std::move(report));
  }
  return false;
}

absl::Status GrpcTransport::ConnectionTo(NodeId node) const {
  PeerConnection* const connection = ConnectionWith(node);
  if (connection == nullptr) return UnknownPeer(node);
  RETURN_IF_ERROR(connection->state());
  absl::Status level = service_->gate().CheckLevelOf(node);
  return absl::IsPermissionDenied(level) ? level : absl::OkStatus();
}

std::string GrpcTransport::AddressOf(NodeId node) const {
  return node == options_.self ? options_.listen : options_.peers->Of(node);
}

absl::StatusOr<std::unique_ptr<StateSource>> GrpcTransport::PullState(
    NodeId from, GroupId group, absl::string_view held) {
  return Pull(from, group, held, kPullTimeout);
}

absl::StatusOr<std::unique_ptr<StateSource>> GrpcTransport::PullBackup(
    NodeId from, GroupId group, absl::string_view held) {
  return Pull(from, group, held, kTierScanTimeout);
}

absl::StatusOr<std::unique_ptr<StateSource>> GrpcTransport::Pull(
    NodeId from, GroupId group, absl::string_view held,
    absl::Duration timeout) {
  PeerConnection* const connection = ConnectionWith(from);
  if (connection == nullptr) return UnknownPeer(from);
  return OpenPeerState(pulls_.get(), connection->stub(), self(), group, held,
                       timeout);
}

absl::StatusOr<std::unique_ptr<DigestSource>> GrpcTransport::OpenDigest(
    NodeId from, GroupId group) {
  PeerConnection* const connection = ConnectionWith(from);
  if (connection == nullptr) return UnknownPeer(from);
  return OpenPeerDigest(pulls_.get(), connection->stub(), self(), group);
}

absl::Status GrpcTransport::Distrust(NodeId node, absl::string_view why) {
  PeerConnection* const connection = ConnectionWith(node);
  if (connection == nullptr) return UnknownPeer(node);
  grpc::ClientContext context;
  self().AddTo(&context);
  context.set_deadline(absl::ToChronoTime(absl::Now() + kDistrustTimeout));
  v1::ReplaceStateRequest request;
  request.set_why(std::string(why));
  v1::ReplaceStateResponse response;
  return FromGrpc(
      connection->stub()->ReplaceState(&context, request, &response));
}

void GrpcTransport::Ask(NodeId node, std::string question,
                        absl::Duration timeout, QuestionReceiver::Done done) {
  PeerConnection* const connection = ConnectionWith(node);
  if (connection == nullptr) return done(UnknownPeer(node));
  if (const absl::Status level = service_->gate().CheckLevelOf(node);
      absl::IsPermissionDenied(level))
    return done(absl::UnavailableError(level.message()));
  asks_->Ask(connection->stub(), self(), std::move(question), timeout,
             std::move(done));
}

void GrpcTransport::AnswerBy(QuestionReceiver* receiver) {
  service_->AnswerBy(receiver);
}

std::vector<WaitingNode> GrpcTransport::WaitingNodes() {
  return service_->WaitingNodes();
}

}  // namespace trireme
