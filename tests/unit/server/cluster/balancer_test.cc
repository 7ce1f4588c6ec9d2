#include "server/cluster/balancer.h"

#include "tests/unit/server/broker/broker_fixture.h"

namespace trireme {
namespace {

class BalancerTest : public ::testing::Test {
 protected:
  BalancerTest() {
    node_.CreateActive("s", 3);
    balancer_.Start();
  }
  // Shards 0 and 2 begin in one group.
  bool AreTogether() {
    const StreamPtr stream = node_.replica.state().catalog().Find("s");
    return stream->shards[0].group == stream->shards[2].group;
  }
  // The meter hears that both took so much a second, until the balancer has
  // looked.
  void Write(size_t bytes_per_second) {
    const std::string data(bytes_per_second / 2, 'x');
    const StreamId stream = node_.replica.state().catalog().Find("s")->id;
    for (int second = 0; second < 62; ++second) {
      ApplyResult result;
      result.stamp_ms = absl::ToUnixMillis(node_.clock.WallNow());
      for (const uint32_t shard : {0, 2}) {
        result.batches.push_back(
            {absl::OkStatus(), {{stream, ShardIndex(shard)}, 1, data}});
      }
      node_.written.OnApplied(CommittedEntry(), result);
      node_.Advance(absl::Seconds(1));
    }
  }

  TestNode node_;
  Balancer balancer_{&node_.broker.balance(), &node_.replicas, &node_.timers,
                     &node_.clock};
};

TEST_F(BalancerTest, BusyShardsPartByThemselves) {
  ASSERT_TRUE(AreTogether());
  Write(60 << 20);
  EXPECT_FALSE(AreTogether());
}

TEST_F(BalancerTest, AGroupWithRoomKeepsItsShards) {
  Write(40 << 20);
  EXPECT_TRUE(AreTogether());
}

TEST_F(BalancerTest, OnlyTheMetaGroupsLeaderLooks) {
  node_.replicas.leader = NodeId(2);
  Write(60 << 20);
  EXPECT_TRUE(AreTogether());
}

}  // namespace
}  // namespace trireme
