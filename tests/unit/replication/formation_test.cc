#include "replication/formation.h"

#include <stdlib.h>

#include <filesystem>
#include <memory>
#include <vector>

#include "gtest/gtest.h"

namespace trireme {
namespace {

// Three nodes that ask each other; a node that is down does not answer.
class FormationTest : public ::testing::Test {
 protected:
  FormationTest() {
    for (uint32_t i = 1; i <= 3; ++i) Restart(i, /*incarnation=*/i * 100);
  }

  // A node with a new disk.
  void Restart(uint32_t node, uint64_t incarnation) {
    Identity identity;
    identity.cluster = "test";
    identity.node = NodeId(node);
    identity.group_count = 9;
    identity.incarnation = incarnation;
    At(node) = std::make_unique<Formation>(
        identity, std::vector<NodeId>{NodeId(1), NodeId(2), NodeId(3)});
  }

  std::unique_ptr<Formation>& At(uint32_t node) { return nodes_[node - 1]; }

  bool Round(uint32_t node) {
    const absl::StatusOr<bool> formed =
        At(node)->Round([this](NodeId peer) -> absl::StatusOr<Identity> {
          if (down_ == peer) return absl::UnavailableError("down");
          return At(peer.value())->Describe();
        });
    EXPECT_TRUE(formed.ok()) << formed.status();
    return formed.ok() && *formed;
  }

  std::unique_ptr<Formation> nodes_[3];
  NodeId down_;
};

TEST_F(FormationTest, TwoRoundsWithTheSameDisksFoundTheCluster) {
  EXPECT_FALSE(Round(1));
  EXPECT_TRUE(Round(1));
  EXPECT_FALSE(At(1)->Describe().rejoined);
  // The others learn of it from the first.
  EXPECT_TRUE(Round(2));
  EXPECT_FALSE(At(2)->Describe().rejoined);
  EXPECT_EQ(At(2)->Describe().founders, At(1)->Describe().founders);
}

TEST_F(FormationTest, ARestoredNodeDoesNotAdviseEmptyingAClusterThatExists) {
  EXPECT_FALSE(Round(1));
  EXPECT_TRUE(Round(1));
  Identity restored = At(2)->Describe();
  restored.backup = "run";
  Formation formation(restored, {NodeId(1), NodeId(2), NodeId(3)});
  const absl::StatusOr<bool> formed =
      formation.Round([this](NodeId peer) -> absl::StatusOr<Identity> {
        if (peer != NodeId(1)) return absl::UnavailableError("down");
        return At(1)->Describe();
      });
  EXPECT_NE(formed.status().message().find("empty only this node's data"),
            absl::string_view::npos)
      << formed.status();
}

TEST_F(FormationTest, ANodeThatIsNoMemberIsToldWhoTheyAre) {
  EXPECT_FALSE(Round(1));
  EXPECT_TRUE(Round(1));
  Identity stranger = At(2)->Describe();
  stranger.node = NodeId(9);
  Formation formation(stranger, {NodeId(1), NodeId(9)});
  const absl::StatusOr<bool> formed =
      formation.Round([this](NodeId) { return At(1)->Describe(); });
  EXPECT_EQ(formed.status(),
            absl::FailedPreconditionError(
                "node 1 belongs to cluster 'test', which was created by the "
                "nodes 1, 2, 3, but this is node 9; correct `node`, or use "
                "`join` to add a new node"));
}

TEST_F(FormationTest, NobodyFoundsWhileANodeIsDown) {
  down_ = NodeId(3);
  for (int i = 0; i < 5; ++i) EXPECT_FALSE(Round(1));
}

TEST_F(FormationTest, ADiskThatChangesBetweenRoundsStartsThemAnew) {
  EXPECT_FALSE(Round(1));
  Restart(3, 301);
  EXPECT_FALSE(Round(1));
  EXPECT_TRUE(Round(1));
  EXPECT_EQ(At(1)->Describe().founders.at(NodeId(3)), 301u);
}

TEST_F(FormationTest, ANewDiskOfAFormedClusterRejoins) {
  Round(1);
  Round(1);
  Round(2);
  Restart(2, 250);
  EXPECT_TRUE(Round(2));
  EXPECT_TRUE(At(2)->Describe().rejoined);
  // Also when only an unformed and a formed node are there to be asked.
  Restart(3, 350);
  EXPECT_TRUE(Round(3));
  EXPECT_TRUE(At(3)->Describe().rejoined);
}

TEST(IdentityTest, OnlyADiskThatTookPartBelongsToSomebody) {
  std::string folder = testing::TempDir() + "/identity_XXXXXX";
  ASSERT_NE(mkdtemp(folder.data()), nullptr);
  FileSystem* const files = PosixFileSystem::Get();
  Identity wanted;
  wanted.cluster = "mistyped";
  wanted.node = NodeId(1);
  wanted.group_count = 9;
  ASSERT_TRUE(LoadIdentity(files, folder, wanted, 100).ok());
  wanted.cluster = "right";
  auto identity = LoadIdentity(files, folder, wanted, 200);
  ASSERT_TRUE(identity.ok()) << identity.status();
  EXPECT_EQ(identity->cluster, "right");
  EXPECT_EQ(identity->incarnation, 200u);

  identity->formed = true;
  ASSERT_TRUE(SaveIdentity(files, folder, *identity).ok());
  wanted.cluster = "another";
  EXPECT_TRUE(absl::IsFailedPrecondition(
      LoadIdentity(files, folder, wanted, 300).status()));
  std::filesystem::remove_all(folder);
}

TEST_F(FormationTest, ANodeOfAnotherClusterIsRefused) {
  const absl::StatusOr<bool> formed =
      At(1)->Round([](NodeId peer) -> absl::StatusOr<Identity> {
        Identity identity;
        identity.cluster = "another";
        identity.node = peer;
        identity.group_count = 9;
        return identity;
      });
  EXPECT_TRUE(absl::IsFailedPrecondition(formed.status())) << formed.status();
}

}  // namespace
}  // namespace trireme
