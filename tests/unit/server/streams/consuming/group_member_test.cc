#include "server/streams/consuming/group_member.h"

#include "server/cluster/status_message.h"
#include "tests/unit/server/streams/consuming/consume_fixture.h"

namespace trireme {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::SizeIs;

class GroupMemberTest : public ConsumeFixture {
 protected:
  GroupMemberTest() { Put({"a", "b", "c"}); }

  v1::ConsumeOpen Impatient(const std::string& id) {
    v1::ConsumeOpen open = Worker(id);
    open.set_stall_warning_ms(2000);
    open.set_stall_timeout_ms(6000);
    return open;
  }
  std::vector<StalledWorker> StalledWorkers() {
    return node_.broker.DescribeCluster().stalled_workers;
  }
  void Split() {
    ASSERT_OK(node_.Split("s", kShard, "1000"));
    node_.lifecycle.RunOnce();
    Pass(absl::Seconds(1));
  }
};

TEST_F(GroupMemberTest, WorksAtFormatLevel4AndStoresNoNewField) {
  const v1::ConsumeOpen open = Impatient("w");
  TestCall& first = Open(open);
  ASSERT_THAT(first.Data(), ElementsAre("a", "b", "c"));
  Silence(first);
  const v1::ShardProgress held = first.At(After(first.records[0]));
  TestCall& second = Open(Resumed(open, first, held));
  EXPECT_THAT(second.Data(), ElementsAre("b", "c"));
  EXPECT_THAT(second.assigned, IsEmpty());
  const uint64_t number = second.Report(held);
  EXPECT_EQ(second.confirmed.committed(), number);

  Pass(absl::Seconds(3));
  EXPECT_THAT(second.stalled, SizeIs(1));
  const trireme::Worker worker = Group().workers.begin()->second;
  EXPECT_EQ(worker, (trireme::Worker{"w", worker.heartbeats}));
  node_.replicas.known[1].report.format_level = kFormatLevelFloor;
  EXPECT_EQ(ReasonOf(Skip(first.records[1])), ErrorReason::kResourceInUse);
  Leave(second);
  EXPECT_THAT(Open(Worker("next")).Data(), ElementsAre("b", "c"));
}

TEST_F(GroupMemberTest, OutputsWaitUntilFormatLevel5IsRecorded) {
  node_.CreateActive("out", 1);
  v1::ConsumeOpen open = Worker("w");
  open.set_output_stream_name("out");
  EXPECT_TRUE(IsUnavailable(Open(open)));
  node_.FinishUpgrade();
  EXPECT_THAT(Open(open).records, SizeIs(3));
}

TEST_F(GroupMemberTest, ANewCallKeepsTheOldOneFromStoringAnything) {
  node_.FinishUpgrade();
  const v1::ConsumeOpen open = Worker("w");
  TestCall& first = Open(open);
  Silence(first);
  const TestCall& second = Open(Resumed(open, first, first.At("")));
  first.Report(first.AtLastBatch());
  EXPECT_TRUE(IsUnavailable(first));
  EXPECT_EQ(FirstLease().checkpoint.kind, LeasePositionKind::kTrimHorizon);
  EXPECT_THAT(second.lost, IsEmpty());
}

TEST_F(GroupMemberTest, DoesNotRenewTheLeasesOfASilentClient) {
  const TestCall& silent = Open(Worker("silent"));
  Silence(silent);
  const int64_t last_ms = silent.ClockMs();
  const TestCall& other = Open(Worker("other"));
  Pass(2 * kLease);
  EXPECT_LE(silent.confirmed.valid_until_ms(),
            last_ms + absl::ToInt64Milliseconds(kLease));
  EXPECT_THAT(other.Data(), ElementsAre("a", "b", "c"));
}

TEST_F(GroupMemberTest, ACallWithoutAnyReportSendsOnlyItsFirstHeartbeat) {
  Silence(calls_.emplace_back(&node_, Worker("gone")));
  Pass(absl::Seconds(1));
  ASSERT_NE(FirstLease().owner, 0);
  EXPECT_EQ(Group().workers.begin()->second.heartbeats, 1);
}

TEST_F(GroupMemberTest, OnlyAnotherProcessReplacesAWorker) {
  node_.FinishUpgrade();
  const v1::ConsumeOpen open = Worker("w");
  TestCall& expired = Open(open);
  Silence(expired);
  Pass(2 * kLease);
  const TestCall& delayed = Open(open);
  expired.Send();
  Pass(absl::Milliseconds(200));
  EXPECT_TRUE(IsUnavailable(expired)) << *expired.status;

  Open(Worker("w"));
  EXPECT_EQ(EndOf(delayed), ErrorReason::kWorkerReplaced);
}

TEST_F(GroupMemberTest, ANewCallDoesNotExtendAHandOff) {
  const v1::ConsumeOpen open = Worker("w");
  TestCall& first = Open(open);
  const TestCall& other = Open(Worker("other"));
  HandOffTo("other");
  Pass(absl::Seconds(1));
  ASSERT_THAT(first.revoked, SizeIs(1));
  EXPECT_GT(first.revoked[0].deadline_ms(), first.ClockMs());

  Silence(first);
  v1::ShardProgress held = first.At(After(first.records[1]));
  TestCall& second = Open(Resumed(open, first, held));
  ASSERT_THAT(second.revoked, SizeIs(1));
  EXPECT_LE(second.revoked[0].deadline_ms(), first.revoked[0].deadline_ms());
  held.set_release(true);
  second.Report(held);
  Pass(absl::Seconds(1));
  EXPECT_THAT(other.Data(), ElementsAre("c"));
}

TEST_F(GroupMemberTest, LeavesAlthoughTheClientHasClosedItsSide) {
  TestCall& call = Open(Worker("w"));
  v1::ConsumeProgress progress;
  *progress.add_shards() = call.AtLastBatch();
  progress.set_leave(true);
  node_.replicas.holding = true;
  const uint64_t number = call.Send(progress);
  call.EndRequests();
  EXPECT_EQ(call.status, std::nullopt);
  node_.replicas.holding = false;
  node_.replicas.CommitHeld();
  node_.Settle();
  EXPECT_EQ(call.status, absl::OkStatus());
  EXPECT_EQ(call.confirmed.committed(), number);
  EXPECT_THAT(Group().workers, IsEmpty());
}

TEST_F(GroupMemberTest, RejectsAReportWhoseNumberDoesNotIncrease) {
  TestCall& call = Open(Worker("w"));
  --call.number;
  call.Send();
  EXPECT_EQ(EndOf(call), ErrorReason::kInvalidArgument);
}

TEST_F(GroupMemberTest, KeepsAManualCheckpointThatALaterReportLacks) {
  v1::ConsumeOpen open = Worker("w");
  open.set_manual_checkpoints(true);
  open.set_checkpoint_interval_ms(60'000);
  TestCall& call = Open(open);
  v1::ConsumeProgress progress;
  *progress.add_shards() = call.At(After(call.records[1]));
  progress.mutable_shards(0)->set_checkpoint(After(call.records[0]));
  call.Send(progress);
  call.Report(call.AtLastBatch());
  Leave(call);
  EXPECT_THAT(Open(Worker("next")).Data(), ElementsAre("b", "c"));
}

TEST_F(GroupMemberTest, TheEndWaitsForTheChildrenOfAFinishedShard) {
  Split();
  Put({"d"});
  v1::ConsumeOpen open = Worker("w");
  open.set_until_end(true);
  TestCall& call = Open(open);
  call.Report(call.AtLastBatch());
  Pass(absl::Seconds(1));
  ASSERT_THAT(call.Data(), ElementsAre("a", "b", "c", "d"));
  EXPECT_FALSE(call.has_reached_end);
  call.Report(call.At(call.records[3].sequence_number() + "/1048576"));
  EXPECT_TRUE(call.has_reached_end);
}

TEST_F(GroupMemberTest, TheEndWaitsForAPositionThatTheProgramChooses) {
  TestCall& first = Open(Worker("first"));
  first.Report(first.AtLastBatch());
  Leave(first);
  v1::ConsumeOpen open = Worker("w");
  open.set_until_end(true);
  open.set_chooses_positions(true);
  TestCall& call = Open(open);
  EXPECT_THAT(call.batches, IsEmpty());
  call.Report(call.At(After(first.records[1])));
  EXPECT_THAT(call.Data(), ElementsAre("c"));
  EXPECT_FALSE(call.has_reached_end);
  call.Report(call.AtLastBatch());
  EXPECT_TRUE(call.has_reached_end);
}

TEST_F(GroupMemberTest, CatchesUpOnlyBehindAReadBarrier) {
  TestCall& call = Open(Worker("w"));
  v1::ConsumeProgress probe;
  probe.set_check_caught_up(true);
  const uint64_t number = call.Send(probe);
  EXPECT_EQ(call.caught_up, 0);
  call.Report(call.AtLastBatch());
  EXPECT_EQ(call.caught_up, number);

  node_.replicas.barrier_status = absl::UnavailableError("no leader");
  call.Send(probe);
  EXPECT_EQ(call.caught_up, number);
  EXPECT_TRUE(IsUnavailable(call));
}

TEST_F(GroupMemberTest, FilteredRecordsAdvanceTheCheckpoint) {
  v1::ConsumeOpen open = Worker("w");
  open.mutable_filter()->add_partition_keys("rare");
  TestCall& call = Open(open);
  Pass(absl::Seconds(1));
  ASSERT_THAT(call.records, IsEmpty());
  call.Report(call.AtLastBatch());
  Leave(call);
  Put({"d"});
  EXPECT_THAT(Open(Worker("next")).Data(), ElementsAre("d"));
}

TEST_F(GroupMemberTest, StartsAShardAgainWithoutASkippedRecord) {
  node_.FinishUpgrade();
  TestCall& call = Open(Worker("w"));
  const std::vector<v1::UnpackedRecord> records =
      std::exchange(call.records, {});
  call.Report(call.At(records[0].sequence_number() + "/1048576"));
  EXPECT_EQ(ReasonOf(Skip(records[0])), ErrorReason::kInvalidArgument);
  ASSERT_OK(Skip(records[1]));
  Pass(absl::Seconds(1));
  EXPECT_THAT(call.lost, SizeIs(1));
  EXPECT_THAT(call.Data(), ElementsAre("c"));
  call.Report(call.AtLastBatch());
  EXPECT_THAT(FirstLease().skips, IsEmpty());
}

TEST_F(GroupMemberTest, ReportsAStallUntilTheWorkerAdvances) {
  node_.FinishUpgrade();
  TestCall& call = Open(Impatient("w"));
  for (int i = 0; i < 6; ++i) {
    call.Report(call.At(""));
    Pass(absl::Milliseconds(500));
  }
  EXPECT_THAT(call.stalled, SizeIs(1));
  ASSERT_THAT(StalledWorkers(), SizeIs(1));
  EXPECT_THAT(
      StatusMessage(node_.broker.DescribeCluster(), node_.clock.WallNow())
          .DebugString(),
      HasSubstr("worker_stalled"));
  call.Report(call.At(After(call.records[0])));
  Pass(absl::Milliseconds(600));
  EXPECT_THAT(StalledWorkers(), IsEmpty());
}

TEST_F(GroupMemberTest, AStallSurvivesABrokenCall) {
  node_.FinishUpgrade();
  const v1::ConsumeOpen open = Impatient("w");
  const TestCall& first = Open(open);
  Pass(absl::Seconds(4));
  Silence(first);
  const TestCall& second = Open(Resumed(open, first, first.At("")));
  Pass(absl::Seconds(3));
  ASSERT_THAT(second.lost, SizeIs(1));
  EXPECT_THAT(second.lost[0].reason(), HasSubstr("no record has been"));
}

TEST_F(GroupMemberTest, MovesAStalledShardOnceItsLeaseHasLapsed) {
  TestCall& call = Open(Impatient("w"));
  const TestCall& other = Open(Worker("other"));
  v1::ShardProgress stuck = call.At("");
  stuck.set_stalled_ms(6000);
  const int64_t valid_until_ms = call.confirmed.valid_until_ms();
  call.Report(stuck);
  Pass(absl::Milliseconds(600));
  EXPECT_THAT(call.lost, SizeIs(1));
  Pass(absl::Milliseconds(valid_until_ms - call.ClockMs()));
  EXPECT_THAT(other.assigned, IsEmpty());
  Pass(kLease);
  EXPECT_THAT(other.Data(), ElementsAre("a", "b", "c"));
  EXPECT_THAT(call.assigned, SizeIs(1));
}

TEST_F(GroupMemberTest, NeedsOnlyAWorkersActionsAndEndsWithItsKey) {
  node_.FinishUpgrade();
  Allow({{R"("kinesis:SubscribeToShard")", "s"}});
  const Caller caller = NewKey();
  EXPECT_THAT(Open(Reader(), caller).records, SizeIs(3));
  EXPECT_EQ(EndOf(Open(Worker("w"), caller)), ErrorReason::kAccessDenied);

  Allow({{kWorkerActions, "s"}});
  TestCall& call = Open(Worker("w"), caller);
  const uint64_t number = call.Report(call.AtLastBatch());
  EXPECT_EQ(call.confirmed.committed(), number);
  ASSERT_OK(node_.Run(node_.broker.access().SetDisabled(
      caller.access_key_id, true, node_.Context())));
  Put({"secret"});
  Pass(absl::Seconds(3));
  for (const TestCall& ended : calls_) {
    EXPECT_NE(ended.status, std::nullopt);
    EXPECT_THAT(ended.Data(), ::testing::Not(::testing::Contains("secret")));
  }
}

}  // namespace
}  // namespace trireme
