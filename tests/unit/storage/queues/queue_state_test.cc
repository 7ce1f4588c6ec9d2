#include "storage/queues/queue_state.h"

#include <initializer_list>
#include <random>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace trireme {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

constexpr ShardIndex kIndex(3);
constexpr QueuePlace kFirst{kIndex, 100};
constexpr QueuePlace kSecond{kIndex, 101};

v1::QueueChange Change(v1::QueueChange::Kind kind, int64_t at_ms,
                       std::initializer_list<QueuePlace> places,
                       int64_t visible_ms = 0, uint32_t receives_max = 0) {
  v1::QueueChange change;
  change.set_kind(kind);
  change.set_at_ms(at_ms);
  change.set_visible_ms(visible_ms);
  change.set_receives_max(receives_max);
  for (const QueuePlace& place : places) {
    change.add_shards(place.shard.value());
    change.add_counters(place.counter);
  }
  return change;
}
v1::QueueChange Received(int64_t at_ms,
                         std::initializer_list<QueuePlace> places,
                         int64_t visible_ms, uint32_t receives_max = 0) {
  return Change(v1::QueueChange::KIND_RECEIVED, at_ms, places, visible_ms,
                receives_max);
}

TEST(QueueStateTest, ARecordIsVisibleAgainAfterItsTime) {
  QueueState state;
  EXPECT_EQ(state.NextOf(kIndex), std::nullopt);
  state.Apply(Received(10, {kFirst, kSecond}, 40));
  EXPECT_EQ(state.NextOf(kIndex), 102u);
  EXPECT_EQ(state.in_flight(), 2u);
  EXPECT_EQ(state.NextVisibleMs(/*dead=*/false), 40);

  state.Apply(Change(v1::QueueChange::KIND_SETTLED, 20, {kFirst}));
  state.Advance(39);
  EXPECT_THAT(state.Visible(/*dead=*/false, 10), IsEmpty());
  state.Advance(40);
  EXPECT_THAT(state.Visible(/*dead=*/false, 10), ElementsAre(kSecond));
  EXPECT_EQ(state.Find(kFirst), nullptr);

  state.Apply(Received(50, {kSecond}, 90));
  EXPECT_THAT(state.Visible(/*dead=*/false, 10), IsEmpty());
  EXPECT_EQ(state.Find(kSecond)->receives, 2u);
  EXPECT_EQ(state.Find(kSecond)->first_received_ms, 10);
}

TEST(QueueStateTest, ItsTimeCanBeChanged) {
  QueueState state;
  state.Apply(Received(10, {kFirst}, 40));
  state.Apply(Change(v1::QueueChange::KIND_POSTPONED, 20, {kFirst}, 100));
  state.Advance(99);
  EXPECT_THAT(state.Visible(/*dead=*/false, 10), IsEmpty());
  state.Apply(Change(v1::QueueChange::KIND_POSTPONED, 99, {kFirst}, 99));
  EXPECT_THAT(state.Visible(/*dead=*/false, 10), ElementsAre(kFirst));
  EXPECT_EQ(state.Find(kFirst)->receives, 1u);
}

TEST(QueueStateTest, WhatIsReceivedTooOftenIsADeadLetterUntilItIsRestored) {
  QueueState state;
  state.Apply(Received(10, {kFirst}, 20, 2));
  state.Apply(Received(20, {kFirst}, 30, 2));
  EXPECT_FALSE(state.Find(kFirst)->is_dead);
  EXPECT_EQ(state.NextVisibleMs(/*dead=*/true), 30);
  state.Advance(30);
  EXPECT_THAT(state.Visible(/*dead=*/false, 10), IsEmpty());
  EXPECT_THAT(state.Visible(/*dead=*/true, 10), ElementsAre(kFirst));

  // Looking at it changes nothing, not even with other settings.
  state.Apply(Received(40, {kFirst}, 50, 0));
  state.Advance(50);
  EXPECT_THAT(state.Visible(/*dead=*/true, 10), ElementsAre(kFirst));

  state.Apply(Change(v1::QueueChange::KIND_RESTORED, 60, {kFirst}));
  EXPECT_THAT(state.Visible(/*dead=*/true, 10), IsEmpty());
  EXPECT_THAT(state.Visible(/*dead=*/false, 10), ElementsAre(kFirst));
  EXPECT_EQ(state.Find(kFirst)->receives, 0u);
}

TEST(QueueStateTest, WhatIsSettledStaysSo) {
  QueueState state;
  state.Apply(Received(10, {kFirst, kSecond}, 40));
  state.Apply(Change(v1::QueueChange::KIND_SETTLED, 20, {kFirst}));
  // Said twice, or by somebody who is late.
  state.Apply(Change(v1::QueueChange::KIND_SETTLED, 21, {kFirst}));
  state.Apply(Change(v1::QueueChange::KIND_POSTPONED, 22, {kFirst}, 22));
  state.Apply(Change(v1::QueueChange::KIND_RESTORED, 23, {kFirst}));
  state.Apply(Received(24, {kFirst}, 24));
  EXPECT_EQ(state.Find(kFirst), nullptr);
  EXPECT_EQ(state.open(), 1u);
}

// Who takes a queue over has only its journal.
TEST(QueueStateTest, SnapshotsAndChangesMakeTheSameState) {
  std::mt19937 random(7);
  const auto below = [&random](uint32_t end) { return random() % end; };
  QueueState state;
  QueueState replayed;
  size_t dead_letters = 0;
  for (int64_t now = 1; now < 5'000; ++now) {
    const QueuePlace place{ShardIndex(below(3)),
                           static_cast<Counter>(now) / 50 + below(5)};
    const auto kind = static_cast<v1::QueueChange::Kind>(below(4));
    const v1::QueueChange change =
        Change(kind, now, {place}, now + below(50), 3);
    // One is told the time more often than the other.
    state.Advance(now);
    state.Apply(change);
    replayed.Apply(change);
    dead_letters += state.Visible(/*dead=*/true, 1).size();
    if (now % 1'000 != 0) continue;
    QueueState copy;
    for (const v1::QueueSnapshot& part : state.Snapshot(10)) {
      EXPECT_LE(part.records_size(), 10);
      copy.Restore(part);
    }
    copy.Advance(now);
    EXPECT_EQ(copy, state);
    EXPECT_EQ(copy.Visible(/*dead=*/false, 1'000),
              state.Visible(/*dead=*/false, 1'000));
    replayed = copy;
  }
  EXPECT_EQ(replayed, state);
  EXPECT_GT(state.open(), 10u);
  EXPECT_GT(dead_letters, 0u);
}

}  // namespace
}  // namespace trireme
