#include "server/base/api/upgrade.h"

#include <optional>

#include "gmock/gmock.h"
#include "tests/unit/server/broker/broker_fixture.h"

namespace trireme {
namespace {

using ::testing::HasSubstr;

class UpgradeTest : public ::testing::Test {
 protected:
  absl::Status Finish() { return node_.Run(upgrade().Finish(node_.Context())); }
  uint32_t level() {
    return node_.replica.state().catalog().account().format_level;
  }
  absl::Status Check(absl::string_view do_what) {
    const Catalog* const catalog = &node_.broker.catalog();
    const ClusterMembers members({{NodeId(1)}, {NodeId(2)}, {NodeId(3)}},
                                 catalog);
    return FeatureGate(&members, catalog, &node_.replicas)
        .Check(do_what, kFormatLevel);
  }
  void BeginCreation() {
    Start(node_.broker.streams().CreateStream({"first", 1}, node_.Context()),
          [this](const absl::Status& status) {
            EXPECT_OK(status);
            created_at_ = level();
          });
    node_.Settle();
  }
  Upgrade& upgrade() { return node_.broker.upgrade(); }

  std::optional<uint32_t> created_at_;  // The format level at that time.
  TestNode node_;
};

TEST_F(UpgradeTest, IsOverOnceAllNodesRunTheRelease) {
  std::vector<KnownNode>& known = node_.replicas.known;
  known[1].report.format_level = 4;
  known[1].report.version = "0.4.0";
  const absl::Status refused = Finish();
  EXPECT_EQ(ReasonOf(refused), ErrorReason::kResourceInUse);
  EXPECT_THAT(refused.message(), HasSubstr("node 2 runs version 0.4.0"));
  EXPECT_EQ(level(), kFormatLevelFloor);
  known[1].report.format_level = kFormatLevel;
  ASSERT_OK(Finish());
  EXPECT_EQ(level(), kFormatLevel);

  ASSERT_OK(node_.replica.state().Flush());
  node_.replica.Crash();
  EXPECT_EQ(level(), kFormatLevel);
}

TEST_F(UpgradeTest, ANodeThatIsAwayMayBeOldUntilItIsOver) {
  const KnownNode away = node_.replicas.known.back();
  node_.replicas.known.pop_back();
  EXPECT_THAT(Check("do this").message(),
              HasSubstr("node 3 has not reported its version, so it may be "
                        "unable to do this"));
  node_.replicas.known.push_back(away);
  ASSERT_OK(Finish());
  node_.replicas.known.pop_back();
  EXPECT_OK(Check("do this"));
}

TEST_F(UpgradeTest, ANewClusterRaisesItsLevelBeforeItCreatesAStream) {
  upgrade().Start(&node_.timers);
  const KnownNode late = node_.replicas.known.back();
  node_.replicas.known.pop_back();
  BeginCreation();
  node_.Advance(absl::Milliseconds(100));
  EXPECT_EQ(created_at_, std::nullopt);
  node_.replicas.known.push_back(late);
  node_.Advance(absl::Milliseconds(100));
  EXPECT_EQ(created_at_, kFormatLevel);
}

TEST_F(UpgradeTest, AnOlderNodeDoesNotDelayTheCreationOfAStream) {
  upgrade().Start(&node_.timers);
  node_.replicas.known[1].report.format_level = 4;
  BeginCreation();
  EXPECT_EQ(created_at_, kFormatLevelFloor);
}

TEST_F(UpgradeTest, ANodeThatIsDownDoesNotPreventTheCreationOfAStream) {
  upgrade().Start(&node_.timers);
  node_.replicas.known.pop_back();
  node_.Advance(kSilenceMax);
  BeginCreation();
  EXPECT_EQ(created_at_, kFormatLevelFloor);
}

TEST(UpgradePlacementTest, ShardsBeginTogetherAlsoWhileAnOlderNodeRuns) {
  BrokerOptions options = TestNode::Options();
  options.shards_together = 2;
  TestNode node(/*threads=*/0, /*tail_bytes=*/1 << 20, options);
  node.replicas.known[1].report.format_level = 4;
  const StreamPtr stream = node.CreateActive("s", 2);
  EXPECT_EQ(stream->shards[0].group, stream->shards[1].group);
}

}  // namespace
}  // namespace trireme
