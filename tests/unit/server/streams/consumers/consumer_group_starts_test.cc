#include "server/streams/consumers/consumer_group_starts.h"

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "server/streams/leader/lease_assigner.h"
#include "tests/unit/server/broker/broker_fixture.h"

namespace trireme {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

constexpr char kMiddleHashKey[] = "170141183460469231731687303715884105728";
constexpr char kSkip[] = "(skip)";

class ConsumerGroupStartsTest : public ::testing::Test {
 protected:
  ConsumerGroupStartsTest()
      : assigner_(&node_.replica.state().leases(), &node_.replicas,
                  &node_.timers, &node_.clock) {
    node_.FinishUpgrade();
    node_.CreateActive("s", 1);
    assigner_.Start();
  }

  ConsumerGroupOperations& groups() { return node_.broker.consumer_groups(); }
  void Put(const std::string& data) {
    EXPECT_OK(node_.Put("s", "k", data));
    node_.Advance(absl::Seconds(1));
  }
  void Pass(absl::Duration time) {
    // The search for expired shards goes by the monotonic clock.
    node_.clock.Advance(absl::Minutes(1));
    node_.clock.JumpWall(time - absl::Minutes(1));
    node_.lifecycle.RunOnce();
    node_.Settle();
  }
  void Split(const std::string& shard, const std::string& hash_key) {
    EXPECT_OK(node_.Split("s", shard, hash_key));
    node_.lifecycle.RunOnce();
    node_.Settle();
  }
  size_t ShardCount() {
    const Catalog& catalog = node_.replica.state().catalog();
    return catalog.Find(absl::string_view("s"))->shards.size();
  }
  absl::StatusOr<JoinedGroup> Join(const StartingPosition& from = {}) {
    JoinGroupRequest request;
    request.stream.name = "s";
    request.group_name = "g";
    request.worker_id = "w";
    request.from = from;
    return node_.Run(groups().Join(request, node_.Context()));
  }
  void Leave(const WorkerHandle& worker) {
    EXPECT_OK(node_.Run(groups().Leave(worker, node_.Context())));
  }
  void CreateGroup(const StartingPosition& from = {}) {
    Leave(Join(from).value().worker);
  }

  // What a worker finds when it reads each of its shards once: the records, and
  // kSkip for each report.
  std::vector<std::string> Work(bool checkpoints = false) {
    const WorkerHandle worker = Join().value().worker;
    node_.Advance(absl::Milliseconds(250));
    const auto answer =
        node_.Begin(groups().Heartbeat({worker}, node_.Context()));
    node_.Advance(absl::Milliseconds(50));
    const WorkerLeases held = node_.Take(answer).value();
    EXPECT_FALSE(held.leases.empty());
    std::vector<std::string> found;
    for (const FoundLease& lease : held.leases) {
      const LeasePosition& from = lease.lease.value().checkpoint;
      const GetRecordsResponse read =
          node_.Get(IteratorOf(*lease.shard, from)).value();
      if (read.skipped_expired) found.emplace_back(kSkip);
      v1::GetRecordsResponse page;
      EXPECT_TRUE(page.ParseFromString(BytesOf(read.records)));
      for (const v1::Record& record : page.records()) {
        const Counter counter =
            SequenceNumber::Parse(record.sequence_number()).value().counter;
        if (from.kind != LeasePositionKind::kSequenceNumber ||
            counter > from.counter)
          found.push_back(record.data());
      }
      if (checkpoints) Checkpoint(worker, lease, read.records);
    }
    Leave(worker);
    return found;
  }

  TestNode node_;

 private:
  std::string IteratorOf(const Shard& shard, const LeasePosition& position) {
    const std::string id = ShardIdToString(shard.index);
    if (position.kind == LeasePositionKind::kTrimHorizon)
      return node_.Iterator("s", id, kTrimHorizon).value();
    if (position.kind == LeasePositionKind::kAtTimestamp) {
      return node_
          .Iterator("s", id, ShardIteratorType::kAtTimestamp, "",
                    absl::FromUnixMillis(position.timestamp_ms))
          .value();
    }
    EXPECT_EQ(position.kind, LeasePositionKind::kSequenceNumber);
    const SequenceNumber number{shard.created_s, shard.index, position.counter,
                                position.record_s};
    return node_
        .Iterator("s", id, ShardIteratorType::kAtSequenceNumber,
                  number.ToString(), std::nullopt, /*is_checkpoint=*/true)
        .value();
  }
  void Checkpoint(const WorkerHandle& worker, const FoundLease& lease,
                  const RecordRun& run) {
    const Shard& shard = *lease.shard;
    const SequenceNumber last{shard.created_s, shard.index, run.next - 1,
                              UnixSecondOf(run.last_arrival_ms)};
    const std::string id = ShardIdToString(shard.index);
    const std::string number = last.ToString();
    const ShardCheckpoint checkpoint{{id, lease.lease.value().counter},
                                     {false, number, 0}};
    const auto results =
        node_.Run(groups().Checkpoint(worker, {checkpoint}, node_.Context()));
    EXPECT_OK(results.value().at(0));
  }

  LeaseAssigner assigner_;
};

TEST_F(ConsumerGroupStartsTest, LatestIsFixedWhenTheGroupIsCreatedOrReset) {
  Put("before");
  CreateGroup({ShardIteratorType::kLatest});
  Put("after");
  EXPECT_THAT(Work(), ElementsAre("after"));
  EXPECT_OK(node_.Run(groups().Reset({{"s"}, "g"}, {ShardIteratorType::kLatest},
                                     node_.Context())));
  Put("after the reset");
  Split("0", kMiddleHashKey);
  EXPECT_THAT(Work(), ElementsAre("after the reset"));
}

TEST_F(ConsumerGroupStartsTest, AShardThatClosesDuringTheJoinIsStillRead) {
  node_.replicas.holding = true;
  JoinGroupRequest request;
  request.stream.name = "s";
  request.group_name = "g";
  request.worker_id = "w";
  request.from = {ShardIteratorType::kLatest};
  const auto joined = node_.Begin(groups().Join(request, node_.Context()));
  node_.Settle();
  node_.replicas.holding = false;
  Put("meanwhile");
  Split("0", kMiddleHashKey);
  node_.replicas.CommitHeld();
  ASSERT_OK(node_.Take(joined));
  EXPECT_THAT(Work(), ElementsAre("meanwhile"));
}

TEST_F(ConsumerGroupStartsTest, AGroupWithoutACheckpointIsToldOfExpiry) {
  CreateGroup();
  Put("missed");
  Pass(absl::Hours(25));
  Put("kept");
  EXPECT_THAT(Work(/*checkpoints=*/true), ElementsAre(kSkip, "kept"));
  EXPECT_THAT(Work(), IsEmpty());
}

TEST_F(ConsumerGroupStartsTest, RecordsThatExpiredBeforeTheGroupAreNotMissed) {
  Put("old");
  Pass(absl::Hours(25));
  CreateGroup();
  Pass(absl::Hours(25));
  Put("new");
  EXPECT_THAT(Work(), ElementsAre("new"));
  ASSERT_OK(node_.Trim("s", node_.clock.WallNow()));
  EXPECT_THAT(Work(), ElementsAre(kSkip));
}

TEST_F(ConsumerGroupStartsTest, ARecordAboutToExpireIsReadButNotExpected) {
  Put("oldest");
  Pass(absl::Hours(24) - absl::Minutes(1));
  CreateGroup();
  EXPECT_THAT(Work(), ElementsAre("oldest"));
  Pass(absl::Hours(1));
  EXPECT_THAT(Work(), IsEmpty());
}

TEST_F(ConsumerGroupStartsTest, AGroupAtATimeMissesOnlyLaterRecords) {
  Put("earlier");
  CreateGroup({ShardIteratorType::kAtTimestamp, "", node_.clock.WallNow()});
  Pass(absl::Hours(2));
  Put("later");
  EXPECT_THAT(Work(), ElementsAre("later"));
  Pass(absl::Hours(23));
  EXPECT_THAT(Work(), ElementsAre("later"));
  Pass(absl::Hours(2));
  EXPECT_THAT(Work(), ElementsAre(kSkip));
}

TEST_F(ConsumerGroupStartsTest, AResetOfOneShardExpectsWhatIsLeft) {
  CreateGroup();
  Put("expired");
  Pass(absl::Hours(25));
  Put("left");
  ResetShardRequest request;
  request.group = {{"s"}, "g"};
  request.shard_id = "0";
  request.from = {kTrimHorizon};
  ASSERT_OK(node_.Run(groups().ResetShard(request, node_.Context())));
  Pass(absl::Hours(1));
  EXPECT_THAT(Work(), ElementsAre("left"));
  Pass(absl::Hours(25));
  EXPECT_THAT(Work(), ElementsAre(kSkip));
}

TEST_F(ConsumerGroupStartsTest, ChildrenReportAnAncestorThatExpiredUnread) {
  CreateGroup();
  Put("missed");
  Split("0", kMiddleHashKey);
  Pass(absl::Hours(10));
  Split("1", "1000");
  Pass(absl::Hours(15));
  ASSERT_EQ(ShardCount(), 4U);
  Pass(absl::Hours(10));
  ASSERT_EQ(ShardCount(), 3U);
  EXPECT_THAT(Work(), ElementsAre(kSkip, kSkip, kSkip));
}

TEST_F(ConsumerGroupStartsTest, AParentThatWasReadButNotEndedIsNotMissed) {
  Put("read");
  EXPECT_THAT(Work(/*checkpoints=*/true), ElementsAre("read"));
  Split("0", kMiddleHashKey);
  Pass(absl::Hours(25));
  ASSERT_EQ(ShardCount(), 2U);
  Put("new");
  EXPECT_THAT(Work(), ElementsAre("new"));
}

TEST_F(ConsumerGroupStartsTest, AGroupIsNotCreatedWhileItsStartIsUnknown) {
  node_.replicas.at_barrier = [this](GroupId group) {
    node_.replicas.barrier_status =
        group == kMetaGroup ? absl::OkStatus()
                            : MakeError(ErrorReason::kNoLeader, "no leader");
  };
  EXPECT_EQ(ReasonOf(Join({ShardIteratorType::kLatest}).status()),
            ErrorReason::kNoLeader);
  node_.replica.state().leases().Read(
      [](const ConsumerGroups& groups) { EXPECT_THAT(groups, IsEmpty()); });
}

}  // namespace
}  // namespace trireme
