#include "server/streams/reading/event_room.h"

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "server/base/limits/limits.h"

namespace trireme {
namespace {

constexpr uint64_t kRoomBytes = 16u << 20;
constexpr size_t kMegabyte = 1u << 20;

// A run that uses the first `used` bytes of a buffer of its own.
RecordRun RunInBuffer(size_t buffer_bytes, size_t used) {
  const auto buffer = std::make_shared<const std::string>(buffer_bytes, 'x');
  return {{{buffer, absl::string_view(*buffer).substr(0, used)}}, 1, used};
}

class EventRoomTest : public ::testing::Test {
 protected:
  // A waiter is noted under `name` when it gets its reservation.
  EventRoom::Share Hold(RecordRun run, const std::string& name = "",
                        bool is_proven = false) {
    return room_.Hold(&run, {.is_proven = is_proven,
                             .granted = [this, name](EventRoom::Share share) {
                               granted_.push_back(name);
                               reservations_.push_back(std::move(share));
                             }});
  }
  void FillWithLargeEvents() {
    while (room_.held_bytes() <= kRoomBytes / 4 * 3)
      stalled_.push_back(Hold(RunInBuffer(kMegabyte, kMegabyte)));
  }

  EventRoom room_{kRoomBytes};
  std::vector<std::string> granted_;
  std::vector<EventRoom::Share> reservations_;
  std::vector<EventRoom::Share> stalled_;
};

TEST_F(EventRoomTest, EventsAreSmallerTheLessIsFreeAndNeverNone) {
  EXPECT_EQ(room_.EventBytes(), kEventBytesMax);
  for (size_t last = kEventBytesMax; room_.held_bytes() < kRoomBytes;) {
    const size_t bytes = room_.EventBytes();
    ASSERT_LE(bytes, last);
    ASSERT_GT(bytes, 0u);
    ASSERT_TRUE(stalled_.emplace_back(Hold(RunInBuffer(bytes, bytes))));
    last = bytes;
  }
  EXPECT_GT(stalled_.size(), 2000u);
  stalled_.clear();
  EXPECT_EQ(room_.held_bytes(), 0u);
  EXPECT_EQ(room_.EventBytes(), kEventBytesMax);
}

TEST_F(EventRoomTest,
       ASubscriberThatKeepsReadingHasLargeEventsBesideStalledOnes) {
  const auto stall = [this](uint64_t prompt_bytes) {
    const size_t bytes = room_.EventBytes(prompt_bytes);
    return static_cast<bool>(
        stalled_.emplace_back(Hold(RunInBuffer(bytes, bytes))));
  };
  for (int i = 0; i < 200; ++i) ASSERT_TRUE(stall(64 << 10));
  EXPECT_EQ(room_.EventBytes(), 4U << 10);
  EXPECT_GE(room_.EventBytes(8 * kMegabyte), kEventBytesMax / 2);
  // If such subscribers stall too, there is still room for the others.
  for (int i = 0; i < 200; ++i) ASSERT_TRUE(stall(8 * kMegabyte));
}

TEST_F(EventRoomTest, ABufferIsChargedWholeAndOnce) {
  const RecordRun run = RunInBuffer(kMegabyte, 100);
  for (int i = 0; i < 100; ++i) ASSERT_TRUE(stalled_.emplace_back(Hold(run)));
  EXPECT_EQ(room_.held_bytes(), kMegabyte);
  stalled_.resize(1);
  EXPECT_EQ(room_.held_bytes(), kMegabyte);
}

TEST_F(EventRoomTest, ACopyIsChargedToEachSubscriber) {
  RecordRun run = RunInBuffer(1000, 1000);
  for (int i = 0; i < 3; ++i)
    stalled_.push_back(room_.Hold(&run, {.copied_bytes = 1500}));
  EXPECT_EQ(room_.held_bytes(), 4500u);
}

TEST_F(EventRoomTest, InATightRoomASmallEventGivesUpItsLargeBuffer) {
  FillWithLargeEvents();
  const uint64_t before = room_.held_bytes();
  RecordRun run = RunInBuffer(kMegabyte, 1000);
  const EventRoom::Share share = room_.Hold(&run, {});
  EXPECT_TRUE(share);
  EXPECT_EQ(room_.held_bytes(), before + 1000);
  EXPECT_EQ(run.spans[0].bytes, std::string(1000, 'x'));
  EXPECT_EQ(run.spans[0].owner->size(), 1000u);
}

TEST_F(EventRoomTest, LargeEventsWaitAndProvenSubscribersTakeTurnsWithNewOnes) {
  FillWithLargeEvents();
  const uint64_t full = room_.held_bytes();
  for (const char* name : {"new 1", "new 2", "new 3"})
    EXPECT_FALSE(Hold(RunInBuffer(kMegabyte, kMegabyte), name));
  EXPECT_FALSE(
      Hold(RunInBuffer(kMegabyte, kMegabyte), "proven", /*is_proven=*/true));
  EXPECT_TRUE(room_.has_waiters());
  EXPECT_EQ(room_.held_bytes(), full);
  stalled_.resize(stalled_.size() - 2);
  EXPECT_THAT(granted_, ::testing::ElementsAre("proven", "new 1"));
  EXPECT_EQ(room_.held_bytes(), full);
  stalled_.clear();
  EXPECT_THAT(granted_,
              ::testing::ElementsAre("proven", "new 1", "new 3", "new 2"));
  EXPECT_FALSE(room_.has_waiters());
}

}  // namespace
}  // namespace trireme
