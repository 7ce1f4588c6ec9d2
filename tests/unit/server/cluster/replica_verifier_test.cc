// Three real state machines in one process, compared and told apart.
#include "server/cluster/replica_verifier.h"

#include <array>
#include <functional>
#include <thread>

#include "absl/synchronization/notification.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "replication/transport/local_transport.h"
#include "server/streams/reading/applied_fanout.h"
#include "storage/base/errors.h"
#include "tests/unit/server/broker/broker_fixture.h"
#include "tests/unit/storage/state/digest_fixture.h"

namespace trireme {
namespace {

using ::testing::HasSubstr;
using ::testing::SizeIs;
using ::testing::StartsWith;

constexpr int64_t kNow = 1'700'000'000'000;
constexpr GroupId kGroup{1};
constexpr uint32_t kGroups = 3;

// Peers that answer as the state machines do, unless told otherwise.
class TestTransport : public LocalTransport {
 public:
  absl::StatusOr<std::unique_ptr<DigestSource>> OpenDigest(
      NodeId from, GroupId group) override {
    if (!failure.ok()) return failure;
    auto source = LocalTransport::OpenDigest(from, group);
    if (!source.ok()) return source;
    return std::make_unique<Source>(*std::move(source), &when_waiting);
  }

  absl::Status failure;
  // A peer has said that it must wait for its entry.
  std::function<void()> when_waiting;

 private:
  class Source : public DigestSource {
   public:
    Source(std::unique_ptr<DigestSource> source,
           std::function<void()>* when_waiting)
        : source_(std::move(source)), when_waiting_(when_waiting) {}
    LogIndex first() const override { return source_->first(); }
    void Choose(DigestRange range) override {
      source_->Choose(std::move(range));
    }
    absl::StatusOr<DigestStep> Next() override {
      absl::StatusOr<DigestStep> step = source_->Next();
      if (step.ok() && step->waits && *when_waiting_) (*when_waiting_)();
      return step;
    }

   private:
    const std::unique_ptr<DigestSource> source_;
    std::function<void()>* const when_waiting_;
  };
};

class ReplicaVerifierTest : public ::testing::Test {
 protected:
  ReplicaVerifierTest() {
    ApplyToAll(0, CommandPayload(kNow, CreateStream("orders", 2)));
    for (const GroupId group : {kGroup, GroupId(2)}) {
      ApplyToAll(group.value(), CommandPayload(kNow, OpenShards(1, {0, 1})));
      Put(group.value(), "one");
    }
    for (uint32_t i = 1; i <= 3; ++i) {
      KnownNode known;
      known.report.node = NodeId(i);
      known.report.groups.resize(kGroups);
      for (uint32_t group = 0; group < kGroups; ++group)
        known.report.groups[group].group = GroupId(group);
      replicas_.known.push_back(known);
      transport_.Add(NodeId(i), nullptr, &replica(i).state());
    }
  }

  Replica& replica(uint32_t node) { return states_[node - 1]; }
  void ApplyToAll(uint32_t group, const Payload& payload) {
    for (Replica& state : states_) state.Apply(group, payload);
  }
  static Payload Record(const std::string& data) {
    return RecordsPayload(kNow, {{ShardOf(1, 1), {data}}});
  }
  void Put(uint32_t group, const std::string& data) {
    ApplyToAll(group, Record(data));
  }
  // Each node's own record at the same index.
  void PutForked(uint32_t group, const std::array<const char*, 3>& data) {
    for (size_t i = 0; i < data.size(); ++i)
      states_[i].Apply(group, Record(data[i]));
  }

  absl::Status Verify(const VerifyRequest& request = {}) {
    groups_.clear();
    repair_.reset();
    return verifier_.Verify(request, [this](const VerifyNews& news) {
      if (const auto* group = std::get_if<GroupVerification>(&news))
        groups_.push_back(*group);
      if (const auto* repair = std::get_if<RepairOutcome>(&news))
        repair_ = *repair;
      return true;
    });
  }
  // Of the one group that was asked for.
  GroupVerification VerifyOne() {
    EXPECT_OK(Verify({{kGroup}}));
    EXPECT_THAT(groups_, SizeIs(1));
    return groups_.empty() ? GroupVerification() : groups_.front();
  }
  void ExpectNotCompared(const std::string& reason) {
    const GroupVerification found = VerifyOne();
    EXPECT_EQ(found.result, VerificationResult::kNotCompared);
    EXPECT_THAT(found.reason, HasSubstr(reason));
  }
  void ExpectNoRepair(const std::string& reason) {
    ASSERT_OK(Verify({.repair = true}));
    ASSERT_TRUE(repair_.has_value());
    EXPECT_EQ(repair_->node, NodeId());
    EXPECT_THAT(repair_->message, StartsWith("nothing was repaired: "));
    EXPECT_THAT(repair_->message, HasSubstr(reason));
    for (Replica& state : states_) EXPECT_OK(state.state().damage());
  }

  std::array<Replica, 3> states_;
  ManualClock clock_;
  AppliedFanout observer_;
  InstantReplicas replicas_{&replica(1).state(), &observer_, &clock_};
  TestTransport transport_;
  ReplicaVerifier verifier_{
      ReplicaVerifierOptions(),
      {&replicas_, &replica(1).state(), &replica(1).state().catalog(),
       &transport_, &clock_}};
  std::vector<GroupVerification> groups_;
  std::optional<RepairOutcome> repair_;
};

TEST_F(ReplicaVerifierTest, ReplicasThatHoldTheSameAgree) {
  ASSERT_OK(Verify());
  ASSERT_THAT(groups_, SizeIs(kGroups));
  for (uint32_t group = 0; group < kGroups; ++group) {
    EXPECT_EQ(groups_[group].group, GroupId(group));
    EXPECT_EQ(groups_[group].result, VerificationResult::kSame)
        << groups_[group].reason;
    EXPECT_EQ(groups_[group].records, group == 0 ? 0u : 1u);
  }
  EXPECT_EQ(groups_[1].index, 2u);
  EXPECT_FALSE(repair_.has_value());
}

TEST_F(ReplicaVerifierTest, TheOneThatDiffersIsNamedWithWhatDoes) {
  PutForked(1, {"two", "two", "2"});
  const GroupVerification found = VerifyOne();
  EXPECT_EQ(found.result, VerificationResult::kOneDiffers);
  EXPECT_EQ(found.differing, NodeId(3));
  EXPECT_EQ(found.records, 2u);
  ASSERT_THAT(found.differences, SizeIs(1));
  const StateDifference& difference = found.differences.front();
  EXPECT_EQ(difference.part, (DigestPart{DigestKind::kRecords, ShardOf(1, 1)}));
  EXPECT_EQ(difference.stream_name, "orders");
  // The asked node is as good, or bad, as any.
  Put(1, "three");
  PutForked(2, {"2", "two", "two"});
  ASSERT_OK(Verify({{GroupId(2)}}));
  EXPECT_EQ(groups_.front().differing, NodeId(1));
}

TEST_F(ReplicaVerifierTest, NobodyIsNamedWhenAllDiffer) {
  PutForked(1, {"one", "two", "three"});
  const GroupVerification found = VerifyOne();
  EXPECT_EQ(found.result, VerificationResult::kAllDiffer);
  EXPECT_EQ(found.differing, NodeId());
  EXPECT_EQ(found.difference_count, 1u);
}

TEST_F(ReplicaVerifierTest, ANodeThatIsNotThereFailsByName) {
  replicas_.known[2].age = absl::Seconds(12);
  ExpectNotCompared("node 3 is down: last seen 12 s ago");
  replicas_.known[2].age = absl::ZeroDuration();
  replicas_.known[1].report.groups[1].recovering = true;
  ExpectNotCompared("node 2 is recovering group 1");
  replicas_.known[1].report.groups[1].recovering = false;
  transport_.Remove(NodeId(2));
  ExpectNotCompared("node 2 is not running");
  transport_.failure = absl::UnimplementedError("");
  ExpectNotCompared("node 2 runs an older version");
  replicas_.known.pop_back();
  ExpectNotCompared(
      "node 3 is down: it has not been seen since this node started");
  // The other groups are compared all the same.
  transport_.failure = absl::OkStatus();
  replicas_.known[1].report.groups[1].recovering = true;
  ASSERT_OK(Verify());
  EXPECT_THAT(groups_, SizeIs(kGroups));
}

TEST_F(ReplicaVerifierTest, ReplicasThatLagAreWaitedFor) {
  const std::vector<Payload> entries = {Record("two"), Record("three")};
  for (const Payload& entry : entries) {
    replica(1).Apply(1, entry);
    replica(3).Apply(1, entry);
  }
  size_t applied = 0;
  transport_.when_waiting = [&] { replica(2).Apply(1, entries[applied++]); };
  const GroupVerification found = VerifyOne();
  EXPECT_EQ(found.result, VerificationResult::kSame) << found.reason;
  EXPECT_EQ(found.index, 4u);
  EXPECT_EQ(found.records, 3u);
}

TEST_F(ReplicaVerifierTest, ALagHasItsLimit) {
  replica(1).Apply(1, Record("two"));
  transport_.when_waiting = [&] { clock_.Advance(absl::Seconds(11)); };
  ExpectNotCompared("node 2 has not applied entry 3 within 30s");
}

TEST_F(ReplicaVerifierTest, AStateThatWasPassedOverIsNotCompared) {
  replica(1).Apply(1, Record("two"));
  replica(3).Apply(1, Record("two"));
  transport_.when_waiting = [&] {
    // Node 2 catches up by the state of one that is further already.
    replica(1).Apply(1, Record("three"));
    PullAll(replica(1), replica(2), 1);
  };
  ExpectNotCompared("node 2: group 1 is at entry 4 and its state after");
}

TEST_F(ReplicaVerifierTest, OnlyTheOneThatDiffersIsRepaired) {
  PutForked(2, {"two", "2", "two"});
  ASSERT_OK(Verify({.repair = true}));
  ASSERT_TRUE(repair_.has_value());
  EXPECT_EQ(repair_->node, NodeId(2)) << repair_->message;
  EXPECT_THAT(repair_->message, StartsWith("node 2 will rename its store"));
  EXPECT_OK(replica(1).state().damage());
  EXPECT_OK(replica(3).state().damage());
  const absl::Status damage = replica(2).state().damage();
  EXPECT_TRUE(absl::IsDataLoss(damage));
  EXPECT_THAT(std::string(damage.message()),
              HasSubstr("group 2 differs from both other replicas in 1 part; "
                        "the first is records of stream 1, shard 1"));
}

TEST_F(ReplicaVerifierTest, NothingIsRepairedInDoubt) {
  ExpectNoRepair("all replicas are identical");
  replicas_.known[0].report.groups[2].recovering = true;
  ExpectNoRepair("group 2 was not compared: node 1 is recovering group 2");
  replicas_.known[0].report.groups[2].recovering = false;
  // Node 2 would copy group 1 right, and group 2 wrong.
  PutForked(1, {"two", "2", "two"});
  PutForked(2, {"two", "two", "2"});
  ExpectNoRepair("node 2 differs in one group and node 3 in group 2");
  PutForked(1, {"a", "b", "c"});
  ExpectNoRepair("all three replicas of group 1 differ");
}

TEST_F(ReplicaVerifierTest, WrongRequestsAreToldWhatIsWrong) {
  EXPECT_EQ(ReasonOf(Verify({{GroupId(kGroups)}})),
            ErrorReason::kResourceNotFound);
  // It would replace what was not compared.
  EXPECT_EQ(ReasonOf(Verify({{kGroup}, /*repair=*/true})),
            ErrorReason::kInvalidArgument);
}

TEST_F(ReplicaVerifierTest, OneIsServedAtATimeAsLongAsHeListens) {
  int news = 0;
  const absl::Status status = verifier_.Verify({}, [&](const VerifyNews&) {
    EXPECT_EQ(ReasonOf(Verify()), ErrorReason::kResourceInUse);
    return ++news < 3;
  });
  EXPECT_TRUE(absl::IsCancelled(status)) << status;
  EXPECT_EQ(news, 3);
  EXPECT_OK(Verify());
}

TEST_F(ReplicaVerifierTest, AStopEndsWhatWouldTakeLong) {
  ReplicaVerifierOptions slow = ReplicaVerifierOptions();
  slow.bytes_per_second = 1;
  ReplicaVerifier verifier(
      slow, {&replicas_, &replica(1).state(), &replica(1).state().catalog(),
             &transport_, &clock_});
  // More than one step.
  for (int i = 0; i < 3; ++i) Put(1, std::string(900'000, 'x'));
  absl::Notification begun;
  std::thread stopper([&] {
    begun.WaitForNotification();
    verifier.Stop();
  });
  const absl::Status status =
      verifier.Verify({{kGroup}}, [&](const VerifyNews& news) {
        EXPECT_TRUE(std::holds_alternative<VerifyProgress>(news));
        begun.Notify();
        return true;
      });
  stopper.join();
  EXPECT_TRUE(absl::IsCancelled(status)) << status;
}

}  // namespace
}  // namespace trireme
