#include "replication/transport/peer_addresses.h"

#include <gtest/gtest.h>

namespace trireme {
namespace {

TEST(PeerAddressesTest, TheLatestMoveWinsInAnyOrder) {
  PeerAddresses peers;
  peers.Set(NodeId(2), "configured:1");
  peers.Move({NodeId(2), "latest:1", 9});
  peers.Move({NodeId(2), "earlier:1", 5});
  EXPECT_EQ(peers.Of(NodeId(2)), "latest:1");
  EXPECT_EQ(peers.All().at(NodeId(2)), "latest:1");
}

TEST(PeerAddressesTest, AMoveIsPassedOnButAddsNoPeer) {
  PeerAddresses peers;
  peers.Move({NodeId(4), "moved:1", 9});
  EXPECT_EQ(peers.Of(NodeId(4)), "");
  EXPECT_TRUE(peers.All().empty());
  ASSERT_EQ(peers.Moves().size(), 1U);

  peers.Set(NodeId(4), "joined:1");
  EXPECT_EQ(peers.Of(NodeId(4)), "moved:1");
}

}  // namespace
}  // namespace trireme
