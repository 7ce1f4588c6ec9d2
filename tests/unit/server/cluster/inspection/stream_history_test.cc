#include "server/cluster/inspection/stream_history.h"

#include <gmock/gmock.h>

#include "nlohmann/json.hpp"
#include "tests/unit/server/broker/broker_fixture.h"

namespace trireme {
namespace {

using nlohmann::json;

class StreamHistoryTest : public testing::Test {
 protected:
  StreamHistoryTest() {
    stream_ = node_.CreateActive("s", 1);
    node_.clock.Advance(absl::Hours(1));
  }

  void Measure() {
    node_.Advance(History::kPeriod);
    history_.Measure(node_.broker.DescribeCluster(), {},
                     node_.clock.MonotonicNow());
  }
  json Describe() const { return json::parse(history_.Describe(*stream_)); }
  json DescribeAll() const {
    return json::parse(history_.DescribeAll(node_.broker.catalog()))["streams"];
  }

  TestNode node_;
  StreamHistory history_{&node_.written};
  StreamPtr stream_;
};

TEST_F(StreamHistoryTest, TellsWhatWasWritten) {
  ASSERT_OK(node_.Put("s", "k", "before this node was asked"));
  Measure();
  EXPECT_EQ(Describe()["records_per_second"], json::array());
  EXPECT_EQ(DescribeAll(), json::object());
  for (int i = 0; i < 20; ++i) ASSERT_OK(node_.Put("s", "k", "data"));
  Measure();
  Measure();
  EXPECT_EQ(Describe()["period_seconds"], 10);
  EXPECT_EQ(Describe()["records_per_second"], (json{2.0, 0.0}));
  EXPECT_GT(Describe()["bytes_per_second"][0], 2 * 5);
  EXPECT_EQ(DescribeAll()["s"]["records_per_second"], 0.0);
}

TEST_F(StreamHistoryTest, EntriesFromBeforeTheStartAreNoWrites) {
  Measure();
  node_.written.CountFrom(absl::ToUnixMillis(node_.clock.WallNow()) + 1);
  for (int i = 0; i < 50; ++i) ASSERT_OK(node_.Put("s", "k", "replayed"));
  node_.Advance(absl::Milliseconds(1));
  for (int i = 0; i < 20; ++i) ASSERT_OK(node_.Put("s", "k", "new"));
  Measure();
  EXPECT_EQ(Describe()["records_per_second"], json{2.0});
}

TEST_F(StreamHistoryTest, WhatIsWrittenInOtherCellsIsAdded) {
  Measure();
  for (int i = 0; i < 20; ++i) ASSERT_OK(node_.Put("s", "k", "data"));
  node_.Advance(History::kPeriod);
  history_.Measure(node_.broker.DescribeCluster(), {},
                   node_.clock.MonotonicNow(),
                   {{3, {{stream_->id, {.bytes = 500, .records = 5}}}}});
  EXPECT_EQ(Describe()["records_per_second"], json{7.0});
  const json all = json::parse(history_.DescribeAll(node_.broker.catalog()));
  EXPECT_EQ(all["cells"]["1"]["records_per_second"], 2.0);
  EXPECT_EQ(all["cells"]["3"]["bytes_per_second"], 500.0);
  EXPECT_EQ(node_.written.rates()[stream_->id].records, 2);
}

TEST_F(StreamHistoryTest, ReadersComeByAnyNode) {
  KnownNode here;
  here.report.node = NodeId(1);
  here.report.groups = {{.group = kMetaGroup, .leader = NodeId(1)}};
  KnownNode other = here;
  KnownNode gone = here;
  here.report.readers = {{stream_->id, "", 5'000}, {stream_->id, "c", 5'000}};
  other.report.node = NodeId(2);
  other.report.readers = {{stream_->id, "c", 7'000}, {stream_->id, "d", 0}};
  gone.report.node = NodeId(3);
  gone.report.readers = {{stream_->id, "e", 9'000}};
  gone.age = absl::Minutes(1);
  node_.replicas.known = {here, other, gone};
  Measure();
  EXPECT_EQ(Describe()["consumers"],
            (json{{"c", json{7'000.0}}, {"d", json{0.0}}}));
  EXPECT_EQ(Describe()["millis_behind"], json{5'000.0});
  EXPECT_EQ(DescribeAll()["s"]["millis_behind"], 7'000.0);
}

TEST_F(StreamHistoryTest, AReaderWithAnUnknownLagHidesTheStreamsZero) {
  KnownNode here;
  here.report.node = NodeId(1);
  here.report.readers = {{stream_->id, "", 0}};
  node_.replicas.known = {here};
  Measure();
  EXPECT_EQ(DescribeAll()["s"]["millis_behind"], 0.0);
  const ReaderLag unknown{
      .reader = {stream_->id, History::Kind::kGroupBehind, "g"},
      .unmeasured_shards = 1};
  ReaderLag known{.reader = {stream_->id, History::Kind::kQueueBehind, "q"},
                  .millis_behind = 0};
  history_.Measure(node_.broker.DescribeCluster(), {unknown, known},
                   node_.clock.MonotonicNow() + History::kPeriod);
  EXPECT_EQ(DescribeAll(), json::object());
  known.millis_behind = 7;
  history_.Measure(node_.broker.DescribeCluster(), {unknown, known},
                   node_.clock.MonotonicNow() + 2 * History::kPeriod);
  EXPECT_EQ(DescribeAll()["s"]["millis_behind"], 7.0);
  EXPECT_THAT(history_.HighestLag(stream_->id),
              testing::ElementsAre(0, testing::IsNan(), 7));
}

TEST_F(StreamHistoryTest, ANodeTellsOfThoseThatReadFromItOfLate) {
  ASSERT_OK(node_.Put("s", "k", "data"));
  ASSERT_OK(node_.Put("s", "k", "data"));
  const auto from = node_.Iterator("s", "0", kTrimHorizon);
  ASSERT_OK(from);
  node_.Advance(absl::Seconds(3));
  EXPECT_TRUE(node_.broker.DescribeReaders().empty());
  ASSERT_OK(node_.Get(*from, /*limit=*/1));
  const std::vector<ReaderReport> readers = node_.broker.DescribeReaders();
  ASSERT_EQ(readers.size(), 1u);
  EXPECT_EQ(readers[0].stream, stream_->id);
  EXPECT_EQ(readers[0].consumer, "");
  node_.Advance(absl::Minutes(3));
  EXPECT_TRUE(node_.broker.DescribeReaders().empty());
}

}  // namespace
}  // namespace trireme
