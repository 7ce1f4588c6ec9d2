#include "server/cluster/inspection/reader_lag.h"

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "server/cluster/inspection/inspection.h"
#include "server/cluster/inspection/stream_metrics.h"
#include "tests/unit/server/broker/broker_fixture.h"

namespace trireme {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

constexpr char kFirstShard[] = "shardId-000000000000";

class ReaderLagTest : public testing::Test {
 protected:
  std::string Put(const std::string& stream) {
    return node_.Put(stream, "k", "data")->sequence_number.ToString();
  }
  std::vector<ReaderLag> Measure(const std::vector<KclLease>& leases) const {
    return node_.broker.inspection().MeasureLags({{"billing", leases}});
  }
  // "STREAM LAG", with a question mark if the stream is uncertain.
  std::vector<std::string> Lags(const std::vector<KclLease>& leases) const {
    std::vector<std::string> lags;
    for (const ReaderLag& lag : Measure(leases)) {
      lags.push_back(
          absl::StrCat(node_.broker.catalog().Find(lag.reader.stream)->name,
                       lag.stream_is_uncertain ? "? " : " ",
                       lag.millis_behind.value_or(-1)));
    }
    return lags;
  }

  TestNode node_;
  StreamPtr orders_ = node_.CreateActive("orders", 1);
};

TEST_F(ReaderLagTest, TheLagIsTheAgeOfTheFirstRecordAfterTheCheckpoint) {
  const std::string first = Put("orders");
  node_.Advance(absl::Seconds(1));
  const std::string second = Put("orders");
  node_.Advance(absl::Seconds(2));
  EXPECT_THAT(Lags({{kFirstShard, "w", "TRIM_HORIZON"}}),
              ElementsAre("orders 3000"));
  EXPECT_THAT(Lags({{kFirstShard, "w", first}}), ElementsAre("orders 2000"));
  EXPECT_THAT(Lags({{kFirstShard, "w", second}}), ElementsAre("orders 0"));
  EXPECT_THAT(Lags({{kFirstShard, "w", "LATEST"}}), ElementsAre("orders -1"));
  EXPECT_EQ(Measure({{kFirstShard, "w", "LATEST"}})[0].unmeasured_shards, 0U);
  EXPECT_THAT(Lags({{"Leader", "w", ""}}), IsEmpty());
}

TEST_F(ReaderLagTest, RecordsAreCountedFromTheCheckpointInEitherDirection) {
  const std::vector<std::string> numbers{Put("orders"), Put("orders"),
                                         Put("orders")};
  for (const size_t done : {1U, 0U, 2U, 0U}) {
    const ReaderLag lag = Measure({{kFirstShard, "w", numbers[done]}}).at(0);
    EXPECT_EQ(lag.records_behind, 2 - done);
    EXPECT_FALSE(lag.is_lower_bound);
  }
}

TEST_F(ReaderLagTest, ALeaseAtLatestLagsByTheRecordsSinceItWasFirstSeen) {
  const std::vector<KclLease> leases{{kFirstShard, "w", "LATEST"}};
  Put("orders");
  EXPECT_THAT(Lags(leases), ElementsAre("orders -1"));
  Put("orders");
  node_.Advance(absl::Seconds(2));
  const ReaderLag lag = Measure(leases).at(0);
  EXPECT_EQ(lag.millis_behind, 2000);
  EXPECT_EQ(lag.records_behind, 1U);
  EXPECT_TRUE(lag.is_lower_bound);
}

TEST_F(ReaderLagTest, AStaleReplicaDoesNotKnowThatThereIsNoLag) {
  const std::vector<KclLease> leases{{kFirstShard, "w", Put("orders")}};
  node_.replicas.staleness = absl::Seconds(4);
  const ReaderLag lag = Measure(leases).at(0);
  EXPECT_EQ(lag.millis_behind, std::nullopt);
  EXPECT_EQ(lag.records_behind, std::nullopt);
  EXPECT_FALSE(lag.FindProblem().has_value());
  EXPECT_STREQ(Measure(leases).at(0).FindProblem().value().kind, "lag_unknown");
}

TEST_F(ReaderLagTest, AnApplicationThatHasStoppedBecomesAProblem) {
  const std::vector<KclLease> leases{{kFirstShard, "w", Put("orders")}};
  Put("orders");
  node_.Advance(absl::Minutes(10));
  EXPECT_FALSE(Measure(leases).at(0).FindProblem().has_value());
  node_.Advance(absl::Seconds(1));
  EXPECT_STREQ(Measure(leases).at(0).FindProblem().value().kind,
               "reader_behind");
}

TEST_F(ReaderLagTest, TheNewestLagIsKeptBeyondTheHistorysLimitButNotForLong) {
  WriteMeter::RatesByCell written;
  for (uint32_t i = 0; i < History::kSeriesMax; ++i)
    written[2][StreamId(100 + i)] = {1, 1};
  const ClusterStatus cluster = node_.broker.DescribeCluster();
  node_.history.Measure(cluster, {}, node_.clock.MonotonicNow(), written);
  Put("orders");
  node_.Advance(History::kPeriod);
  node_.history.Measure(cluster, Measure({{kFirstShard, "w", "TRIM_HORIZON"}}),
                        node_.clock.MonotonicNow(), written);
  const History::Series reader{orders_->id, History::Kind::kKclBehind,
                               "billing"};
  EXPECT_THAT(node_.history.ValuesOf(reader), ElementsAre(10'000));
  EXPECT_EQ(node_.history.newest()->lags.at(0).millis_behind, 10'000);
  node_.history.ForgetOldLags(node_.clock.MonotonicNow() + absl::Minutes(1));
  EXPECT_EQ(node_.history.newest()->lags.at(0).millis_behind, std::nullopt);
}

TEST_F(ReaderLagTest, StreamsOfTheSameSecondAreToldApartByTheirRecords) {
  node_.CreateActive("clicks", 1);
  EXPECT_THAT(Lags({{kFirstShard, "w", "TRIM_HORIZON"}}),
              ElementsAre("orders? 0", "clicks? 0"));
  Put("orders");
  Put("orders");
  EXPECT_THAT(Lags({{kFirstShard, "w", Put("orders")}}),
              ElementsAre("orders 0"));
}

TEST_F(ReaderLagTest, HashKeysAndMultiStreamKeysSelectTheStream) {
  node_.CreateActive("clicks", 2);
  const std::string last = HashKeyToString(~HashKey(0));
  EXPECT_THAT(Lags({{kFirstShard, "w", "TRIM_HORIZON", 0, "0", last}}),
              ElementsAre("orders 0"));
  EXPECT_THAT(Lags({{absl::StrCat("000000000000:clicks:1:", kFirstShard), "w",
                     "TRIM_HORIZON"}}),
              ElementsAre("clicks 0"));
}

TEST_F(ReaderLagTest, TheLagIncludesChildrenWithoutALease) {
  const std::string checkpoint = Put("orders");
  ASSERT_OK(node_.Split("orders", "0", HashKeyToString(HashKey(1) << 127)));
  for (int step = 0; step < 5; ++step) {
    node_.lifecycle.RunOnce();
    node_.Settle();
  }
  Put("orders");
  node_.Advance(absl::Seconds(4));
  EXPECT_THAT(Lags({{kFirstShard, "", checkpoint}}),
              ElementsAre("orders 4000"));
}

TEST_F(ReaderLagTest, TheHistoryOfAStreamAndOfAShardIncludesEveryReader) {
  const std::string checkpoint = Put("orders");
  for (const std::string& at : {std::string("TRIM_HORIZON"), checkpoint}) {
    node_.Advance(History::kPeriod);
    node_.history.Measure(node_.broker.DescribeCluster(),
                          Measure({{kFirstShard, "w", at}}),
                          node_.clock.MonotonicNow());
  }
  EXPECT_THAT(node_.history.HighestLag(orders_->id), ElementsAre(10'000, 0));
  const v1::GetReaderLagResponse lag = DescribeReaderLag(
      node_.history, {orders_->id, History::Kind::kKclBehind, "billing"},
      {orders_->shards.data()}, /*include_leases=*/true);
  EXPECT_THAT(lag.shards().at(kFirstShard).values(), ElementsAre(10'000, 0));
  ASSERT_EQ(lag.leases_size(), 1);
  EXPECT_EQ(lag.leases(0).checkpoint(), checkpoint);
  EXPECT_EQ(lag.leases(0).owner(), "w");
}

}  // namespace
}  // namespace trireme
