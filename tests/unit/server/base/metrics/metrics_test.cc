#include <gmock/gmock.h>

#include <string>

#include "gtest/gtest.h"
#include "server/base/metrics/call_metrics.h"
#include "server/base/metrics/client_metrics.h"
#include "server/base/metrics/metric_text.h"
#include "server/base/metrics/traffic_metrics.h"

namespace trireme {
namespace {

using testing::HasSubstr;

TEST(HistogramTest, EachTimeIsInTheBucketThatReachesIt) {
  Histogram histogram;
  histogram.Add(absl::ZeroDuration());
  histogram.Add(absl::Microseconds(49));
  histogram.Add(absl::Microseconds(50));
  histogram.Add(absl::Microseconds(199));
  histogram.Add(absl::Hours(1));
  histogram.Add(-absl::Seconds(1));
  const Histogram::Counts counts = histogram.Read();
  EXPECT_EQ(counts.buckets[0], 3u);
  EXPECT_EQ(counts.buckets[1], 1u);
  EXPECT_EQ(counts.buckets[2], 1u);
  EXPECT_EQ(counts.buckets[Histogram::kBuckets - 1], 1u);
  EXPECT_EQ(counts.total(), 6u);
  EXPECT_EQ(counts.sum, absl::Hours(1) + absl::Microseconds(298));
}

TEST(MetricTextTest, WritesWhatPrometheusReads) {
  MetricText text;
  text.Begin("m_total", MetricText::Kind::kCounter, "One\nline.");
  text.Add({{"a", "say \"x\"\\\n"}, {"b", ""}}, 0.1);
  text.Single("g", MetricText::Kind::kGauge, "G.", 12'345'678'901.0);
  EXPECT_EQ(text.Take(),
            "# HELP m_total One\\nline.\n# TYPE m_total counter\n"
            "m_total{a=\"say \\\"x\\\"\\\\\\n\",b=\"\"} 0.1\n"
            "# HELP g G.\n# TYPE g gauge\ng 12345678901\n");
}

TEST(MetricTextTest, BucketsOfAHistogramAddUp) {
  Histogram histogram;
  histogram.Add(absl::Microseconds(10));
  histogram.Add(absl::Microseconds(150));
  MetricText text;
  text.Begin("h", MetricText::Kind::kHistogram, "H.");
  text.Add({{"o", "x"}}, histogram.Read());
  const std::string written = text.Take();
  EXPECT_THAT(written, HasSubstr("h_bucket{o=\"x\",le=\"5e-05\"} 1\n"));
  EXPECT_THAT(written, HasSubstr("h_bucket{o=\"x\",le=\"0.0002\"} 2\n"));
  EXPECT_THAT(written, HasSubstr("h_bucket{o=\"x\",le=\"+Inf\"} 2\n"));
  EXPECT_THAT(written, HasSubstr("h_sum{o=\"x\"} 0.00016\n"));
  EXPECT_THAT(written, HasSubstr("h_count{o=\"x\"} 2\n"));
}

TEST(CallMetricsTest, ErrorsAreToldApartUpToABound) {
  CallMetrics calls;
  OperationMetrics* const put = calls.Of("PutRecord");
  EXPECT_EQ(calls.Of("PutRecord"), put);
  put->Add("", absl::Milliseconds(1));
  for (size_t i = 0; i < OperationMetrics::kErrorsMax + 5; ++i) {
    put->Add(std::string(i + 1, 'e'), absl::Milliseconds(1));
  }
  EXPECT_EQ(put->times().total(), OperationMetrics::kErrorsMax + 6);
  EXPECT_EQ(put->errors().size(), OperationMetrics::kErrorsMax + 1);
  EXPECT_EQ(put->errors().at("Other"), 5u);
}

TEST(RecentMostTest, IsForgottenAfterAWhile) {
  const absl::Time begin = absl::FromUnixSeconds(1'000'000);
  RecentMost most;
  EXPECT_EQ(most.At(begin), absl::ZeroDuration());
  most.Add(absl::Seconds(9), begin);
  most.Add(absl::Seconds(2), begin + absl::Seconds(30));
  EXPECT_EQ(most.At(begin + absl::Seconds(59)), absl::Seconds(9));
  most.Add(absl::Seconds(1), begin + absl::Seconds(61));
  EXPECT_EQ(most.At(begin + absl::Seconds(61)), absl::Seconds(9));
  most.Add(absl::Seconds(1), begin + absl::Seconds(125));
  EXPECT_EQ(most.At(begin + absl::Seconds(125)), absl::Seconds(1));
  EXPECT_EQ(most.At(begin + absl::Minutes(10)), absl::ZeroDuration());
}

TEST(ClientMetricsTest, OneUsersLongLabelsLeaveRoomForOthersAndExpire) {
  ClientMetrics clients;
  const auto page = [&clients] {
    MetricText text;
    clients.WriteTo(&text);
    return text.Take();
  };
  const absl::Time now = absl::UnixEpoch();
  for (int i = 0; i < 1000; ++i) {
    clients.Add("ann", {std::string(30'000, 'x'), std::to_string(i)}, now);
  }
  clients.Add("bob", {"app", "early"}, now);
  EXPECT_THAT(page(), HasSubstr("early"));
  EXPECT_LT(page().size(), 3 * ClientMetrics::kLabelBytesMax);
  clients.Add("ann", {"app", "late"}, now + 2 * ClientMetrics::kIdleMax);
  EXPECT_THAT(page(), HasSubstr("late"));
  EXPECT_LT(page().size(), 1000u);
}

TEST(ClientMetricsTest, KeepsSumsOfABoundedNumberOfSeries) {
  ClientMetrics clients;
  for (const double sum : {2.0, 3.0}) {
    clients.Add("ann",
                {"app", "Time", "Milliseconds", {{"Shard-Id", "s"}}, sum, 1},
                absl::UnixEpoch());
  }
  for (size_t i = 0; i < ClientMetrics::kSeriesMax; ++i) {
    clients.Add("ann", {"app", std::to_string(i), "", {}, 1, 1},
                absl::UnixEpoch());
  }
  MetricText text;
  clients.WriteTo(&text);
  const std::string written = text.Take();
  EXPECT_THAT(written,
              HasSubstr("trireme_client_metric_sum{namespace=\"app\",metric="
                        "\"Time\",unit=\"Milliseconds\","
                        "dimension_Shard_Id=\"s\"} 5\n"));
  EXPECT_THAT(written, HasSubstr("trireme_client_metrics_dropped_total 1\n"));
}

}  // namespace
}  // namespace trireme
