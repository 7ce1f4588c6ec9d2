#include "server/streams/admin/size_limits.h"

#include <atomic>
#include <string>
#include <thread>
#include <vector>

#include "gmock/gmock.h"
#include "tests/unit/server/broker/broker_fixture.h"
#include "tests/unit/storage/sample_bytes.h"

namespace trireme {
namespace {

using ::testing::HasSubstr;

// A hundred records are slightly more than the limit.
class SizeLimitsTest : public ::testing::Test {
 protected:
  static constexpr uint64_t kLimitBytes = 1 << 20;

  void Start(bool rejects) {
    node_.CreateActive("s", 1);
    ASSERT_OK(node_.UpdateRetention({.stream = {"s"},
                                     .size_limit_bytes = kLimitBytes,
                                     .rejects_when_full = rejects}));
    node_.broker.size_limits().Start();
  }
  absl::Status Put() {
    const absl::Status status =
        node_.Put("s", "k", absl::StrCat(count_, " ", padding_)).status();
    if (status.ok()) ++count_;
    node_.clock.Advance(absl::Milliseconds(1));
    return status;
  }
  void PutMany(int count) {
    for (int i = 0; i < count; ++i) ASSERT_OK(Put());
  }
  // A round blocks its thread while it waits for other jobs of the pool.
  void Advance(absl::Duration time) {
    node_.clock.Advance(time);
    while (node_.timers.RunDue()) {
    }
    std::atomic<int> busy = 2;
    const auto run = [&] {
      node_.Settle();
      for (--busy; busy > 0; std::this_thread::yield()) node_.Settle();
    };
    const std::jthread second(run);
    run();
  }
  void Trim(absl::Time before) {
    ASSERT_OK(node_.Run(
        node_.broker.retention().Trim({{"s"}, before}, node_.Context())));
  }
  // Fails unless the stream has the newest records, without a gap.
  int CountStored() {
    const std::vector<std::string> data = DataOf(
        node_.Get(*node_.Iterator("s", "0", kTrimHorizon)).value().records);
    int number = count_ - static_cast<int>(data.size());
    for (const std::string& one : data) EXPECT_EQ(std::stoi(one), number++);
    return static_cast<int>(data.size());
  }

  TestNode node_;
  std::string padding_ = NoiseBytes(10'500);
  int count_ = 0;
};

TEST_F(SizeLimitsTest, AFullStreamRejectsPutsUntilItHasRoomAgain) {
  Start(/*rejects=*/true);
  PutMany(100);
  const absl::Status rejected = Put();
  EXPECT_EQ(ReasonOf(rejected), ErrorReason::kLimitExceeded);
  EXPECT_THAT(rejected.message(), HasSubstr("its size limit is 1048576"));
  Advance(absl::Seconds(10));
  EXPECT_EQ(CountStored(), 100);

  Advance(absl::Hours(25));
  PutMany(100);
  ASSERT_FALSE(Put().ok());
  ASSERT_OK(node_.UpdateRetention({.stream = {"s"}, .size_limit_bytes = 0}));
  PutMany(10);
  EXPECT_EQ(CountStored(), 110);
}

TEST_F(SizeLimitsTest, ATrimMakesRoomBeforeTheNextRound) {
  Start(/*rejects=*/true);
  PutMany(60);
  const absl::Time cut = node_.clock.WallNow();
  PutMany(40);
  ASSERT_FALSE(Put().ok());
  Trim(cut);
  PutMany(60);
  EXPECT_EQ(ReasonOf(Put()), ErrorReason::kLimitExceeded);
}

TEST_F(SizeLimitsTest, ExpiryMakesRoomEvenIfNoRoundHasRun) {
  Start(/*rejects=*/true);
  PutMany(100);
  ASSERT_FALSE(Put().ok());
  node_.clock.Advance(absl::Hours(25));
  PutMany(100);
}

// The trims fall on each record of a step, which has several in the old part
// of a file.
TEST_F(SizeLimitsTest, TrimmedRecordsOfAFileNeverCauseARejection) {
  Start(/*rejects=*/true);
  const absl::Time start = node_.clock.WallNow();
  PutMany(100);
  for (int trimmed = 1; trimmed <= 6; ++trimmed) {
    ASSERT_OK(node_.replica.state().Flush());
    Trim(start + absl::Milliseconds(trimmed));
    Advance(absl::Seconds(1));
    for (int i = 0; i < 10 && Put().ok();) ++i;
    EXPECT_THAT(CountStored(),
                ::testing::AllOf(::testing::Ge(100), ::testing::Le(103)));
  }
}

TEST_F(SizeLimitsTest, TrimmedRecordsOfAFileNeverCauseADrop) {
  node_.CreateActive("s", 1);
  const absl::Time start = node_.clock.WallNow();
  PutMany(120);
  ASSERT_OK(node_.replica.state().Flush());
  node_.broker.size_limits().Start();
  for (int left = 110; left >= 105; --left) {
    Trim(start + absl::Milliseconds(120 - left));
    // It has room for those records, and not for one more.
    const uint64_t limit = static_cast<uint64_t>(left) * (padding_.size() + 40);
    ASSERT_OK(
        node_.UpdateRetention({.stream = {"s"}, .size_limit_bytes = limit}));
    Advance(absl::Seconds(10));
    EXPECT_EQ(CountStored(), left);
    const StreamId id = node_.replica.state().catalog().Find("s")->id;
    EXPECT_LE(node_.broker.size_limits().SizeOf(id).value(), limit);
  }
}

TEST_F(SizeLimitsTest, ALimitAppliesToWhatIsStoredAlready) {
  node_.CreateActive("s", 1);
  PutMany(101);
  ASSERT_OK(node_.UpdateRetention({.stream = {"s"},
                                   .size_limit_bytes = kLimitBytes,
                                   .rejects_when_full = true}));
  EXPECT_EQ(ReasonOf(Put()), ErrorReason::kLimitExceeded);
}

TEST_F(SizeLimitsTest, TheOldestRecordsAreDroppedDownToNineTenths) {
  Start(/*rejects=*/false);
  PutMany(99);
  Advance(absl::Seconds(10));
  EXPECT_EQ(CountStored(), 99);
  for (const bool flushes : {false, true, true}) {
    PutMany(150);
    if (flushes) {
      ASSERT_OK(node_.replica.state().Flush());
    }
    Advance(absl::Seconds(1));
    EXPECT_THAT(CountStored(),
                ::testing::AllOf(::testing::Ge(86), ::testing::Le(95)));
  }
}

TEST_F(SizeLimitsTest, ATrimThatIsUnderWayGivesWayToARaisedLimit) {
  Start(/*rejects=*/false);
  PutMany(150);
  ASSERT_OK(node_.UpdateRetention(
      {.stream = {"s"}, .size_limit_bytes = 2 * kLimitBytes}));
  ASSERT_OK(node_.Run(node_.broker.retention().Trim(
      {{"s"}, node_.clock.WallNow(), kLimitBytes}, node_.Context())));
  EXPECT_EQ(CountStored(), 150);
}

TEST_F(SizeLimitsTest, RecordsFromTheFutureDoNotPushOutTheOthers) {
  Start(/*rejects=*/false);
  PutMany(10);
  node_.clock.JumpWall(absl::Hours(2));
  PutMany(150);
  node_.clock.JumpWall(-absl::Hours(2));
  Advance(absl::Seconds(10));
  EXPECT_EQ(CountStored(), 160);
}

TEST_F(SizeLimitsTest, OnlyTheMetaLeaderDropsRecords) {
  Start(/*rejects=*/false);
  PutMany(150);
  node_.replicas.leader = NodeId(2);
  Advance(absl::Seconds(10));
  EXPECT_EQ(CountStored(), 150);
}

TEST_F(SizeLimitsTest, AStreamThatOutrunsTheFreeingOfALowDiskIsThrottled) {
  Start(/*rejects=*/false);
  padding_ = NoiseBytes(1'000'000);
  PutMany(70);
  Advance(absl::Seconds(1));
  ASSERT_OK(Put());
  node_.replicas.known[1].report.disk_free_bytes = 500 << 20;
  Advance(absl::Seconds(1));
  EXPECT_EQ(ReasonOf(Put()), ErrorReason::kProvisionedThroughputExceeded);
}

}  // namespace
}  // namespace trireme
