#include "server/streams/leader/stream_lifecycle.h"

#include "server/streams/admin/stream_operations.h"
#include "server/streams/leader/stream_steps.h"
#include "tests/unit/server/broker/broker_fixture.h"

namespace trireme {
namespace {

StreamPtr Find(TestNode& node, const std::string& name) {
  return node.replica.state().catalog().Find(name);
}
bool ShardExists(TestNode& node, const Stream& stream, size_t shard) {
  const Shard& row = stream.shards[shard];
  return node.replica.state()
      .GetShardState(row.group, {stream.id, row.index})
      .exists;
}

TEST(StreamLifecycleTest, ACreatedStreamOpensItsShardsAndBecomesActive) {
  TestNode node;
  ASSERT_OK(node.Create("s", 5));
  // Creating it woke the driver.
  const StreamPtr stream = Find(node, "s");
  ASSERT_EQ(stream->status, StreamStatus::kActive);
  for (size_t i = 0; i < 5; ++i) EXPECT_TRUE(ShardExists(node, *stream, i));
}

TEST(StreamLifecycleTest, ADeletedStreamDropsItsShardsAndIsGone) {
  TestNode node;
  const StreamPtr stream = node.CreateActive("s", 3);
  node.Advance(absl::Seconds(1));
  ASSERT_OK(
      node.Run(node.broker.streams().DeleteStream({{"s"}}, node.Context())));
  EXPECT_EQ(Find(node, "s"), nullptr);
  for (size_t i = 0; i < 3; ++i) EXPECT_FALSE(ShardExists(node, *stream, i));
}

TEST(StreamLifecycleTest, AStreamDeletedAtOnceIsGoneInTheNextSecond) {
  TestNode node;
  node.CreateActive("s", 1);
  EXPECT_OK(
      node.Run(node.broker.streams().DeleteStream({{"s"}}, node.Context())));
  ASSERT_NE(Find(node, "s"), nullptr);
  EXPECT_EQ(Find(node, "s")->status, StreamStatus::kDeleting);
  node.clock.Advance(absl::Seconds(1));
  node.lifecycle.RunOnce();
  node.Settle();
  EXPECT_EQ(Find(node, "s"), nullptr);
}

TEST(StreamLifecycleTest, TheLogSaysWhichChangeHasFinished) {
  Stream stream;
  stream.name = "s";
  stream.status = StreamStatus::kUpdating;
  EXPECT_EQ(
      DescribeFinish(stream),
      "finished changing the encryption or capacity settings of stream s");
  stream.retention_next = absl::Hours(48);
  EXPECT_EQ(DescribeFinish(stream),
            "changed the retention period of stream s to 48h");
  stream.status = StreamStatus::kActive;
  stream.forgotten.resize(1);
  EXPECT_EQ(DescribeFinish(stream),
            "removed 1 empty or expired shard log of stream s");
  stream.forgotten.resize(2);
  EXPECT_EQ(DescribeFinish(stream),
            "removed 2 empty or expired shard logs of stream s");
}

TEST(StreamLifecycleTest, OnlyTheMetaGroupsLeaderDrives) {
  TestNode node;
  node.replicas.leader = NodeId(2);
  ASSERT_OK(node.Create("s", 2));
  node.lifecycle.RunOnce();
  node.Settle();
  EXPECT_EQ(Find(node, "s")->status, StreamStatus::kCreating);
  // Whoever begins to lead finds what is left to do in its catalogue.
  node.replicas.leader = NodeId(1);
  node.lifecycle.RunOnce();
  node.Settle();
  EXPECT_EQ(Find(node, "s")->status, StreamStatus::kActive);
}

TEST(StreamLifecycleTest, AFailedStepIsRepeatedAfterAPause) {
  TestNode node;
  node.replicas.leader = NodeId(2);
  ASSERT_OK(node.Create("s", 2));
  node.replicas.leader = NodeId(1);
  const absl::Status no_leader = MakeError(ErrorReason::kNoLeader, "none");
  node.replicas.refuse_with = {no_leader, no_leader};
  node.lifecycle.RunOnce();
  node.Settle();
  EXPECT_EQ(Find(node, "s")->status, StreamStatus::kCreating);
  node.lifecycle.RunOnce();  // Too early.
  node.Settle();
  EXPECT_EQ(Find(node, "s")->status, StreamStatus::kCreating);
  node.clock.Advance(absl::Seconds(1));
  node.lifecycle.RunOnce();
  node.Settle();
  EXPECT_EQ(Find(node, "s")->status, StreamStatus::kActive);
}

TEST(StreamLifecycleTest, OneOperationIsInFlightAStream) {
  TestNode node;
  node.replicas.leader = NodeId(2);
  ASSERT_OK(node.Create("s", 1));
  node.replicas.leader = NodeId(1);
  node.replicas.holding = true;
  for (int i = 0; i < 5; ++i) {
    node.lifecycle.RunOnce();
    node.Advance(absl::Seconds(1));
  }
  EXPECT_EQ(node.replicas.held.size(), 1u);
  node.replicas.holding = false;
  node.replicas.CommitHeld();
  EXPECT_EQ(Find(node, "s")->status, StreamStatus::kActive);
}

TEST(StreamLifecycleTest, ASplitSealsItsParentAndShowsItsChildren) {
  TestNode node;
  const StreamPtr before = node.CreateActive("s", 2);
  ASSERT_OK(node.Split("s", "shardId-000000000000", "1000"));
  const StreamPtr stream = Find(node, "s");
  ASSERT_EQ(stream->status, StreamStatus::kActive);
  ASSERT_EQ(stream->shards.size(), 4u);
  const Shard& parent = stream->shards[0];
  ASSERT_TRUE(parent.end.has_value());
  EXPECT_EQ(node.replica.state()
                .GetShardState(parent.group, {stream->id, parent.index})
                .end,
            parent.end);
  EXPECT_TRUE(ShardExists(node, *stream, 2));
  EXPECT_TRUE(ShardExists(node, *stream, 3));
}

TEST(StreamLifecycleTest, AReshardIsDrivenOnFromWhereverItStopped) {
  // Each command of it is refused once, as when its leader dies: open, seal,
  // complete.
  for (int refused = 0; refused < 4; ++refused) {
    TestNode node;
    node.CreateActive("s", 1);
    node.replicas.leader = NodeId(2);
    ASSERT_OK(node.Split("s", "0", "1000"));
    node.replicas.leader = NodeId(1);
    node.replicas.commit_first = refused;
    node.replicas.refuse_with = {MakeError(ErrorReason::kNoLeader, "none")};
    node.lifecycle.RunOnce();
    node.Settle();
    EXPECT_EQ(Find(node, "s")->status, StreamStatus::kUpdating) << refused;
    node.clock.Advance(absl::Seconds(1));
    node.lifecycle.RunOnce();
    node.Settle();
    const StreamPtr stream = Find(node, "s");
    EXPECT_EQ(stream->status, StreamStatus::kActive) << refused;
    EXPECT_EQ(stream->open.size(), 2u) << refused;
  }
}

TEST(StreamLifecycleTest, AStreamDeletedDuringAReshardLeavesNoShard) {
  TestNode node;
  node.CreateActive("s", 1);
  node.Advance(absl::Seconds(5));
  node.replicas.leader = NodeId(2);
  ASSERT_OK(node.Split("s", "0", "1000"));
  const StreamPtr stream = Find(node, "s");
  ASSERT_EQ(stream->reshards.size(), 1u);
  EXPECT_OK(
      node.Run(node.broker.streams().DeleteStream({{"s"}}, node.Context())));
  node.clock.Advance(absl::Seconds(5));
  node.replicas.leader = NodeId(1);
  node.lifecycle.RunOnce();
  node.Settle();
  EXPECT_EQ(Find(node, "s"), nullptr);
  // Whoever drove the reshard before comes too late.
  for (const Shard& child : stream->reshards[0].children) {
    auto open = std::make_shared<ProposalBody>();
    open->command = OpenShards(stream->id.value(), {child.index.value()})
                        .SerializeAsString();
    node.replicas.Propose(
        {child.group, open, absl::Seconds(1), [](ProposalOutcome) {}});
    EXPECT_FALSE(node.replica.state()
                     .GetShardState(child.group, {stream->id, child.index})
                     .exists);
  }
}

TEST(StreamLifecycleTest, TheTimerDrivesWithoutBeingWoken) {
  TestNode node;
  node.replicas.leader = NodeId(2);
  ASSERT_OK(node.Create("s", 1));
  node.lifecycle.Start();
  node.Settle();
  node.replicas.leader = NodeId(1);
  node.Advance(absl::Milliseconds(200));
  EXPECT_EQ(Find(node, "s")->status, StreamStatus::kActive);
}

TEST(StreamLifecycleTest, TheTimerDrivesAReshardThatDirectlyFollowsAnother) {
  TestNode node;
  node.lifecycle.Start();
  node.CreateActive("s", 2);
  node.replicas.leader = NodeId(2);
  ASSERT_OK(node.Split("s", "0", "1000"));
  node.replicas.leader = NodeId(1);
  node.lifecycle.RunOnce();
  // The driver has not seen the stream ACTIVE in between, so it pauses.
  ASSERT_OK(node.Split("s", "2", "500"));
  EXPECT_EQ(Find(node, "s")->status, StreamStatus::kUpdating);
  node.Advance(absl::Milliseconds(200));
  EXPECT_EQ(Find(node, "s")->status, StreamStatus::kActive);
}

TEST(StreamLifecycleTest, ExpiredShardsLeaveTheirStreamAndTheirGroups) {
  TestNode node;
  const StreamPtr before = node.CreateActive("s", 2);
  ASSERT_OK(node.Split("s", "shardId-000000000000", "77"));
  ASSERT_EQ(Find(node, "s")->shards.size(), 4u);
  node.Advance(absl::Hours(23));
  node.lifecycle.RunOnce();
  node.Settle();
  ASSERT_EQ(Find(node, "s")->shards.size(), 4u);
  node.Advance(absl::Hours(2));
  node.lifecycle.RunOnce();
  node.Settle();
  const StreamPtr stream = Find(node, "s");
  ASSERT_EQ(stream->shards.size(), 3u);
  EXPECT_EQ(stream->FindShard(ShardIndex(0)), nullptr);
  EXPECT_EQ(stream->open.size(), 3u);
  EXPECT_TRUE(stream->forgotten.empty());
  EXPECT_FALSE(ShardExists(node, *before, 0));
  EXPECT_TRUE(ShardExists(node, *before, 1));
  // Its children still say whose they are.
  EXPECT_EQ(stream->FindShard(ShardIndex(2))->parent, ShardIndex(0));
  ASSERT_OK(node.Put("s", "a", "new"));
}

}  // namespace
}  // namespace trireme
