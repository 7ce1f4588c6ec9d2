#include "replication/transport/peer_link.h"

#include <memory>
#include <string>

#include "gtest/gtest.h"
#include "replication/transport/wire.h"
#include "tests/unit/replication/transport/grpc_transport_fixture.h"

namespace trireme {
namespace {

LinkSender::Sent SendOver(LinkSender& link, const Envelope& envelope) {
  link.Begin(envelope);
  return link.SendRest();
}

// A peer that speaks to node 2 by hand: its stream, and what it makes of it.
class PeerLinkTest : public GrpcTransportKindTest {
 protected:
  void SetUp() override {
    Start(2);
    Connect(2);
    stub_ = v1::Replication::NewStub(
        grpc::CreateChannel(AddressOf(2), grpc::InsecureChannelCredentials()));
    PeerCaller{kCluster, NodeId(1)}.AddTo(&context_);
    stream_ = stub_->Exchange(&context_);
    stream_->WaitForInitialMetadata();
    const auto& metadata = context_.GetServerInitialMetadata();
    const auto offer = metadata.find(LinkMetadata(links_));
    ASSERT_NE(offer, metadata.end());
    offer_.assign(offer->second.data(), offer->second.size());
  }

  absl::StatusOr<std::unique_ptr<LinkSender>> Link(const std::string& offer) {
    return LinkSender::Connect(links_, context_.peer(), offer);
  }
  // Once the peer ends it.
  grpc::Status EndOfStream() {
    v1::ExchangeResponse ignored;
    EXPECT_FALSE(stream_->Read(&ignored));
    return stream_->Finish();
  }

  std::unique_ptr<v1::Replication::Stub> stub_;
  grpc::ClientContext context_;
  std::unique_ptr<grpc::ClientReaderWriter<v1::Envelope, v1::ExchangeResponse>>
      stream_;
  std::string offer_;
};

INSTANTIATE_TEST_SUITE_P(Links, PeerLinkTest,
                         ::testing::Values(LinkKind::kBare, LinkKind::kTls),
                         KindName);

TEST_P(PeerLinkTest, ALinkBringsEnvelopesAndItsEndIsTheStreams) {
  auto link = Link(offer_);
  ASSERT_TRUE(link.ok()) << link.status();
  EXPECT_EQ(SendOver(**link, Numbered(0)), LinkSender::Sent::kAll);
  EXPECT_EQ(SendOver(**link, Numbered(1)), LinkSender::Sent::kAll);
  EXPECT_EQ(nodes_[2].receiver->AwaitNumbers(2), UpTo(2));
  link->reset();
  EXPECT_TRUE(EndOfStream().ok());
}

TEST_P(PeerLinkTest, AKeyIsGoodForOneLinkOfItsStream) {
  const auto with_wrong_key = Link(std::string(offer_.size(), '0'));
  EXPECT_TRUE(absl::IsUnavailable(with_wrong_key.status()))
      << with_wrong_key.status();
  const auto link = Link(offer_);
  ASSERT_TRUE(link.ok()) << link.status();
  EXPECT_TRUE(absl::IsUnavailable(Link(offer_).status()));
  context_.TryCancel();
  EndOfStream();
  // The first one goes on for nobody: its peer has ended it.
  const absl::Time deadline = absl::Now() + kPatience;
  while (SendOver(**link, Numbered(0)) != LinkSender::Sent::kBroken) {
    ASSERT_LT(absl::Now(), deadline);
  }
  EXPECT_TRUE(absl::IsUnavailable(Link(offer_).status()));
}

TEST_P(PeerLinkTest, AMalformedEnvelopeEndsLinkAndStream) {
  const auto link = Link(offer_);
  ASSERT_TRUE(link.ok()) << link.status();
  Envelope envelope = Numbered(0);
  envelope.messages.emplace_back().second.type = raft::MessageType(99);
  SendOver(**link, envelope);
  EXPECT_EQ(EndOfStream().error_code(), grpc::StatusCode::INVALID_ARGUMENT);
  EXPECT_EQ(nodes_[2].receiver->envelopes(), 0u);
}

TEST_P(PeerLinkTest, AnOfferOfAnotherLengthIsNotTaken) {
  EXPECT_TRUE(absl::IsUnavailable(Link(offer_.substr(1)).status()));
  EXPECT_TRUE(absl::IsUnavailable(Link(offer_ + "0").status()));
  EXPECT_TRUE(Link(offer_).ok());
}

using PeerLinkTlsTest = PeerLinkTest;
INSTANTIATE_TEST_SUITE_P(Links, PeerLinkTlsTest,
                         ::testing::Values(LinkKind::kTls), KindName);

TEST_P(PeerLinkTlsTest, WhoKnowsBareLinksOnlySeesNoOffer) {
  const auto& metadata = context_.GetServerInitialMetadata();
  EXPECT_EQ(metadata.count(LinkMetadata(LinkKind::kBare)), 0u);
}

// The key is seen by whoever listens on the network.
TEST_P(PeerLinkTlsTest, TheKeyAloneBringsNoEnvelope) {
  const auto link = LinkSender::Connect(LinkKind::kBare, context_.peer(),
                                        offer_.substr(0, kLinkKeyBytes));
  ASSERT_TRUE(link.ok()) << link.status();
  const absl::Time deadline = absl::Now() + kPatience;
  while (SendOver(**link, Numbered(0)) != LinkSender::Sent::kBroken) {
    ASSERT_LT(absl::Now(), deadline);
  }
  EXPECT_EQ(nodes_[2].receiver->envelopes(), 0u);
}

TEST_P(PeerLinkTlsTest, AfterAFailedHandshakeTheStreamGoesOn) {
  offer_.back() ^= 1;
  EXPECT_TRUE(absl::IsUnavailable(Link(offer_).status()));
  EXPECT_TRUE(stream_->Write(EncodeEnvelope(Numbered(0))));
  EXPECT_EQ(nodes_[2].receiver->AwaitNumbers(1), UpTo(1));
}

}  // namespace
}  // namespace trireme
