// Digests between nodes, over real connections.
#include "replication/transport/digest_calls.h"

#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "grpcpp/security/credentials.h"
#include "grpcpp/security/server_credentials.h"
#include "grpcpp/server_builder.h"
#include "gtest/gtest.h"
#include "replication/crew.h"
#include "replication/transport/grpc_transport.h"
#include "tests/free_ports.h"
#include "tests/unit/storage/state/digest_fixture.h"

namespace trireme {
namespace {

using ::testing::IsEmpty;
using ::testing::Not;

constexpr int64_t kStart = 1'700'000'000'000;
constexpr GroupId kDigestGroup{1};

class NobodysReceiver : public EnvelopeReceiver {
 public:
  void Receive(Envelope) override {}
  void ConnectionLost(NodeId) override {}
};

// Node 1 asks node 2.
class DigestCallsTest : public ::testing::Test {
 protected:
  DigestCallsTest() {
    theirs_.Command(1, OpenShards(1, {0, 1}), kStart);
    // Several steps.
    for (int i = 0; i < 5; ++i) {
      theirs_.Apply(1, RecordsPayload(kStart, {{ShardOf(1, 0),
                                                {std::string(500'000, 'r')}}}));
    }
  }
  std::unique_ptr<GrpcTransport> Start(uint32_t node,
                                       const std::string& cluster = "test") {
    Identity identity;
    identity.cluster = cluster;
    identity.node = NodeId(node);
    identity.group_count = 3;
    formations_.push_back(std::make_unique<Formation>(
        identity, std::vector<NodeId>{NodeId(1), NodeId(2)}));
    GrpcTransportOptions options;
    options.cluster = cluster;
    options.self = NodeId(node);
    options.listen = AddressOf(node);
    options.peers->Set(NodeId(3 - node), AddressOf(3 - node));
    options.server_credentials = grpc::InsecureServerCredentials();
    options.channel_credentials = grpc::InsecureChannelCredentials();
    auto transport = GrpcTransport::Start(options, formations_.back().get());
    EXPECT_OK(transport);
    return *std::move(transport);
  }
  std::string AddressOf(uint32_t node) const {
    return absl::StrCat("127.0.0.1:", ports_[node - 1]);
  }

  Replica theirs_;
  NobodysReceiver receiver_;
  Crew crew_{"crew"};  // Not needed: they have no links.
  const std::vector<int> ports_ = FreePorts(2);
  std::vector<std::unique_ptr<Formation>> formations_;
};

TEST_F(DigestCallsTest, APeersDigestIsWhatItSaysItself) {
  const auto peer = Start(2);
  peer->Connect(&receiver_, &theirs_.state(), &crew_);
  const auto transport = Start(1);
  auto source = transport->OpenDigest(NodeId(2), kDigestGroup);
  ASSERT_OK(source);
  EXPECT_EQ((*source)->first(), 6u);
  (*source)->Choose(RangeAt(7, kStart));
  const auto waiting = (*source)->Next();
  ASSERT_OK(waiting);
  EXPECT_TRUE(waiting->waits);
  theirs_.Apply(1, RecordsPayload(kStart + 1, {{ShardOf(1, 1), {"last"}}}));
  uint64_t bytes = 0;
  std::optional<StateDigest> digest;
  while (!digest.has_value()) {
    auto step = (*source)->Next();
    ASSERT_OK(step);
    EXPECT_FALSE(step->waits);
    bytes += step->bytes;
    digest = std::move(step->digest);
  }
  EXPECT_GT(bytes, 2'500'000u);
  const auto expected = DigestOf(theirs_, 1, kStart);
  ASSERT_OK(expected);
  EXPECT_THAT(*expected, Not(IsEmpty()));
  EXPECT_EQ(*digest, *expected);
}

TEST_F(DigestCallsTest, WhatCannotBeGivenIsAnError) {
  auto peer = Start(2);
  const auto transport = Start(1);
  EXPECT_TRUE(absl::IsNotFound(
      transport->OpenDigest(NodeId(9), kDigestGroup).status()));
  EXPECT_TRUE(absl::IsUnavailable(
      transport->OpenDigest(NodeId(2), kDigestGroup).status()))
      << "it is starting";
  peer->Connect(&receiver_, &theirs_.state(), &crew_);
  EXPECT_TRUE(absl::IsInvalidArgument(
      transport->OpenDigest(NodeId(2), GroupId(3)).status()));
  auto source = transport->OpenDigest(NodeId(2), kDigestGroup);
  ASSERT_OK(source);
  (*source)->Choose(RangeAt(1));
  EXPECT_TRUE(absl::IsFailedPrecondition((*source)->Next().status()));
  peer.reset();
  EXPECT_TRUE(absl::IsUnavailable(
      transport->OpenDigest(NodeId(2), kDigestGroup).status()));
}

TEST_F(DigestCallsTest, OurStopEndsOneThatIsHalfRead) {
  const auto peer = Start(2);
  peer->Connect(&receiver_, &theirs_.state(), &crew_);
  const auto transport = Start(1);
  auto source = transport->OpenDigest(NodeId(2), kDigestGroup);
  ASSERT_OK(source);
  (*source)->Choose(RangeAt((*source)->first()));
  ASSERT_OK((*source)->Next());
  transport->StopPulls();
  EXPECT_TRUE(absl::IsCancelled((*source)->Next().status()));
}

TEST_F(DigestCallsTest, OnlyNodesOfTheClusterAreServed) {
  const auto peer = Start(2);
  peer->Connect(&receiver_, &theirs_.state(), &crew_);
  const auto stranger = Start(1, "another");
  EXPECT_TRUE(absl::IsPermissionDenied(
      stranger->OpenDigest(NodeId(2), kDigestGroup).status()));
  EXPECT_TRUE(
      absl::IsPermissionDenied(stranger->Distrust(NodeId(2), "no reason")));
  EXPECT_OK(theirs_.state().damage());
}

TEST_F(DigestCallsTest, APeerIsToldThatItsStateIsWrong) {
  const auto peer = Start(2);
  peer->Connect(&receiver_, &theirs_.state(), &crew_);
  const auto transport = Start(1);
  ASSERT_OK(transport->Distrust(NodeId(2), "group 1 differs"));
  EXPECT_EQ(theirs_.state().damage(), absl::DataLossError("group 1 differs"));
}

TEST_F(DigestCallsTest, AnEarlierVersionDoesNotKnowTheCalls) {
  v1::Replication::Service earlier;  // Knows none.
  grpc::ServerBuilder builder;
  builder.AddListeningPort(AddressOf(2), grpc::InsecureServerCredentials());
  builder.RegisterService(&earlier);
  const std::unique_ptr<grpc::Server> server = builder.BuildAndStart();
  ASSERT_NE(server, nullptr);
  const auto transport = Start(1);
  EXPECT_TRUE(absl::IsUnimplemented(
      transport->OpenDigest(NodeId(2), kDigestGroup).status()));
  EXPECT_TRUE(absl::IsUnimplemented(transport->Distrust(NodeId(2), "why")));
}

}  // namespace
}  // namespace trireme
