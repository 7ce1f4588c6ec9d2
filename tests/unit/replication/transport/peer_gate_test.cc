#include "replication/transport/peer_gate.h"

#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "gmock/gmock.h"
#include "grpcpp/server_context.h"
#include "gtest/gtest.h"
#include "replication/transport/wire.h"
#include "storage/catalog/account_settings.h"
#include "tests/unit/replication/transport/grpc_transport_fixture.h"

namespace trireme {
namespace {

// The test plays node 1 as releases up to 0.4 do, without a level in its calls.
class OldPeerTest : public GrpcTransportTest {
 protected:
  void SetUp() override {
    Start(1);
    Start(2);
    Connect(2);
    stub_ = v1::Replication::NewStub(
        grpc::CreateChannel(AddressOf(2), grpc::InsecureChannelCredentials()));
  }

  static void NameCaller(grpc::ClientContext* context) {
    context->AddMetadata("trireme-cluster", kCluster);
    context->AddMetadata("trireme-node", "1");
  }
  static Envelope WithReport(uint64_t number, uint32_t level) {
    Envelope envelope = Numbered(number);
    auto report = std::make_shared<NodeReport>();
    report->node = NodeId(1);
    report->format_level = level;
    envelope.report = std::move(report);
    return envelope;
  }
  // Returns once node 2 has taken or dropped them all.
  grpc::Status Exchange(const std::vector<Envelope>& envelopes) {
    grpc::ClientContext context;
    NameCaller(&context);
    const auto stream = stub_->Exchange(&context);
    for (const Envelope& one : envelopes) stream->Write(EncodeEnvelope(one));
    stream->WritesDone();
    return stream->Finish();
  }
  grpc::Status Pull() {
    grpc::ClientContext context;
    NameCaller(&context);
    return stub_->PullState(&context, v1::PullStateRequest())->Finish();
  }
  EnvelopeRecorder& received() { return *nodes_[2].receiver; }

  std::unique_ptr<v1::Replication::Stub> stub_;
};

TEST_F(OldPeerTest, APeerBelowTheFloorIsRejectedAndToldWhatToDo) {
  const grpc::Status status = Exchange({Numbered(0), WithReport(1, 3)});
  EXPECT_EQ(status.error_code(), grpc::StatusCode::PERMISSION_DENIED);
  EXPECT_THAT(
      status.error_message(),
      ::testing::ContainsRegex("node 1 runs a release before.*upgrade"));
  EXPECT_EQ(Pull().error_message(), status.error_message());
  EXPECT_EQ(received().envelopes(), 0U);
}

TEST_F(OldPeerTest, APeerIsHeardFromItsFirstReportAtTheFloorOn) {
  EXPECT_FALSE(Exchange({WithReport(0, 3)}).ok());
  EXPECT_TRUE(
      Exchange({Numbered(1), WithReport(2, kFormatLevelFloor), Numbered(3)})
          .ok());
  EXPECT_EQ(received().AwaitNumbers(2), (std::vector<uint64_t>{2, 3}));
}

TEST_F(OldPeerTest, ANewDiskMustReportItsLevelAgain) {
  Envelope of_new_disk = Numbered(1);
  of_new_disk.incarnation = 7;
  EXPECT_TRUE(Exchange({WithReport(0, kFormatLevelFloor), of_new_disk}).ok());
  EXPECT_EQ(received().envelopes(), 1U);
}

TEST_F(OldPeerTest, APeerBelowTheFloorIsSentOnlyReports) {
  // Node 1 takes what node 2 sends, but cannot connect to it.
  nodes_[1].transport->peers().Set(NodeId(2),
                                   absl::StrCat("127.0.0.1:", FreePort()));
  Connect(1);
  GrpcTransport& upgraded = *nodes_[2].transport;
  const absl::Time deadline = absl::Now() + kPatience;
  while (!upgraded.ConnectionTo(NodeId(1)).ok())
    ASSERT_LT(absl::Now(), deadline) << "no connection";
  const auto send = [&upgraded](Envelope envelope) {
    envelope.from = NodeId(2);
    return upgraded.Send(NodeId(1), std::move(envelope));
  };
  EXPECT_FALSE(send(Numbered(0)));
  EXPECT_FALSE(Exchange({WithReport(0, 3)}).ok());
  EXPECT_FALSE(send(WithReport(1, kFormatLevel)));
  EXPECT_THAT(upgraded.ConnectionTo(NodeId(1)).message(),
              ::testing::HasSubstr("node 1 runs a release before 0.4"));

  EXPECT_TRUE(Exchange({WithReport(0, kFormatLevelFloor)}).ok());
  EXPECT_TRUE(send(Numbered(2)));
  EXPECT_EQ(nodes_[1].receiver->AwaitNumbers(1), std::vector<uint64_t>{2});
}

TEST_F(OldPeerTest, ANewNodeMustStateItsLevelToJoin) {
  PeerGate gate(nodes_[2].formation.get(), std::make_shared<PeerAddresses>(),
                nullptr);
  const grpc::ServerContext without_level;
  EXPECT_THAT(gate.CheckApplicant(without_level, NodeId(4), "n4:1").message(),
              ::testing::HasSubstr("upgrade the new node"));
}

}  // namespace
}  // namespace trireme
