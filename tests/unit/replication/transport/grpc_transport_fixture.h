// Two transports on loopback, for the tests of streams and of links.
#ifndef TRIREME_TESTS_UNIT_REPLICATION_TRANSPORT_GRPC_TRANSPORT_FIXTURE_H_
#define TRIREME_TESTS_UNIT_REPLICATION_TRANSPORT_GRPC_TRANSPORT_FIXTURE_H_

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "grpcpp/create_channel.h"
#include "grpcpp/security/credentials.h"
#include "grpcpp/security/server_credentials.h"
#include "gtest/gtest.h"
#include "replication/crew.h"
#include "replication/transport/grpc_transport.h"
#include "tests/free_ports.h"
#include "tests/unit/replication/envelope_recorder.h"
#include "trireme/internal/replication.grpc.pb.h"

namespace trireme {

inline constexpr uint32_t kGroups = 3;
inline constexpr GroupId kPulledGroup{1};
inline constexpr char kCluster[] = "test";

inline Envelope Numbered(uint64_t number) {
  Envelope envelope;
  envelope.from = NodeId(1);
  envelope.reads.push_back({number, kPulledGroup});
  return envelope;
}

inline std::vector<uint64_t> UpTo(uint64_t count) {
  std::vector<uint64_t> numbers;
  numbers.reserve(count);
  for (uint64_t i = 0; i < count; ++i) numbers.push_back(i);
  return numbers;
}

// Nodes 1 and 2 on loopback; what node 1 sends arrives at node 2.
class GrpcTransportTest : public ::testing::Test {
 protected:
  struct Node {
    std::unique_ptr<Formation> formation;
    std::unique_ptr<EnvelopeRecorder> receiver;
    std::unique_ptr<GrpcTransport> transport;
  };

  GrpcTransportTest() { crew_.Start(2); }
  void TearDown() override {
    for (auto& [id, node] : nodes_) node.receiver->Hold(false);
    nodes_.clear();
  }

  std::string AddressOf(uint32_t id) const {
    return absl::StrCat("127.0.0.1:", ports_[id - 1]);
  }

  // Listens; says nothing before Connect.
  Node& Start(uint32_t id, const std::string& cluster = kCluster) {
    Node& node = nodes_[id];
    node.transport.reset();
    Identity identity;
    identity.cluster = cluster;
    identity.node = NodeId(id);
    identity.group_count = kGroups;
    identity.incarnation = 100 + id;
    node.formation = std::make_unique<Formation>(
        identity, std::vector<NodeId>{NodeId(1), NodeId(2)});
    node.receiver = std::make_unique<EnvelopeRecorder>();
    GrpcTransportOptions options;
    options.cluster = cluster;
    options.self = NodeId(id);
    options.listen = AddressOf(id);
    options.peers->Set(NodeId(3 - id), AddressOf(3 - id));
    options.queued_bytes_max = queued_bytes_max_;
    options.links = links_;
    options.server_credentials = grpc::InsecureServerCredentials();
    options.channel_credentials = grpc::InsecureChannelCredentials();
    auto transport = GrpcTransport::Start(options, node.formation.get());
    EXPECT_TRUE(transport.ok()) << transport.status();
    node.transport = *std::move(transport);
    return node;
  }
  void Connect(uint32_t id, ReplicatedState* state = nullptr) {
    nodes_[id].transport->Connect(nodes_[id].receiver.get(), state, &crew_);
  }
  void StartBoth(ReplicatedState* state_of_2 = nullptr) {
    Start(1);
    Start(2);
    Connect(1);
    Connect(2, state_of_2);
  }

  bool Send(Envelope envelope) {
    return nodes_[1].transport->Send(NodeId(2), std::move(envelope));
  }
  // Nothing tells when a connection is there but that it takes something.
  void SendOnceConnected(uint64_t number) {
    const absl::Time deadline = absl::Now() + kPatience;
    while (!Send(Numbered(number))) {
      ASSERT_LT(absl::Now(), deadline) << "no connection";
      absl::SleepFor(absl::Milliseconds(1));
    }
  }

  // What node 2 answers to one envelope from somebody who says that he is of
  // `cluster`.
  grpc::Status ExchangeOne(const std::string& cluster,
                           const v1::Envelope& envelope, uint32_t node = 1) {
    const auto stub = v1::Replication::NewStub(
        grpc::CreateChannel(AddressOf(2), grpc::InsecureChannelCredentials()));
    grpc::ClientContext context;
    PeerCaller{cluster, NodeId(node)}.AddTo(&context);
    const auto stream = stub->Exchange(&context);
    stream->Write(envelope);
    // Nothing is ever answered but the end.
    v1::ExchangeResponse ignored;
    EXPECT_FALSE(stream->Read(&ignored));
    return stream->Finish();
  }

  std::vector<int> ports_ = FreePorts(2);
  uint64_t queued_bytes_max_ = 64u << 20;
  LinkKind links_ = LinkKind::kBare;
  Crew crew_{"crew"};  // Of both nodes.
  std::map<uint32_t, Node> nodes_;
};

// What holds of links of both kinds.
class GrpcTransportKindTest : public GrpcTransportTest,
                              public ::testing::WithParamInterface<LinkKind> {
 protected:
  GrpcTransportKindTest() { links_ = GetParam(); }
};

inline std::string KindName(const ::testing::TestParamInfo<LinkKind>& kind) {
  return kind.param == LinkKind::kTls ? "Tls" : "Bare";
}

}  // namespace trireme

#endif  // TRIREME_TESTS_UNIT_REPLICATION_TRANSPORT_GRPC_TRANSPORT_FIXTURE_H_
