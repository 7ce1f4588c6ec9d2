// How consumer groups get their owners, and keep them.
#include "gmock/gmock.h"
#include "storage/base/errors.h"
#include "storage/consumer_groups/consumer_group_rows.h"
#include "tests/unit/storage/consumer_groups/commands_fixture.h"

namespace trireme {
namespace {

class GroupOwnersTest : public GroupCommandsTest {
 protected:
  GroupOwnersTest() {
    AddShard();
    first_ = *Join("first");
    for (const auto& row : RowsOf(groups_)) rows_[row.key] = *row.row;
  }

  void Upgrade() {
    AccountSettings account = catalog_.account();
    account.format_level = kGroupOwnerFormatLevel;
    catalog_.PutAccount(account);
  }
  absl::Status JoinAs(const GroupUser& user, bool owners_only = true) {
    v1::GroupCommand command;
    v1::JoinGroupCommand& join = *command.mutable_join_group();
    join.set_stream_id(1);
    join.set_group_name("g");
    join.set_worker_name(user.name);
    join.set_owners_only(owners_only);
    EncodeUser(user, join.mutable_user());
    return DoAndStore(command);
  }
  void HearAs(const std::map<WorkerNumber, GroupUser>& users) {
    v1::GroupCommand command;
    for (const auto& [worker, user] : users) {
      v1::Heartbeat& heartbeat =
          *command.mutable_heartbeats()->add_heartbeats();
      *heartbeat.mutable_group() = Ref();
      heartbeat.set_worker(worker);
      EncodeUser(user, heartbeat.mutable_user());
    }
    EXPECT_OK(DoAndStore(command));
  }
  absl::Status DoAndStore(const v1::GroupCommand& command) {
    const ConsumerGroups before = groups_;
    const ConsumerGroupsDecision decision = Do(command);
    for (const ConsumerGroupChange& change : decision.changes) {
      for (const auto& row : RowChangesOf(before, change)) {
        rows_.erase(row.key);
        if (row.row.has_value()) rows_[row.key] = *row.row;
      }
    }
    return decision.status;
  }
  ConsumerGroups Stored() const {
    ConsumerGroups stored;
    for (const auto& [key, row] : rows_)
      EXPECT_OK(AddConsumerGroupRow(key, row, &stored));
    return stored;
  }

  const GroupUser ann_{"ann", 1};
  const GroupUser bob_{"bob", 2};
  WorkerNumber first_ = 0;
  std::map<std::string, std::string> rows_;
};

TEST_F(GroupOwnersTest, NothingIsRecordedUntilAllNodesAreUpgraded) {
  EXPECT_OK(JoinAs(ann_));
  EXPECT_OK(JoinAs(bob_));
  HearAs({{first_, ann_}});
  EXPECT_THAT(group().owners, testing::IsEmpty());
  for (const auto& [number, worker] : group().workers)
    EXPECT_FALSE(worker.has_user);
}

TEST_F(GroupOwnersTest, TheFirstUserToJoinOwnsTheGroup) {
  Upgrade();
  EXPECT_OK(JoinAs(ann_));
  EXPECT_EQ(ReasonOf(JoinAs(bob_)), ErrorReason::kAccessDenied);
  EXPECT_EQ(ReasonOf(JoinAs({"ann", 3})), ErrorReason::kAccessDenied);
  EXPECT_OK(JoinAs(ann_));
  // A user that a policy admits owns nothing, so that the grant can be revoked.
  EXPECT_OK(JoinAs(bob_, /*owners_only=*/false));
  HearAs({{index_, bob_}});
  EXPECT_EQ(group().owners, GroupOwners{ann_});
  EXPECT_EQ(Stored(), groups_);
}

TEST_F(GroupOwnersTest, TheUsersOfRunningWorkersBecomeOwners) {
  EXPECT_OK(JoinAs(bob_));
  const WorkerNumber second = index_;
  Upgrade();
  HearAs({{first_, ann_}, {second, bob_}});
  HearAs({{first_, {"eve", 3}}});
  EXPECT_EQ(group().owners, (GroupOwners{ann_, bob_}));
  EXPECT_EQ(Stored(), groups_);
}

TEST_F(GroupOwnersTest, OwnersSurviveAResetAndARestore) {
  Upgrade();
  HearAs({{first_, ann_}});
  ASSERT_OK(Remove(first_));
  v1::GroupCommand reset;
  *reset.mutable_reset_group()->mutable_group() = Ref();
  ASSERT_OK(Do(reset).status);
  EXPECT_EQ(RestoreConsumerGroups(groups_, StreamId(2), 1).at(0).made->owners,
            GroupOwners{ann_});
}

}  // namespace
}  // namespace trireme
