#include "server/streams/consuming/position_text.h"

#include <string>
#include <vector>

#include "gtest/gtest.h"
#include "tests/unit/server/broker/broker_fixture.h"

namespace trireme {
namespace {

class PositionTextTest : public ::testing::Test {
 protected:
  PositionTextTest() {
    stream_.name = "s";
    stream_.shards.resize(2);
    stream_.shards[0].end = 100;
    stream_.shards[1].index = ShardIndex(1);
  }

  std::string Text(const LeasePosition& position) const {
    return PositionText(position, stream_.shards[0]);
  }
  absl::StatusOr<LeasePosition> Parse(const std::string& text,
                                      size_t shard = 0) const {
    return ParsePositionText(text, stream_, stream_.shards[shard], Account());
  }

  Stream stream_;
};

TEST_F(PositionTextTest, TextsSortAsTheirPositionsAndAreReadBack) {
  const std::vector<LeasePosition> ascending = {
      {},
      {LeasePositionKind::kAtTimestamp, 1'700'000'000'000},
      PositionAfter(9, 5000, 0),
      PositionAfter(9, 5000, 9),
      PositionAfter(9, 5000, 10),
      PositionAfter(9, 5000),
      CheckpointBefore(10),
      PositionAfter(10, 4000, 0),
      PositionAfter(uint64_t{1} << 50U, 6000),
      kShardEndPosition};
  for (size_t i = 0; i < ascending.size(); ++i) {
    EXPECT_EQ(Parse(Text(ascending[i])).value(), ascending[i]) << i;
    if (i == 0) continue;
    EXPECT_LT(Text(ascending[i - 1]), Text(ascending[i]));
    EXPECT_TRUE(IsBefore(ascending[i - 1], ascending[i])) << i;
  }
}

TEST_F(PositionTextTest, ReadsWhatRelease04HasSaved) {
  EXPECT_EQ(Parse("end").value(), kShardEndPosition);
  EXPECT_EQ(Parse("time:5").value().timestamp_ms, 5);
  // Its shard's ending number was not known yet, so the end is found again.
  EXPECT_EQ(Parse("end:").value(), LeasePosition{});
  EXPECT_EQ(Parse("end:" + Text(PositionAfter(9, 0))).value(),
            PositionAfter(9, 0));
}

TEST_F(PositionTextTest, RejectsThePositionsOfAnotherShard) {
  for (const std::string& text :
       {Text(PositionAfter(9, 0)), Text(kShardEndPosition), std::string("end")})
    EXPECT_EQ(ReasonOf(Parse(text, 1).status()), ErrorReason::kInvalidArgument);
}

TEST_F(PositionTextTest, RejectsMalformedTexts) {
  const std::string number =
      SequenceNumberAt(PositionAfter(9, 0), stream_.shards[0]);
  for (const std::string& text :
       std::vector<std::string>{number, number + "/", number + "/-1", "7/0",
                                "#time:", "end:1", "ending"}) {
    EXPECT_EQ(ReasonOf(Parse(text).status()), ErrorReason::kInvalidArgument)
        << text;
  }
}

}  // namespace
}  // namespace trireme
