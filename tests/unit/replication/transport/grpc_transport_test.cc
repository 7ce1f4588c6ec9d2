#include "replication/transport/grpc_transport.h"

#include <cstdint>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/synchronization/notification.h"
#include "absl/time/clock.h"
#include "grpcpp/security/server_credentials.h"
#include "gtest/gtest.h"
#include "replication/transport/wire.h"
#include "storage/base/entry_payload.h"
#include "tests/free_ports.h"
#include "tests/sim/sim_state.h"
#include "tests/unit/replication/transport/grpc_transport_fixture.h"
#include "trireme/internal/replication.grpc.pb.h"

namespace trireme {
namespace {

// One that weighs as much as a proposal of this many bytes.
Envelope Heavy(uint64_t number, size_t bytes) {
  Envelope envelope = Numbered(number);
  ForwardedProposal& proposal = envelope.proposals.emplace_back();
  auto body = std::make_shared<ProposalBody>();
  body->command.assign(bytes, 'c');
  proposal.body = std::move(body);
  return envelope;
}

INSTANTIATE_TEST_SUITE_P(Links, GrpcTransportKindTest,
                         ::testing::Values(LinkKind::kBare, LinkKind::kTls),
                         KindName);

TEST_P(GrpcTransportKindTest, EnvelopesArriveInTheOrderTheyWereSent) {
  constexpr uint64_t kCount = 3000;
  StartBoth();
  SendOnceConnected(0);
  for (uint64_t i = 1; i < kCount; ++i) ASSERT_TRUE(Send(Numbered(i)));
  EXPECT_EQ(nodes_[2].receiver->AwaitNumbers(kCount), UpTo(kCount));
  EXPECT_EQ(nodes_[2].receiver->from(), NodeId(1));
}

TEST_P(GrpcTransportKindTest, APeerThatOffersNoLinkGetsAllByGrpc) {
  constexpr uint64_t kCount = 3000;
  Start(1);
  links_ = LinkKind::kNone;
  Start(2);
  Connect(1);
  Connect(2);
  SendOnceConnected(0);
  for (uint64_t i = 1; i < kCount; ++i) ASSERT_TRUE(Send(Numbered(i)));
  EXPECT_EQ(nodes_[2].receiver->AwaitNumbers(kCount), UpTo(kCount));
}

TEST_P(GrpcTransportKindTest, APeerThatTakesNothingHoldsABoundedQueue) {
  constexpr size_t kEnvelopeBytes = 256u << 10;
  // What the sockets and windows between the two may hold.
  constexpr uint64_t kOnTheWayMax = 128u << 20;
  queued_bytes_max_ = 4u << 20;
  StartBoth();
  SendOnceConnected(0);
  nodes_[2].receiver->AwaitNumbers(1);
  nodes_[2].receiver->Hold(true);
  uint64_t sent = 1;
  while (Send(Heavy(sent, kEnvelopeBytes))) {
    ++sent;
    ASSERT_LT(sent * kEnvelopeBytes, kOnTheWayMax + queued_bytes_max_);
  }
  EXPECT_GE(sent * kEnvelopeBytes, queued_bytes_max_);
  nodes_[2].receiver->Hold(false);
  // What was taken arrives, in order, in fewer messages than it was sent in.
  EXPECT_EQ(nodes_[2].receiver->AwaitNumbers(sent), UpTo(sent));
  EXPECT_LT(nodes_[2].receiver->envelopes(), sent);
  SendOnceConnected(sent);
  EXPECT_EQ(nodes_[2].receiver->AwaitNumbers(sent + 1), UpTo(sent + 1));
}

TEST_P(GrpcTransportKindTest, ALostConnectionIsReportedAndMadeAgain) {
  StartBoth();
  SendOnceConnected(0);
  nodes_[2].receiver->AwaitNumbers(1);
  nodes_[2].transport->Stop();
  EXPECT_EQ(nodes_[1].receiver->AwaitLost(1), std::vector<NodeId>{NodeId(2)});
  EXPECT_FALSE(Send(Numbered(1)));
  Start(2);
  Connect(2);
  SendOnceConnected(2);
  EXPECT_EQ(nodes_[2].receiver->AwaitNumbers(1), std::vector<uint64_t>{2});
}

TEST_F(GrpcTransportTest, NobodyIsCalledAfterStop) {
  StartBoth();
  SendOnceConnected(0);
  nodes_[2].receiver->AwaitNumbers(1);
  nodes_[1].transport->Stop();
  EXPECT_FALSE(Send(Numbered(1)));
  nodes_[2].transport->Stop();
  nodes_[1].receiver = std::make_unique<EnvelopeRecorder>();
  nodes_[2].receiver = std::make_unique<EnvelopeRecorder>();
}

TEST_F(GrpcTransportTest, ANodeOfAnotherClusterExchangesNoWord) {
  StartBoth();
  const v1::Envelope envelope = EncodeEnvelope(Numbered(0));
  const grpc::Status status = ExchangeOne("another", envelope);
  EXPECT_EQ(status.error_code(), grpc::StatusCode::PERMISSION_DENIED);
  EXPECT_TRUE(absl::StrContains(status.error_message(), kCluster))
      << status.error_message();
  EXPECT_EQ(nodes_[2].receiver->envelopes(), 0u);
}

TEST_F(GrpcTransportTest, ANodeThatIsNoPeerExchangesNoWord) {
  StartBoth();
  const grpc::Status status =
      ExchangeOne(kCluster, EncodeEnvelope(Numbered(0)), /*node=*/9);
  EXPECT_EQ(status.error_code(), grpc::StatusCode::PERMISSION_DENIED);
  EXPECT_EQ(status.error_message(),
            "node 2 does not know node 9; its peers are the nodes 1");
  // One that does not say who it is before its envelope does.
  v1::Envelope envelope = EncodeEnvelope(Numbered(0));
  envelope.set_from(9);
  EXPECT_EQ(ExchangeOne(kCluster, envelope).error_code(),
            grpc::StatusCode::PERMISSION_DENIED);
  EXPECT_EQ(nodes_[2].receiver->envelopes(), 0u);
}

TEST_F(GrpcTransportTest, WhyAPeerIsNotConnectedIsKnown) {
  Start(1);
  Connect(1);
  const absl::Time deadline = absl::Now() + kPatience;
  absl::Status connection;
  do {
    ASSERT_LT(absl::Now(), deadline) << connection;
    connection = nodes_[1].transport->ConnectionTo(NodeId(2));
  } while (!absl::StrContains(connection.message(), "refused"));
  Start(2);
  Connect(2);
  SendOnceConnected(0);
  EXPECT_TRUE(nodes_[1].transport->ConnectionTo(NodeId(2)).ok());
}

TEST_F(GrpcTransportTest, ALostConnectionIsReportedWithItsAddress) {
  StartBoth();
  SendOnceConnected(0);
  nodes_[2].transport->Stop();
  nodes_[1].receiver->AwaitLost(1);
  const absl::Status connection = nodes_[1].transport->ConnectionTo(NodeId(2));
  // The next attempt may have failed already.
  EXPECT_TRUE(
      connection.message() ==
          absl::StrCat("the connection to ", AddressOf(2), " was lost") ||
      absl::StartsWith(connection.message(),
                       absl::StrCat("cannot connect to ", AddressOf(2), ": ")))
      << connection;
}

TEST_F(GrpcTransportTest, AMalformedEnvelopeEndsItsStream) {
  StartBoth();
  v1::Envelope envelope = EncodeEnvelope(Numbered(0));
  envelope.add_messages()->set_type(99);
  EXPECT_EQ(ExchangeOne(kCluster, envelope).error_code(),
            grpc::StatusCode::INVALID_ARGUMENT);
  EXPECT_EQ(nodes_[2].receiver->envelopes(), 0u);
}

TEST_F(GrpcTransportTest, BeforeItIsConnectedANodeOnlySaysWhoItIs) {
  Start(1);
  Start(2);
  EXPECT_EQ(ExchangeOne(kCluster, EncodeEnvelope(Numbered(0))).error_code(),
            grpc::StatusCode::UNAVAILABLE);
  const auto source =
      nodes_[1].transport->PullState(NodeId(2), kPulledGroup, "");
  EXPECT_TRUE(absl::IsUnavailable(source.status())) << source.status();
  const absl::StatusOr<Identity> identity =
      nodes_[1].transport->Introduce(NodeId(2));
  ASSERT_TRUE(identity.ok()) << identity.status();
  EXPECT_EQ(identity->cluster, kCluster);
  EXPECT_EQ(identity->node, NodeId(2));
  EXPECT_EQ(identity->incarnation, 102u);
  EXPECT_FALSE(identity->formed);
}

TEST_F(GrpcTransportTest, APeerIsFoundWhereItHasMovedTo) {
  StartBoth();
  SendOnceConnected(0);
  nodes_[2].transport->Stop();
  // Else what is sent next may go to the connection that has ended.
  nodes_[1].receiver->AwaitLost(1);
  ports_[1] = FreePort();
  nodes_[1].transport->peers().Set(NodeId(2), AddressOf(2));
  Start(2);
  Connect(2);
  SendOnceConnected(1);
  EXPECT_EQ(nodes_[2].receiver->AwaitNumbers(1), std::vector<uint64_t>{1});
  EXPECT_EQ(nodes_[1].transport->Introduce(NodeId(2))->node, NodeId(2));
}

TEST_F(GrpcTransportTest, AStrangerIsNoPeer) {
  StartBoth();
  const NodeId stranger(9);
  EXPECT_FALSE(nodes_[1].transport->Send(stranger, Numbered(0)));
  EXPECT_TRUE(
      absl::IsNotFound(nodes_[1].transport->Introduce(stranger).status()));
  EXPECT_TRUE(absl::IsNotFound(
      nodes_[1].transport->PullState(stranger, kPulledGroup, "").status()));
}

TEST_F(GrpcTransportTest, AnAddressInUseIsNamed) {
  Start(1);
  GrpcTransportOptions options;
  options.listen = AddressOf(1);
  options.server_credentials = grpc::InsecureServerCredentials();
  const auto second = GrpcTransport::Start(options, nodes_[1].formation.get());
  EXPECT_EQ(second.status(), absl::UnavailableError(
                                 absl::StrCat("cannot listen on ", AddressOf(1),
                                              ": address already in use")));
}

// --- pulling a state ---

// A state that has no end, and tells when nobody pulls it any more.
class EndlessState : public sim::SimState {
 public:
  EndlessState() : SimState(NodeId(2), kGroups, nullptr) {}

  absl::StatusOr<std::unique_ptr<StateSource>> OpenSource(
      GroupId, absl::string_view) override {
    return std::make_unique<Source>(&ended_);
  }
  bool AwaitEnd() { return ended_.WaitForNotificationWithTimeout(kPatience); }

 private:
  class Source : public StateSource {
   public:
    explicit Source(absl::Notification* ended) : ended_(ended) {}
    ~Source() override { ended_->Notify(); }
    AppliedPosition position() const override { return {}; }
    absl::StatusOr<std::string> Next() override {
      return std::string(1u << 20, 'c');
    }

   private:
    absl::Notification* const ended_;
  };

  absl::Notification ended_;
};

// A state whose chunks wait, as those do that come from a tier that hangs.
class HangingState : public sim::SimState {
 public:
  HangingState() : SimState(NodeId(2), kGroups, nullptr) {}

  absl::StatusOr<std::unique_ptr<StateSource>> OpenSource(
      GroupId, absl::string_view) override {
    return std::make_unique<Source>(&responds);
  }

  absl::Notification responds;

 private:
  class Source : public StateSource {
   public:
    explicit Source(absl::Notification* responds) : responds_(responds) {}
    AppliedPosition position() const override { return {}; }
    absl::StatusOr<std::string> Next() override {
      if (responds_->WaitForNotificationWithTimeout(kPatience)) return "";
      return absl::DeadlineExceededError("another call has waited for it");
    }

   private:
    absl::Notification* const responds_;
  };
};

// A state of some entries.
class GrpcTransportPullTest : public GrpcTransportTest {
 protected:
  GrpcTransportPullTest() {
    for (LogIndex i = 1; i <= 50; ++i) {
      const std::string command =
          sim::SimCommand(history_.NewRecord(), "note", ShardIndex(1));
      EXPECT_TRUE(theirs_
                      .Apply({kPulledGroup, i, 1, true,
                              MakePayload(EncodeCommandPayload(7, command))})
                      .ok());
    }
  }

  sim::Events events_;
  sim::Trace trace_{&events_, false};
  sim::History history_{kGroups, &trace_};
  sim::SimState ours_{NodeId(1), kGroups, &history_};
  sim::SimState theirs_{NodeId(2), kGroups, &history_};
};

TEST_F(GrpcTransportPullTest, AStateComesInChunksWithItsPosition) {
  StartBoth(&theirs_);
  auto source = nodes_[1].transport->PullState(
      NodeId(2), kPulledGroup, *ours_.DescribeHeld(kPulledGroup));
  ASSERT_TRUE(source.ok()) << source.status();
  EXPECT_EQ((*source)->position().index, 50u);
  EXPECT_EQ((*source)->position().term, 1u);
  EXPECT_EQ((*source)->position().stamp_ms, 7);
  while (true) {
    const absl::StatusOr<std::string> chunk = (*source)->Next();
    ASSERT_TRUE(chunk.ok()) << chunk.status();
    if (chunk->empty()) break;
    ASSERT_TRUE(ours_.InstallChunk(kPulledGroup, *chunk).ok());
  }
  ASSERT_TRUE(ours_.FinishInstall(kPulledGroup, (*source)->position()).ok());
  EXPECT_EQ(ours_.Applied(kPulledGroup).index, 50u);
}

TEST_F(GrpcTransportPullTest, APullIsRefusedToStrangersAndForUnknownGroups) {
  Start(1, "another");
  Start(2);
  Connect(2, &theirs_);
  const auto stranger =
      nodes_[1].transport->PullState(NodeId(2), kPulledGroup, "0");
  EXPECT_TRUE(absl::IsPermissionDenied(stranger.status())) << stranger.status();
  nodes_[1].transport.reset();
  Start(1);
  const auto unknown =
      nodes_[1].transport->PullState(NodeId(2), GroupId(kGroups), "0");
  EXPECT_TRUE(absl::IsInvalidArgument(unknown.status())) << unknown.status();
}

TEST_F(GrpcTransportPullTest, PullsThatHangDelayNoOtherCall) {
  constexpr int kMoreThanCallbackThreads = 20;
  HangingState hanging;
  StartBoth(&hanging);
  std::vector<std::unique_ptr<StateSource>> sources;
  for (int i = 0; i < kMoreThanCallbackThreads; ++i) {
    auto source = nodes_[1].transport->PullBackup(NodeId(2), kPulledGroup, "0");
    ASSERT_TRUE(source.ok()) << source.status();
    sources.push_back(*std::move(source));
  }
  hanging.responds.Notify();
  for (const auto& source : sources)
    EXPECT_EQ(source->Next().status(), absl::OkStatus());
  nodes_[2].transport->Stop();
}

TEST_F(GrpcTransportPullTest, APullFromANodeThatGoesFails) {
  EndlessState endless;
  StartBoth(&endless);
  auto source = nodes_[1].transport->PullState(NodeId(2), kPulledGroup, "0");
  ASSERT_TRUE(source.ok()) << source.status();
  ASSERT_TRUE((*source)->Next().ok());
  nodes_[2].transport->Stop();
  absl::StatusOr<std::string> chunk;
  do {
    chunk = (*source)->Next();
  } while (chunk.ok() && !chunk->empty());
  EXPECT_TRUE(absl::IsUnavailable(chunk.status()) ||
              absl::IsCancelled(chunk.status()))
      << chunk.status();
  source->reset();
  nodes_.clear();
}

// A state whose source falls silent.
class SilentState : public sim::SimState {
 public:
  SilentState() : SimState(NodeId(2), kGroups, nullptr) {}

  absl::StatusOr<std::unique_ptr<StateSource>> OpenSource(
      GroupId, absl::string_view) override {
    return std::make_unique<Source>(&released_);
  }
  void Release() { released_.Notify(); }

 private:
  class Source : public StateSource {
   public:
    explicit Source(absl::Notification* released) : released_(released) {}
    AppliedPosition position() const override { return {}; }
    absl::StatusOr<std::string> Next() override {
      released_->WaitForNotification();
      return std::string();
    }

   private:
    absl::Notification* const released_;
  };

  absl::Notification released_;
};

TEST_F(GrpcTransportPullTest, APullFromASilentNodeIsEndedByOurStop) {
  SilentState silent;
  StartBoth(&silent);
  GrpcTransport& transport = *nodes_[1].transport;
  auto source = transport.PullState(NodeId(2), kPulledGroup, "0");
  ASSERT_TRUE(source.ok()) << source.status();
  std::thread stopper([&] { transport.StopPulls(); });
  const absl::StatusOr<std::string> chunk = (*source)->Next();
  EXPECT_TRUE(absl::IsCancelled(chunk.status())) << chunk.status();
  stopper.join();
  // Nor does a later one wait.
  EXPECT_TRUE(absl::IsCancelled(
      transport.PullState(NodeId(2), kPulledGroup, "0").status()));
  silent.Release();
  source->reset();
  nodes_.clear();
}

TEST_F(GrpcTransportPullTest, APullThatIsGivenUpEndsAtItsSource) {
  EndlessState endless;
  StartBoth(&endless);
  auto source = nodes_[1].transport->PullState(NodeId(2), kPulledGroup, "0");
  ASSERT_TRUE(source.ok()) << source.status();
  source->reset();
  EXPECT_TRUE(endless.AwaitEnd());
  nodes_.clear();
}

// Keeps the first question without answering it.
class SilentReceiver : public QuestionReceiver {
 public:
  void Answer(std::string /*question*/, Done done) override {
    kept = std::move(done);
    asked.Notify();
  }

  Done kept;
  absl::Notification asked;
};

TEST_F(GrpcTransportTest, NoCallbackOfAQuestionRunsAfterStop) {
  StartBoth();
  SendOnceConnected(0);
  SilentReceiver receiver;
  nodes_[2].transport->AnswerBy(&receiver);
  const auto results = std::make_shared<std::vector<absl::StatusCode>>();
  const auto ask = [&] {
    nodes_[1].transport->Ask(NodeId(2), "question", absl::Hours(1),
                             [results](const absl::StatusOr<std::string>& got) {
                               results->push_back(got.status().code());
                             });
  };
  ask();
  receiver.asked.WaitForNotification();
  nodes_[1].transport->Stop();
  EXPECT_EQ(results->size(), 1U);
  EXPECT_EQ(results.use_count(), 1) << "the callback still exists";
  ask();
  EXPECT_EQ(results->size(), 2U);
  EXPECT_EQ(results->back(), absl::StatusCode::kUnavailable);
  nodes_[2].transport->AnswerBy(nullptr);
}

}  // namespace
}  // namespace trireme
