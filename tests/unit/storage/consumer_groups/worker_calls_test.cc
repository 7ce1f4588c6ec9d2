// The commands and fields that Consume has added at format level 5.
#include "gmock/gmock.h"
#include "storage/consumer_groups/consumer_group_rows.h"
#include "tests/unit/storage/consumer_groups/commands_fixture.h"

namespace trireme {
namespace {

class WorkerCallsTest : public GroupCommandsTest {
 protected:
  WorkerCallsTest() {
    AddShard();
    worker_ = JoinAs(7);
    Assign(0, worker_);
  }

  void Upgrade() {
    AccountSettings account = catalog_.account();
    account.format_level = kConsumeFormatLevel;
    catalog_.PutAccount(account);
  }
  WorkerNumber JoinAs(uint64_t instance) {
    v1::GroupCommand command;
    v1::JoinGroupCommand& join = *command.mutable_join_group();
    join.set_stream_id(1);
    join.set_group_name("g");
    join.set_worker_name("w");
    join.mutable_settings()->set_lease_ms(10'000);
    join.set_instance(instance);
    v1::JoinGroupReply reply;
    EXPECT_TRUE(reply.ParseFromString(Do(command).reply));
    group_ = reply.group();
    return reply.worker();
  }
  // One entry with the heartbeats of these calls. Returns which ones count.
  std::vector<bool> HearCalls(const std::vector<uint64_t>& calls, bool begin) {
    v1::GroupCommand command;
    for (const uint64_t call : calls) {
      v1::Heartbeat& heartbeat =
          *command.mutable_heartbeats()->add_heartbeats();
      *heartbeat.mutable_group() = Ref();
      heartbeat.set_worker(worker_);
      heartbeat.set_call(call);
      heartbeat.set_begins_call(begin);
      heartbeat.set_stalled_ms(5);
    }
    v1::HeartbeatsReply reply;
    EXPECT_TRUE(reply.ParseFromString(Do(command).reply));
    return {reply.known().begin(), reply.known().end()};
  }
  // How many of a checkpoint, a release and a leave are accepted.
  int CountAccepted(uint64_t call) {
    std::vector<v1::GroupCommand> commands(3);
    const auto fill = [&](auto* command) {
      *command->mutable_group() = Ref();
      command->set_worker(worker_);
      command->set_call(call);
    };
    fill(commands[0].mutable_checkpoint());
    fill(commands[1].mutable_release());
    fill(commands[2].mutable_remove_worker());
    int count = 0;
    for (const v1::GroupCommand& command : commands)
      count += Do(command).status.ok() ? 1 : 0;
    return count;
  }
  absl::Status Skip(const LeasePosition& record, uint32_t shard = 0) {
    v1::GroupCommand command;
    *command.mutable_skip_record()->mutable_group() = Ref();
    command.mutable_skip_record()->set_shard(shard);
    EncodePosition(record, command.mutable_skip_record()->mutable_record());
    return Do(command).status;
  }

  WorkerNumber worker_ = 0;
};

TEST_F(WorkerCallsTest, Level4IgnoresTheNewFieldsAsRelease04Does) {
  EXPECT_THAT(HearCalls({2, 1}, /*begin=*/true),
              ::testing::ElementsAre(true, true));
  EXPECT_EQ(group().workers.at(worker_), (Worker{"w", 1}));
  EXPECT_NE(JoinAs(7), worker_);
}

TEST_F(WorkerCallsTest, ARepeatedJoinReturnsTheSameWorker) {
  Upgrade();
  const WorkerNumber first = JoinAs(7);
  const Lease lease = LeaseOf(0);
  EXPECT_EQ(JoinAs(7), first);
  EXPECT_EQ(LeaseOf(0), lease);
  EXPECT_NE(JoinAs(8), first);
  EXPECT_NE(JoinAs(0), JoinAs(0));
}

TEST_F(WorkerCallsTest, OnlyTheNewestCallChangesAnything) {
  Upgrade();
  EXPECT_THAT(HearCalls({1, 2, 2}, /*begin=*/true),
              ::testing::ElementsAre(true, true, false));
  EXPECT_THAT(HearCalls({2, 1, 0}, /*begin=*/false),
              ::testing::ElementsAre(true, false, true));
  EXPECT_EQ(CountAccepted(1), 0);
  EXPECT_EQ(CountAccepted(2), 3);
}

TEST_F(WorkerCallsTest, ASkipRestartsTheLeaseAndEndsWithTheCheckpoint) {
  Upgrade();
  const uint64_t counter = LeaseOf(0).counter;
  ASSERT_OK(Skip(At(5, 2)));
  ASSERT_OK(Skip(At(6, kWholeRecordSubSequence)));
  EXPECT_EQ(Checkpoint(0, worker_, At(4), counter),
            Outcomes::OUTCOME_LEASE_LOST);
  const Lease lease = LeaseOf(0);
  ASSERT_OK(Skip(At(5, 2)));
  EXPECT_EQ(LeaseOf(0), lease);

  Checkpoint(0, worker_, At(5, 1));
  EXPECT_EQ(LeaseOf(0).skips.size(), 2);
  Checkpoint(0, worker_, At(6));
  EXPECT_THAT(LeaseOf(0).skips,
              ::testing::ElementsAre(At(6, kWholeRecordSubSequence)));
}

TEST_F(WorkerCallsTest, RejectsASkipThatIsPassedUnreachedOrTooMany) {
  Upgrade();
  AddShard({0});
  Checkpoint(0, worker_, At(5));
  EXPECT_EQ(ReasonOf(Skip(At(5))), ErrorReason::kInvalidArgument);
  EXPECT_EQ(ReasonOf(Skip(At(6), /*shard=*/1)), ErrorReason::kInvalidArgument);
  for (size_t i = 0; i < kLeaseSkipsMax; ++i) ASSERT_OK(Skip(At(6 + i)));
  EXPECT_EQ(ReasonOf(Skip(At(999))), ErrorReason::kLimitExceeded);
}

}  // namespace
}  // namespace trireme
