// A node whose replicas lag, each by its own amount, never takes what it lacks
// for expired, ended or deleted.
#include <deque>
#include <map>
#include <string>
#include <vector>

#include "gmock/gmock.h"
#include "server/queues/queue_lookup.h"
#include "server/streams/admin/retention_operations.h"
#include "server/streams/consumers/subscribe_operations.h"
#include "server/streams/reading/shard_reader.h"
#include "storage/backup/restore_point.h"
#include "tests/unit/server/broker/broker_fixture.h"
#include "tests/unit/server/streams/reading/subscription_sink.h"

namespace trireme {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

// `leader_` commits. `follower_` applies only what a test hands it.
class LaggingReplicaTest : public ::testing::Test, public AppliedObserver {
 protected:
  LaggingReplicaTest()
      : logs_(&follower_.replica.state(), &follower_.replicas, nullptr),
        reader_(&logs_, &follower_.tails, &follower_.clock) {
    follower_.replicas.leader = NodeId(2);
    leader_.observers.Add(this);
    first_ = leader_.CreateActive("s", 1)->shards[0].group;
    second_ = GroupId(3 - first_.value());
  }

  void OnApplied(const CommittedEntry& entry, const ApplyResult&) override {
    unapplied_[entry.group].push_back(entry);
  }
  void OnStateReplaced(GroupId) override {}

  void CatchUp(GroupId group) {
    for (const CommittedEntry& entry : std::exchange(unapplied_[group], {})) {
      const auto result = follower_.replica.state().Apply(entry);
      ASSERT_OK(result);
      follower_.observers.OnApplied(entry, *result);
    }
    follower_.Settle();
  }
  void MoveTo(GroupId group) {
    v1::Command command;
    v1::MoveShardsCommand& moves = *command.mutable_move_shards();
    moves.set_stream_id(
        leader_.replica.state().catalog().Find("s")->id.value());
    moves.add_moves()->set_group(group.value());
    leader_.replicas.Propose(ProposalOfCommand(
        kMetaGroup, command.SerializeAsString(), TestNode::kTimeout,
        [](const ProposalOutcome& outcome) { EXPECT_OK(outcome.status); }));
    leader_.Advance(absl::Seconds(1));
  }
  Counter Put(const std::string& data) {
    const auto put = leader_.Put("s", "k", data);
    EXPECT_OK(put);
    return put.ok() ? put->sequence_number.counter : 0;
  }
  // The follower has everything but the group that the shard has left.
  void MoveBetweenOldAndNew() {
    old_ = Put("old");
    MoveTo(second_);
    Put("new");
    CatchUp(kMetaGroup);
    CatchUp(second_);
  }
  StreamPtr stream() { return follower_.replica.state().catalog().Find("s"); }
  ShardRead Read(Counter from) {
    const StreamPtr known = stream();
    const auto read =
        reader_.ReadLog(*known, known->shards[0], from, {100, 1 << 20});
    EXPECT_OK(read);
    return read.value_or(ShardRead());
  }
  std::shared_ptr<Subscription> Subscribe() {
    auto subscription = follower_.broker.subscriptions().Subscribe(
        {{"s", ""}, "0", {kTrimHorizon}}, &sink_, follower_.Context());
    EXPECT_OK(subscription);
    return *subscription;
  }
  // All that was pushed, once the subscriber has read on for `time`.
  std::vector<std::string> PushedAfter(Subscription& subscription,
                                       absl::Duration time) {
    for (int step = 0; step < 20; ++step) {
      follower_.Advance(time / 20);
      if (std::exchange(sink_.writing, false)) subscription.OnWritten(true);
    }
    std::vector<std::string> data;
    for (const SubscriptionEvent& event : sink_.events) {
      for (std::string& one : DataOf(event)) data.push_back(std::move(one));
    }
    return data;
  }
  LookedUp LookUp(const QueuePlace& place) {
    const QueueLookup lookup(&follower_.replica.state().catalog(), &reader_,
                             &follower_.replicas, &follower_.read_pool,
                             &follower_.read_pool, &follower_.clock);
    return follower_.Run(lookup.Find(stream()->id, {place}, 1 << 20));
  }

  Sink sink_;
  std::map<GroupId, std::deque<CommittedEntry>> unapplied_;
  TestNode leader_;
  TestNode follower_;
  ShardLogs logs_;
  ShardReader reader_;
  GroupId first_;
  GroupId second_;
  Counter old_ = 0;
};

TEST_F(LaggingReplicaTest, AnExtentThatIsMissingIsNotHereYet) {
  MoveBetweenOldAndNew();
  EXPECT_EQ(Read(0).outcome, ReadOutcome::kNotHereYet);
  EXPECT_EQ(Read(0).run.next, 0u);
  EXPECT_EQ(reader_.not_here_yet_count(), 2u);
  EXPECT_EQ(
      ReasonOf(
          reader_.FindTime(*stream(), stream()->shards[0], absl::UnixEpoch())
              .status()),
      ErrorReason::kNoLeader);
  CatchUp(first_);
  EXPECT_THAT(DataOf(Read(0).run), ElementsAre("old"));
  EXPECT_THAT(DataOf(Read(old_ + 1).run), ElementsAre("new"));
}

TEST_F(LaggingReplicaTest, WhatIsLeftOfADroppedLogIsNotRead) {
  MoveBetweenOldAndNew();
  CatchUp(first_);
  leader_.replicas.Propose(ProposalOfCommand(
      first_, DropShards(stream()->id.value(), {0}).SerializeAsString(),
      TestNode::kTimeout,
      [](const ProposalOutcome& outcome) { EXPECT_OK(outcome.status); }));
  leader_.Settle();
  CatchUp(first_);
  EXPECT_EQ(Read(0).outcome, ReadOutcome::kNotHereYet);
  EXPECT_EQ(
      ReasonOf(
          reader_.FindTime(*stream(), stream()->shards[0], absl::UnixEpoch())
              .status()),
      ErrorReason::kNoLeader);
}

TEST_F(LaggingReplicaTest, AStreamWhoseRestoreHasNotEndedHereIsNotHereYet) {
  MoveBetweenOldAndNew();
  CatchUp(first_);
  // Until the restore ends, the imported extent looks empty.
  Stream provisional = *stream();
  provisional.restoring = true;
  provisional.shards[0].earlier[0].closed_s = 0;
  for (const Counter from :
       {Counter{0}, provisional.shards[0].earlier[0].end}) {
    const auto read =
        reader_.Read(provisional, provisional.shards[0], from, {100, 1 << 20});
    EXPECT_EQ(read.value().outcome, ReadOutcome::kNotHereYet);
    EXPECT_EQ(read->run.next, from);
  }
}

TEST_F(LaggingReplicaTest, APositionIsJudgedOnlyOnceItsGroupIsReported) {
  CatchUp(kMetaGroup);
  CatchUp(first_);
  const auto judge = [this] {
    return reader_.IsFromOtherRestore(*stream(), stream()->shards[0],
                                      MakeCounter(2 * kRestoreIndexGap, 0));
  };
  follower_.replicas.known.assign(1, KnownNode());
  EXPECT_EQ(ReasonOf(judge().status()), ErrorReason::kNoLeader);
  GroupReport& group = follower_.replicas.known[0].report.groups.emplace_back();
  group.group = first_;
  group.commit_index = kRestoreIndexGap;
  EXPECT_TRUE(judge().value());
  group.commit_index = 2 * kRestoreIndexGap;
  EXPECT_FALSE(judge().value());
}

TEST_F(LaggingReplicaTest, AnExtentIsReadAsFarAsItIsHereAndNoFurther) {
  const Counter oldest = Put("oldest");
  CatchUp(first_);
  MoveBetweenOldAndNew();
  EXPECT_THAT(DataOf(Read(0).run), ElementsAre("oldest"));
  EXPECT_EQ(Read(oldest + 1).outcome, ReadOutcome::kNotHereYet);
}

TEST_F(LaggingReplicaTest, OnlyTheCatalogSaysThatAMissingExtentHasExpired) {
  MoveBetweenOldAndNew();
  follower_.clock.JumpWall(absl::Hours(23));
  EXPECT_EQ(Read(0).outcome, ReadOutcome::kNotHereYet);
  follower_.clock.JumpWall(absl::Hours(2));
  const ShardRead expired = Read(0);
  EXPECT_EQ(expired.outcome, ReadOutcome::kExpired);
  EXPECT_EQ(Read(expired.run.next).outcome, ReadOutcome::kCaughtUp);
}

TEST_F(LaggingReplicaTest, AnOldCatalogDoesNotLetRecordsExpire) {
  Put("kept");
  CatchUp(kMetaGroup);
  CatchUp(first_);
  const auto raised = leader_.Begin(
      leader_.broker.retention().Increase({{"s", ""}, 48}, leader_.Context()));
  leader_.Advance(absl::Seconds(1));
  EXPECT_OK(leader_.Take(raised));
  follower_.clock.JumpWall(absl::Hours(25));
  follower_.replicas.barrier_status = MakeError(ErrorReason::kNoLeader, "none");
  EXPECT_EQ(Read(0).outcome, ReadOutcome::kNotHereYet);
  follower_.replicas.barrier_status = absl::OkStatus();
  follower_.replicas.at_barrier = [this](GroupId group) { CatchUp(group); };
  EXPECT_THAT(DataOf(Read(0).run), ElementsAre("kept"));
}

TEST_F(LaggingReplicaTest, AnOldCatalogDoesNotBringTrimmedRecordsBack) {
  leader_.FinishUpgrade();
  const Counter trimmed = Put("trimmed");
  CatchUp(kMetaGroup);
  leader_.Advance(absl::Seconds(1));
  ASSERT_OK(leader_.Trim("s", leader_.clock.WallNow()));
  CatchUp(first_);
  follower_.replicas.barrier_status = MakeError(ErrorReason::kNoLeader, "none");
  ASSERT_EQ(stream()->trimmed_until_ms, 0);
  EXPECT_EQ(Read(trimmed).outcome, ReadOutcome::kExpired);
  EXPECT_TRUE(Read(trimmed).skipped_expired);
  Put("kept");
  CatchUp(first_);
  EXPECT_THAT(DataOf(Read(0).run), ElementsAre("kept"));
}

TEST_F(LaggingReplicaTest, ASealIsAnEndOnlyWhenTheCatalogSaysSo) {
  const Counter last = Put("last");
  CatchUp(kMetaGroup);
  ASSERT_OK(leader_.Split("s", "shardId-000000000000", "1000"));
  leader_.Advance(absl::Seconds(1));
  CatchUp(first_);
  EXPECT_EQ(Read(last + 1).outcome, ReadOutcome::kCaughtUp);
  EXPECT_TRUE(Read(last + 1).is_sealed);
  CatchUp(kMetaGroup);
  EXPECT_EQ(Read(last + 1).outcome, ReadOutcome::kEnd);
}

TEST_F(LaggingReplicaTest, AClosedShardDoesNotEndBeforeItsRecordsAreHere) {
  CatchUp(first_);
  Put("last");
  ASSERT_OK(leader_.Split("s", "shardId-000000000000", "1000"));
  leader_.Advance(absl::Seconds(1));
  CatchUp(kMetaGroup);
  EXPECT_EQ(Read(0).outcome, ReadOutcome::kNotHereYet);
}

TEST_F(LaggingReplicaTest, AnUnexpiredRecordThatTheStoreLacksIsALoudError) {
  Put("lost");
  CatchUp(kMetaGroup);
  CatchUp(first_);
  // Its partition goes, as if a wrong clock had decided that.
  ASSERT_OK(follower_.replica.state().expiry().DropExpired(
      absl::ToUnixMillis(follower_.clock.WallNow() + absl::Hours(48))));
  const auto read =
      reader_.ReadLog(*stream(), stream()->shards[0], 0, {100, 1 << 20});
  EXPECT_EQ(ReasonOf(read.status()), ErrorReason::kInternalFailure);
  EXPECT_EQ(reader_.gap_count(), 1u);
}

TEST_F(LaggingReplicaTest, GetRecordsFailsWithAnErrorThatClientsRetry) {
  MoveBetweenOldAndNew();
  const auto iterator = follower_.Iterator("s", "0", kTrimHorizon);
  ASSERT_OK(iterator);
  EXPECT_EQ(ReasonOf(follower_.Get(*iterator).status()),
            ErrorReason::kNoLeader);
  CatchUp(first_);
  const auto page = follower_.Get(*iterator);
  ASSERT_OK(page);
  EXPECT_THAT(DataOf(page->records), ElementsAre("old"));
}

TEST_F(LaggingReplicaTest, ASubscriptionWaitsForTheReplica) {
  MoveBetweenOldAndNew();
  const std::shared_ptr<Subscription> subscription = Subscribe();
  EXPECT_THAT(PushedAfter(*subscription, absl::Seconds(5)), IsEmpty());
  CatchUp(first_);
  EXPECT_THAT(PushedAfter(*subscription, absl::Seconds(1)),
              ElementsAre("old", "new"));
  subscription->Stop(absl::CancelledError());
}

TEST_F(LaggingReplicaTest,
       ASubscriptionThatWaitsTooLongSendsItsClientElsewhere) {
  MoveBetweenOldAndNew();
  const std::shared_ptr<Subscription> subscription = Subscribe();
  EXPECT_THAT(PushedAfter(*subscription, absl::Seconds(12)), IsEmpty());
  ASSERT_TRUE(sink_.finished.has_value());
  EXPECT_EQ(ReasonOf(*sink_.finished), ErrorReason::kNoLeader);
}

TEST_F(LaggingReplicaTest, AQueueKeepsARecordThatItsReplicaLacks) {
  CatchUp(kMetaGroup);
  CatchUp(first_);
  const QueuePlace place{ShardIndex(0), Put("open")};
  EXPECT_TRUE(LookUp(place).must_retry);
  EXPECT_THAT(LookUp(place).expired, IsEmpty());
  CatchUp(first_);
  ASSERT_EQ(LookUp(place).records.size(), 1u);
  EXPECT_EQ(LookUp(place).records[0].data(), "open");
}

TEST_F(LaggingReplicaTest, AQueueNeedsACurrentCatalogToLetARecordExpire) {
  const QueuePlace place{ShardIndex(0), Put("open")};
  CatchUp(kMetaGroup);
  CatchUp(first_);
  follower_.clock.JumpWall(absl::Hours(25));
  follower_.replicas.barrier_status = MakeError(ErrorReason::kNoLeader, "none");
  EXPECT_THAT(LookUp(place).expired, IsEmpty());
  follower_.replicas.barrier_status = absl::OkStatus();
  EXPECT_THAT(LookUp(place).expired, ElementsAre(place));
}

TEST_F(LaggingReplicaTest, AStreamThatIsStillBeingCreatedHereIsLookedUpAgain) {
  const std::deque<CommittedEntry> all = unapplied_[kMetaGroup];
  unapplied_[kMetaGroup].resize(1);
  CatchUp(kMetaGroup);
  ASSERT_EQ(stream()->status, StreamStatus::kCreating);
  unapplied_[kMetaGroup].assign(all.begin() + 1, all.end());
  follower_.replicas.at_barrier = [this](GroupId group) { CatchUp(group); };
  EXPECT_OK(follower_.Iterator("s", "0", kTrimHorizon));
}

}  // namespace
}  // namespace trireme
