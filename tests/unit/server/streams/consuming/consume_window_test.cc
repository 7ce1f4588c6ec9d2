#include "server/streams/consuming/consume_window.h"

#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "server/streams/consuming/link_pace.h"
#include "server/streams/consuming/position_text.h"
#include "tests/unit/server/broker/broker_fixture.h"

namespace trireme {
namespace {

class ConsumeWindowTest : public ::testing::Test {
 protected:
  static constexpr uint64_t kBytes = 1U << 20U;

  void OpenShards(size_t count) {
    for (size_t i = 0; i < count; ++i)
      shards_.push_back(window_.Open([this, i] { woken_.push_back(i); }));
  }
  // Reads whole turns until the shard has to wait, and returns their size.
  uint64_t Fill(size_t shard) {
    uint64_t bytes = 0;
    while (const size_t turn = window_.TakeTurn(shards_[shard])) {
      window_.Hold(*shards_[shard], PositionAfter(++counter_, 0), turn, turn);
      bytes += turn;
    }
    return bytes;
  }
  uint64_t ProcessAll(size_t shard) {
    return window_.Free(*shards_[shard], PositionAfter(counter_, 0));
  }

  ManualClock clock_;
  ConsumeWindow window_{kBytes, &clock_};
  std::vector<ConsumeWindow::AccountPtr> shards_;
  std::vector<size_t> woken_;
  Counter counter_ = 0;
};

TEST_F(ConsumeWindowTest, HoldsNoMoreForAThousandShards) {
  OpenShards(1000);
  uint64_t bytes = 0;
  for (size_t shard = 0; shard < shards_.size(); ++shard) {
    bytes += Fill(shard);
    window_.GiveTurns(/*always=*/false);
  }
  EXPECT_EQ(bytes, kBytes);
}

TEST_F(ConsumeWindowTest, HungShardsLeaveRoomForAnother) {
  OpenShards(8);
  for (size_t shard = 0; shard < shards_.size(); ++shard) {
    Fill(shard);
    ProcessAll(shard);
  }
  window_.GiveTurns(/*always=*/false);
  for (size_t hung = 1; hung < shards_.size(); ++hung) Fill(hung);
  for (int round = 0; round < 3; ++round) {
    clock_.Advance(absl::Seconds(1));
    window_.GiveTurns(/*always=*/true);
    const uint64_t bytes = Fill(0);
    EXPECT_GT(bytes, 0);
    EXPECT_EQ(ProcessAll(0), bytes);
  }
}

TEST_F(ConsumeWindowTest, FreedRoomGoesToTheShardThatHasWaitedLongest) {
  OpenShards(3);
  window_.TakeTurn(shards_[0]);
  window_.Hold(*shards_[0], PositionAfter(++counter_, 0), 2 * kBytes, 0);
  EXPECT_EQ(Fill(2), 0);
  EXPECT_EQ(Fill(1), 0);
  ProcessAll(0);
  EXPECT_EQ(Fill(0), 0);
  window_.GiveTurns(/*always=*/false);
  EXPECT_THAT(woken_, ::testing::ElementsAre(2, 1, 0));
}

TEST_F(ConsumeWindowTest, FreesOnlyWholeBatchesUntilTheShardIsClosed) {
  OpenShards(2);
  window_.Hold(*shards_[0], PositionAfter(5, 0), kBytes, 7);
  EXPECT_EQ(window_.Free(*shards_[0], PositionAfter(5, 0, 3)), 0);
  EXPECT_EQ(Fill(1), 0);
  window_.Close(*shards_[0]);
  window_.GiveTurns(/*always=*/false);
  EXPECT_GT(Fill(1), 0);
  EXPECT_EQ(Fill(0), 0);
}

TEST(LinkPaceTest, SendsMoreOnAFastLinkAndLessOnASlowOne) {
  LinkPace pace;
  absl::Duration now;
  const auto round_trip = [&](absl::Duration delay) {
    uint64_t bytes = 0;
    for (; pace.MaySend(); bytes += 1000) pace.OnSent(1000, now);
    now += delay;
    pace.OnReceived(pace.next_number() - 1, now);
    return bytes;
  };
  const uint64_t first = round_trip(absl::Milliseconds(1));
  const uint64_t second = round_trip(absl::Seconds(2));
  EXPECT_GT(second, first);
  EXPECT_LT(round_trip(absl::Seconds(2)), second);
}

}  // namespace
}  // namespace trireme
