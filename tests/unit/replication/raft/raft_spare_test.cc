// Which follower's entries may wait, and what ends the wait.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <vector>

#include "tests/unit/replication/raft/raft_test_node.h"

namespace trireme::raft {
namespace {

using ::testing::ElementsAre;

// Node 1 leads; node 3 has answered for the first entry after node 2.
class RaftSpareTest : public ::testing::Test {
 protected:
  RaftSpareTest() {
    node_.Lead();
    node_.core.HoldBackFromSpares(true);
    Accept(2, 1);
    Accept(3, 1);
  }

  void Accept(uint32_t from, LogIndex match) {
    Message accept = MakeAccept(from, 1, match, 1);
    accept.commit_may_wait = true;
    node_.Step(accept);
  }
  // Those who are sent entries.
  static std::vector<uint32_t> Receivers(const std::vector<Message>& sent) {
    std::vector<uint32_t> nodes;
    for (const Message& message : sent) {
      if (!message.entries.empty()) nodes.push_back(message.to.value());
    }
    return nodes;
  }
  std::vector<Message> Release() {
    node_.core.HoldBackFromSpares(false);
    std::vector<Message> sent = node_.Drain();
    node_.core.HoldBackFromSpares(true);
    return sent;
  }

  TestNode node_;
};

TEST_F(RaftSpareTest, GetsWhatHasGatheredInOneMessage) {
  EXPECT_FALSE(node_.core.HoldsBack());
  EXPECT_THAT(Receivers(node_.Propose()), ElementsAre(2));
  EXPECT_EQ(node_.core.commit_index(), 1u);
  Accept(2, 2);
  EXPECT_EQ(node_.core.commit_index(), 2u);
  EXPECT_THAT(Receivers(node_.Propose()), ElementsAre(2));
  EXPECT_TRUE(node_.core.HoldsBack());
  EXPECT_EQ(Find(Release(), MessageType::kAppend, 3).entries.size(), 2u);
  EXPECT_FALSE(node_.core.HoldsBack());
}

TEST_F(RaftSpareTest, TakesThePlaceOfAFollowerThatStalls) {
  node_.Propose();
  Release();
  Accept(3, 2);
  EXPECT_EQ(node_.core.commit_index(), 2u);
  EXPECT_THAT(Receivers(node_.Propose()), ElementsAre(2, 3));
  Accept(2, 2);
  EXPECT_THAT(Receivers(node_.Propose()), ElementsAre(3));
}

TEST_F(RaftSpareTest, RacesAgainAfterAHeartbeat) {
  node_.Propose();
  Accept(2, 2);
  EXPECT_THAT(Receivers(node_.Tick(ThreeNodes().heartbeat_ticks)),
              ElementsAre(3));
  Accept(3, 2);
  EXPECT_THAT(Receivers(node_.Propose()), ElementsAre(2, 3));
}

TEST_F(RaftSpareTest, DoesNotWaitWhenSomebodyReadsThere) {
  node_.Propose();
  Accept(2, 2);
  node_.core.TellCommit(NodeId(3), 2);
  EXPECT_THAT(Receivers(node_.Drain()), ElementsAre(3));
}

TEST_F(RaftSpareTest, DoesNotWaitWhileSomebodySubscribesThere) {
  node_.Step(MakeMessage(MessageType::kHeartbeatReply, 3, 1));
  EXPECT_THAT(Receivers(node_.Propose()), ElementsAre(2, 3));
}

TEST_F(RaftSpareTest, DoesNotWaitWhenItIsToLead) {
  node_.Propose();
  ASSERT_TRUE(node_.core.TransferLeadership(NodeId(3)).ok());
  EXPECT_THAT(Receivers(node_.Drain()), ElementsAre(3));
}

}  // namespace
}  // namespace trireme::raft
