// Digests of real state machines: equal whenever replicas hold the same, and
// different whenever they do not.
#include "storage/state/state_digest.h"

#include <functional>
#include <ostream>
#include <random>
#include <set>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "storage/base/producer_stamp.h"
#include "tests/unit/storage/state/changed_store.h"
#include "tests/unit/storage/state/digest_fixture.h"
#include "tests/unit/storage/state/test_time.h"
#include "tests/unit/storage/tables/table_commands_fixture.h"

namespace trireme {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

v1::Command RetentionCommand(uint32_t hours) {
  v1::Command command;
  command.mutable_set_retention()->set_stream_id(1);
  command.mutable_set_retention()->set_retention_hours(hours);
  command.mutable_set_retention()->add_shards(0);
  command.mutable_set_retention()->add_shards(1);
  return command;
}

v1::Command Claim(uint64_t subscription) {
  v1::Command command;
  command.mutable_claim_shards()->set_held_ms(5'000);
  v1::ShardClaim& claim = *command.mutable_claim_shards()->add_claims();
  claim.set_stream_id(1);
  claim.set_subscription(subscription);
  return command;
}

v1::Command JoinCommand(const std::string& worker) {
  v1::Command command;
  v1::JoinGroupCommand& join =
      *command.mutable_consumer_groups()->mutable_join_group();
  join.set_stream_id(1);
  join.set_group_name("g");
  join.set_worker_name(worker);
  join.mutable_settings()->set_lease_ms(5'000);
  join.mutable_settings()->mutable_from()->set_kind(1);
  return command;
}

Payload Numbered(uint64_t number, uint64_t oldest, const std::string& data) {
  std::string batch;
  AppendRecord({"key", data}, &batch);
  ShardBatch piece{ShardOf(1, 0), 1, batch};
  piece.stamped.push_back({0, std::make_shared<const ProducerStamp>(
                                  ProducerStamp{"p", 1, oldest, {number}})});
  return MakePayload(EncodeRecordsPayload(kStart, {&piece, 1}));
}

// Kinds of the parts that are not the same.
std::set<std::string> KindsThatDiffer(const absl::StatusOr<StateDigest>& a,
                                      const absl::StatusOr<StateDigest>& b) {
  EXPECT_OK(a);
  EXPECT_OK(b);
  std::set<std::string> kinds;
  if (!a.ok() || !b.ok()) return {"none was made"};
  for (const DigestPart& part : DifferenceOf(*a, *b))
    kinds.emplace(DigestKindName(part.kind));
  return kinds;
}

// --- two replicas of a data group whose partitions are an hour long ---

class StateDigestTest : public ::testing::Test {
 protected:
  static StateMachineOptions HourPartitions() {
    StateMachineOptions options = Replica::SmallOptions();
    options.partition_ms = kHour;
    return options;
  }

  StateDigestTest() {
    ApplyToBoth(CommandPayload(now_, OpenShards(1, {0, 1})));
  }

  void ApplyToBoth(const Payload& payload) {
    a_.Apply(1, payload);
    b_.Apply(1, payload);
  }
  // A record an hour to each shard.
  void PutHours(int hours) {
    for (; hours > 0; --hours, now_ += kHour) {
      const std::string data = std::to_string(now_);
      ApplyToBoth(RecordsPayload(
          now_, {{ShardOf(1, 0), {data, "more"}}, {ShardOf(1, 1), {data}}}));
    }
  }
  void Upkeep(Replica& replica) const {
    ASSERT_OK(replica.state().expiry().DropExpired(now_));
    while (replica.state().mover().HasRaised(now_))
      ASSERT_OK(replica.state().mover().KeepRaised(now_));
  }
  std::set<std::string> Difference(int64_t horizon_ms = 0) {
    return KindsThatDiffer(DigestOf(a_, 1, horizon_ms),
                           DigestOf(b_, 1, horizon_ms));
  }

  Replica a_{HourPartitions()};
  Replica b_{HourPartitions()};
  int64_t now_ = kStart;
};

TEST_F(StateDigestTest, BlocksAreLinkedWhileTheFormatLevelIsYetToBeReplayed) {
  v1::Command raise;
  raise.mutable_raise_format_level()->set_level(kFormatLevelFloor);
  a_.Command(0, raise);
  PutHours(2);
  const auto newest_link = [](Replica& replica) {
    return replica.state()
        .shard_log()
        .Read(GroupId(1), ShardOf(1, 0), MakeCounter(3, 0), 1, 0)
        .value()
        .front()
        .link;
  };
  EXPECT_EQ(newest_link(a_), BlockLink::To(MakeCounter(2, 2)));
  EXPECT_EQ(newest_link(b_), BlockLink::To(MakeCounter(2, 2)));
  EXPECT_THAT(Difference(), IsEmpty());
}

TEST_F(StateDigestTest, CountsWhatAShardHolds) {
  PutHours(5);
  const auto digest = DigestOf(a_, 1);
  ASSERT_OK(digest);
  const PartDigest& records = digest->at({DigestKind::kRecords, ShardOf(1, 0)});
  EXPECT_EQ(records.rows, 5u);
  EXPECT_EQ(records.records, 10u);
  EXPECT_EQ(records.first, MakeCounter(2, 0));
  EXPECT_EQ(records.last, MakeCounter(6, 1));
  // Each hour two records, of 8 bytes, a key and their data.
  EXPECT_EQ(records.bytes, 5 * (8 + 3 + 13 + 8 + 3 + 4));
  EXPECT_EQ(digest->at({DigestKind::kRecords, ShardOf(1, 1)}).records, 5u);
}

TEST_F(StateDigestTest, IsTheSameOfPulledState) {
  PutHours(30);
  a_.Command(1, Claim(7), now_);
  Replica behind(HourPartitions());
  PullAll(a_, behind, 1);
  EXPECT_THAT(KindsThatDiffer(DigestOf(a_, 1), DigestOf(behind, 1)), IsEmpty());
  behind.Crash();
  EXPECT_THAT(KindsThatDiffer(DigestOf(a_, 1), DigestOf(behind, 1)), IsEmpty());
}

TEST_F(StateDigestTest, LeavesOutWhatMayHaveExpired) {
  PutHours(30);
  Upkeep(a_);
  EXPECT_THAT(Difference(), ElementsAre("records"));
  EXPECT_THAT(Difference(now_ - 24 * kHour), IsEmpty());
}

TEST_F(StateDigestTest, IsTheSameWhateverPartitionsHoldTheRecords) {
  PutHours(30);
  ApplyToBoth(CommandPayload(now_, RetentionCommand(168)));
  const int64_t raised = now_ - 24 * kHour;
  PutHours(20);
  ApplyToBoth(CommandPayload(now_, RetentionCommand(8760)));
  PutHours(20);
  // Only one has moved what outlived its partitions.
  Upkeep(a_);
  EXPECT_LT(a_.state().partition_count(), b_.state().partition_count());
  EXPECT_THAT(Difference(raised), IsEmpty());
  Replica behind(HourPartitions());
  PullAll(b_, behind, 1);
  EXPECT_THAT(
      KindsThatDiffer(DigestOf(a_, 1, raised), DigestOf(behind, 1, raised)),
      IsEmpty());
}

TEST_F(StateDigestTest, CountsBlocksOnceThatAreMovedMeanwhile) {
  PutHours(30);
  ApplyToBoth(CommandPayload(now_, RetentionCommand(168)));
  const int64_t raised = now_ - 24 * kHour;
  auto source = a_.state().OpenDigest(GroupId(1));
  ASSERT_OK(source);
  // Old partitions, which the source holds on to, and new ones have them.
  now_ += 20 * kHour;
  Upkeep(a_);
  PutHours(1);
  (*source)->Choose(RangeAt((*source)->first() + 1, raised));
  EXPECT_THAT(KindsThatDiffer(ReadDigest(**source), DigestOf(b_, 1, raised)),
              IsEmpty());
}

TEST_F(StateDigestTest, KeepsWhatIsDroppedWhileItIsRead) {
  PutHours(3);
  auto source = a_.state().OpenDigest(GroupId(1));
  ASSERT_OK(source);
  (*source)->Choose(RangeAt((*source)->first()));
  now_ += 48 * kHour;
  Upkeep(a_);
  EXPECT_EQ(a_.state().partition_count(), 0u);
  EXPECT_THAT(KindsThatDiffer(ReadDigest(**source), DigestOf(b_, 1)),
              IsEmpty());
}

// --- one moment ---

TEST_F(StateDigestTest, EveryEntrySinceItWasOpenedCanBeChosen) {
  PutHours(2);
  auto ahead = a_.state().OpenDigest(GroupId(1));
  ASSERT_OK(ahead);
  const LogIndex chosen = (*ahead)->first() + 3;
  PutHours(3);
  auto behind = b_.state().OpenDigest(GroupId(1));
  ASSERT_OK(behind);
  ASSERT_EQ((*behind)->first(), chosen);
  PutHours(4);
  for (DigestSource* source : {ahead->get(), behind->get()})
    source->Choose(RangeAt(chosen));
  EXPECT_THAT(KindsThatDiffer(ReadDigest(**ahead), ReadDigest(**behind)),
              IsEmpty());
}

TEST_F(StateDigestTest, WaitsForAnEntryThatIsNotAppliedYet) {
  auto source = a_.state().OpenDigest(GroupId(1));
  ASSERT_OK(source);
  (*source)->Choose(RangeAt((*source)->first() + 2));
  for (int entries = 0; entries < 2; ++entries) {
    const auto step = (*source)->Next();
    ASSERT_OK(step);
    EXPECT_TRUE(step->waits);
    PutHours(1);
  }
  PutHours(1);
  const auto digest = ReadDigest(**source);
  ASSERT_OK(digest);
  EXPECT_EQ(digest->at({DigestKind::kRecords, ShardOf(1, 0)}).rows, 2u);
}

TEST_F(StateDigestTest, AStateThatNeverWasHereIsNotToBeHad) {
  PutHours(5);
  Replica behind(HourPartitions());
  auto source = behind.state().OpenDigest(GroupId(1));
  ASSERT_OK(source);
  PullAll(a_, behind, 1);
  (*source)->Choose(RangeAt(3));
  EXPECT_TRUE(absl::IsFailedPrecondition((*source)->Next().status()));
}

TEST_F(StateDigestTest, ACutCatchUpIsToldFromADifference) {
  Replica behind(HourPartitions());
  behind.Command(1, OpenShards(1, {0, 1}), kStart);
  PutHours(5);
  auto pull = a_.state().OpenSource(GroupId(1), "");
  ASSERT_OK(pull);
  ASSERT_OK(behind.state().InstallChunk(GroupId(1), *(*pull)->Next()));
  const auto digest = DigestOf(behind, 1);
  EXPECT_TRUE(absl::IsFailedPrecondition(digest.status())) << digest.status();
  EXPECT_THAT(std::string(digest.status().message()),
              HasSubstr("interrupted snapshot transfer"));
}

// --- differences ---

TEST_F(StateDigestTest, OneByteOrBlockMakesADifference) {
  PutHours(5);
  for (const StoreChange change :
       {StoreChange::kOtherByte, StoreChange::kMissing,
        StoreChange::kAdditional}) {
    Replica changed(HourPartitions());
    PullAll(a_, changed, 1);
    changed.Close();
    const auto block = ChangeStore(changed.path(), GroupId(1), change);
    ASSERT_OK(block);
    EXPECT_EQ(block->shard, ShardOf(1, 1));
    changed.Open();
    const auto left = DigestOf(a_, 1);
    const auto right = DigestOf(changed, 1);
    ASSERT_OK(left);
    ASSERT_OK(right);
    EXPECT_THAT(DifferenceOf(*left, *right),
                ElementsAre(DigestPart{DigestKind::kRecords, ShardOf(1, 1)}));
    EXPECT_OK(changed.state().damage());
  }
}

TEST_F(StateDigestTest, ADamagedBlockIsFoundAndNoted) {
  PutHours(5);
  ASSERT_OK(a_.state().Flush());
  a_.Close();
  ASSERT_OK(ChangeStore(a_.path(), GroupId(1), StoreChange::kDamaged));
  a_.Open();
  EXPECT_TRUE(absl::IsDataLoss(DigestOf(a_, 1).status()));
  EXPECT_TRUE(absl::IsDataLoss(a_.state().damage()));
}

// Each pair at the same index of two logs.
struct Fork {
  const char* name;
  uint32_t group;
  std::function<Payload()> left;
  std::function<Payload()> right;
  std::set<std::string> kinds;

  friend void PrintTo(const Fork& fork, std::ostream* out) {
    *out << fork.name;
  }
};

class StateDigestForkTest : public ::testing::TestWithParam<Fork> {};

TEST_P(StateDigestForkTest, ADifferingRowMakesADifference) {
  const Fork& fork = GetParam();
  Replica a;
  Replica b;
  for (Replica* replica : {&a, &b}) {
    replica->Command(0, CreateStream("s", 2), kStart);
    v1::Command activate;
    activate.mutable_activate_stream()->set_stream_id(1);
    replica->Command(0, activate, kStart);
    replica->Command(0, CreateItemTable("table"), kStart);
    replica->Command(1, OpenShards(1, {0, 1}), kStart);
  }
  ASSERT_THAT(KindsThatDiffer(DigestOf(a, fork.group), DigestOf(b, fork.group)),
              IsEmpty());
  a.Apply(fork.group, fork.left());
  b.Apply(fork.group, fork.right());
  EXPECT_EQ(KindsThatDiffer(DigestOf(a, fork.group), DigestOf(b, fork.group)),
            fork.kinds);
}

Payload Commanded(const v1::Command& command) {
  return CommandPayload(kStart, command);
}

v1::Command Tagged(const std::string& value) {
  v1::Command command;
  command.mutable_tag_stream()->set_stream_id(1);
  v1::TagRow& tag = *command.mutable_tag_stream()->add_add();
  tag.set_key("team");
  tag.set_value(value);
  return command;
}

v1::Command Committed(bool enable) {
  v1::Command command;
  command.mutable_update_account_settings()->set_commitment(enable);
  return command;
}

INSTANTIATE_TEST_SUITE_P(
    Each, StateDigestForkTest,
    ::testing::Values(
        Fork{"Position",
             1,
             [] { return CommandPayload(kStart, DropShards(1, {})); },
             [] { return CommandPayload(kStart + 1, DropShards(1, {})); },
             {"position"}},
        Fork{"Records",
             1,
             [] {
               return RecordsPayload(kStart, {{ShardOf(1, 0), {"one"}}});
             },
             [] {
               return RecordsPayload(kStart, {{ShardOf(1, 0), {"ones"}}});
             },
             {"records"}},
        Fork{"Shard",
             1,
             [] { return Commanded(RetentionCommand(25)); },
             [] { return Commanded(RetentionCommand(26)); },
             {"shard"}},
        Fork{"Producers",
             1,
             [] { return Numbered(2, 1, "x"); },
             [] { return Numbered(2, 2, "x"); },
             {"producers"}},
        Fork{"Claims",
             1,
             [] { return Commanded(Claim(7)); },
             [] { return Commanded(Claim(8)); },
             {"claims"}},
        Fork{"Stream",
             0,
             [] { return Commanded(Tagged("a")); },
             [] { return Commanded(Tagged("b")); },
             {"stream"}},
        Fork{"NextStreamId",
             0,
             [] { return Commanded(CreateStream("s2", 1)); },
             [] { return Commanded(DropShards(1, {})); },
             {"next stream id", "stream"}},
        Fork{"Account",
             0,
             [] { return Commanded(Committed(true)); },
             [] { return Commanded(Committed(false)); },
             {"account"}},
        Fork{"ConsumerGroups",
             0,
             [] { return Commanded(JoinCommand("w1")); },
             [] { return Commanded(JoinCommand("w2")); },
             {"consumer groups"}},
        Fork{"ItemTable",
             0,
             [] { return Commanded(CreateItemTable("one")); },
             [] { return Commanded(CreateItemTable("two")); },
             {"item tables"}},
        Fork{"Item",
             0,
             [] { return Commanded(PutItem(3, "k", "one")); },
             [] { return Commanded(PutItem(3, "k", "two")); },
             {"item tables"}}),
    [](const auto& info) { return info.param.name; });

// --- the meta group ---

TEST(CatalogDigestTest, IsTheSameOfPulledState) {
  Replica source;
  Replica behind;
  // Nothing was ever written: the pulled state has rows all the same.
  source.Command(0, DropShards(1, {}), kStart);
  PullAll(source, behind, 0);
  EXPECT_THAT(KindsThatDiffer(DigestOf(source, 0), DigestOf(behind, 0)),
              IsEmpty());
  source.Command(0, CreateStream("s", 2), kStart);
  source.Command(0, Committed(true), kStart);
  source.Command(0, CreateItemTable("table"), kStart);
  source.Command(0, PutItem(4, "k", "item"), kStart);
  PullAll(source, behind, 0);
  const auto digest = DigestOf(source, 0);
  ASSERT_OK(digest);
  EXPECT_EQ(digest->at({DigestKind::kItemTables}).rows, 2u);
  EXPECT_THAT(KindsThatDiffer(digest, DigestOf(behind, 0)), IsEmpty());
}

// Anything that may happen to shards and their producers, to one replica that
// applies all of it, one that crashes now and then, and one that pulls.
TEST(RandomDigestTest, ReplicasOfOneLogAreAlwaysTheSame) {
  std::mt19937_64 random(5);
  Replica steady;
  Replica crashing;
  Replica pulling;
  int64_t now = kStart;
  std::vector<Payload> since_flush;
  const auto apply = [&](const Payload& payload) {
    steady.Apply(1, payload);
    crashing.Apply(1, payload);
    since_flush.push_back(payload);
  };
  apply(CommandPayload(now, OpenShards(1, {0, 1, 2})));
  for (uint64_t number = 1; number < 600; ++number) {
    now +=
        static_cast<int64_t>(random() % (random() % 20 == 0 ? kHour * 7 : 9));
    std::string batch;
    AppendRecord({"key", std::to_string(random())}, &batch);
    ShardBatch piece{ShardOf(1, static_cast<uint32_t>(random() % 3)), 1, batch};
    const uint64_t sent = number - std::min(number - 1, random() % 6);
    const std::string producer(1, static_cast<char>('a' + random() % 4));
    if (random() % 4 > 0) {
      piece.stamped.push_back(
          {0, std::make_shared<const ProducerStamp>(ProducerStamp{
                  producer, 1 + number / 200, sent - random() % 2, {sent}})});
    }
    Payload payload = MakePayload(EncodeRecordsPayload(now, {&piece, 1}));
    if (random() % 50 == 0) payload = CommandPayload(now, SealShard(1, 2));
    if (number == 500) payload = CommandPayload(now, DropShards(1, {1}));
    apply(payload);
    if (random() % 40 == 0) {
      ASSERT_OK(crashing.state().Flush());
      since_flush.clear();
    }
    if (random() % 40 != 0) continue;
    crashing.Crash();
    for (const Payload& lost : since_flush) crashing.Apply(1, lost);
    PullAll(steady, pulling, 1);
    const auto digest = DigestOf(steady, 1);
    ASSERT_THAT(KindsThatDiffer(digest, DigestOf(crashing, 1)), IsEmpty())
        << number;
    ASSERT_THAT(KindsThatDiffer(digest, DigestOf(pulling, 1)), IsEmpty())
        << number;
  }
}

}  // namespace
}  // namespace trireme
