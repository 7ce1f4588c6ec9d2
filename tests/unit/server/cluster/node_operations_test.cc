#include "server/cluster/node_operations.h"

#include "gmock/gmock.h"
#include "tests/unit/server/broker/broker_fixture.h"
#include "trireme/internal/node_rows.pb.h"

namespace trireme {
namespace {

ItemChange Row(const std::string& key, const std::string& cluster_id,
               const std::string& address, bool is_drained) {
  v1::NodeRow row;
  row.set_cluster_id(cluster_id);
  row.set_peer_address(address);
  row.set_drained(is_drained);
  return {key, StoredItem{
                   1, std::make_shared<std::string>(row.SerializeAsString())}};
}

TEST(KeptNodesTest, OnlyWhatThisClusterHasSaidCounts) {
  ItemTableSet tables;
  EXPECT_TRUE(ReadKeptNodes(tables, "this").empty());
  TableChange change;
  change.table = 4;
  change.head.emplace();
  change.head->name = std::string(kNodeTable);
  change.items = {Row("1", "this", "", true), Row("2", "this", "b:1", false),
                  // As after a restore from a backup.
                  Row("3", "another", "c:1", true),
                  Row("x", "this", "d:1", true)};
  tables.Publish({&change, 1});
  const std::map<NodeId, KeptNode> nodes = ReadKeptNodes(tables, "this");
  ASSERT_EQ(nodes.size(), 2u);
  EXPECT_TRUE(nodes.at(NodeId(1)).is_drained);
  EXPECT_EQ(nodes.at(NodeId(1)).peer_address, "");
  EXPECT_FALSE(nodes.at(NodeId(2)).is_drained);
  EXPECT_EQ(nodes.at(NodeId(2)).peer_address, "b:1");
}

TEST(ReplaceNodeTest, ARepeatedCallSucceedsOnlyAfterAReadBarrier) {
  TestNode node;
  const auto replace = [&node] {
    return node.Run(
        node.broker.nodes().Replace(NodeId(3), "d:1", node.Context()));
  };
  node.replicas.known[2].age = absl::Minutes(1);
  ASSERT_OK(replace());
  node.replicas.known[2].age = absl::ZeroDuration();
  EXPECT_OK(replace());
  node.replicas.barrier_status = MakeError(ErrorReason::kNoLeader, "none");
  EXPECT_EQ(ReasonOf(replace()), ErrorReason::kNoLeader);
}

}  // namespace
}  // namespace trireme
