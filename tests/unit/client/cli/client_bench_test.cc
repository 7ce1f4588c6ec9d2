#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <sstream>
#include <string>
#include <vector>

#include "client/cli/app.h"
#include "client/cli/bench/bench_tally.h"
#include "client/cli/bench/sample_records.h"
#include "client/cli/output/exit_code.h"
#include "client/cli/output/format.h"
#include "client/cli/output/latency.h"
#include "proto/common/records/batch_compression.h"
#include "tests/unit/client/fake_trireme.h"

namespace trireme::cli {
namespace {

TEST(SampleRecordsTest, EveryEventIsJsonOfTheExactSize) {
  for (const size_t bytes : {32, 33, 100, 517, 1'024, 1'000'000}) {
    const SampleRecords samples(SampleKind::kJson, bytes);
    for (uint64_t i = 0; i < 50'000 / bytes + 2; ++i) {
      ASSERT_EQ(samples[i].size(), bytes);
      ASSERT_TRUE(Json::accept(samples[i])) << samples[i];
    }
  }
}

TEST(SampleRecordsTest, EventsCompressThreeToFiveTimesAndRandomBytesNever) {
  const auto ratio = [](SampleKind kind, size_t bytes) {
    const SampleRecords samples(kind, bytes);
    const absl::string_view batch = samples.all().substr(0, 128 << 10);
    std::string room;
    const absl::string_view frame = Compressor().Compress(batch, &room);
    if (frame.empty()) return 1.0;
    return static_cast<double>(batch.size()) /
           static_cast<double>(frame.size());
  };
  for (const size_t bytes : {100, 1'024}) {
    EXPECT_GT(ratio(SampleKind::kJson, bytes), 3) << bytes;
    EXPECT_LT(ratio(SampleKind::kJson, bytes), 5) << bytes;
    EXPECT_EQ(ratio(SampleKind::kRandom, bytes), 1) << bytes;
  }
}

TEST(BenchLatenciesTest, CountsAndTheMaximumStayExactBeyondTheSampleLimit) {
  Latencies latencies;
  latencies.Add(900'000'000);
  for (size_t i = 0; i < Latencies::kSamplesMax; ++i) latencies.Add(1'000'000);
  for (size_t i = 0; i < Latencies::kSamplesMax; ++i) latencies.Add(3'000'000);
  EXPECT_EQ(latencies.size(), 2 * Latencies::kSamplesMax + 1);
  EXPECT_EQ(latencies.Percentile(0.49), 1);
  EXPECT_EQ(latencies.Percentile(0.51), 3);
  EXPECT_EQ(latencies.Percentile(1), 900);
  EXPECT_EQ(latencies.Buckets().front().count, Latencies::kSamplesMax);
  EXPECT_EQ(latencies.Buckets().back().up_to_ms, 1'024);
}

TEST(BenchTallyTest, TheWarmUpAndOtherProducersAreNotMeasured) {
  BenchTally tally({.warm_up = absl::Hours(1)}, "run");
  tally.OnReceived(tally.KeyFor(absl::ZeroDuration()));
  tally.OnReceived("other-0");
  tally.OnReceived("run-away");
  BenchResult result;
  tally.MoveCountsTo(result);
  EXPECT_EQ(result.received.total, 1U);
  EXPECT_EQ(result.received.latencies.size(), 0U);
}

TEST(BenchTallyTest, LatencyCountsFromWhenARecordWasDue) {
  BenchTally tally({.warm_up = {}, .duration = absl::Hours(1)}, "run");
  tally.OnAcknowledged(-absl::Hours(1));
  BenchResult result;
  tally.MoveCountsTo(result);
  EXPECT_GE(result.acknowledged.latencies.Percentile(1), 3'600'000);
}

class BenchCommandTest : public ::testing::Test {
 protected:
  int Bench(std::vector<std::string> arguments) {
    arguments.insert(arguments.begin(),
                     {"--endpoint", fake_.address(), "bench", "--warm-up", "0s",
                      "--duration", "300ms", "--rate", "100"});
    std::istringstream in;
    out_ = {};
    err_ = {};
    Console console{in, out_, err_};
    return RunTrireme(std::move(arguments), console, interrupt_);
  }

  trireme::testing::FakeTrireme fake_;
  client::Cancellation interrupt_;
  std::ostringstream out_;
  std::ostringstream err_;
};

TEST_F(BenchCommandTest, BothModesReadEverythingBackAndDeleteTheStream) {
  for (const char* const mode : {"batched", "single"}) {
    ASSERT_EQ(Bench({"--mode", mode, "--output", "json"}), kExitOk)
        << err_.str();
    const Json result = Json::parse(out_.str());
    EXPECT_EQ(result["ShardCount"], 4);
    EXPECT_LE(result["Acknowledged"]["TotalRecords"], 31);
    EXPECT_EQ(result["Received"]["TotalRecords"],
              result["Acknowledged"]["TotalRecords"]);
    EXPECT_FALSE(fake_.HasStream(result["StreamName"]));
  }
}

TEST_F(BenchCommandTest, AFailedPutEndsTheRunWithItsError) {
  fake_.FailNext("PutRecord", trireme::testing::TypedError(
                                  grpc::StatusCode::PERMISSION_DENIED,
                                  "AccessDeniedException", "no puts for you"));
  EXPECT_EQ(Bench({"--mode", "single", "--in-flight", "1"}), kExitFailed);
  EXPECT_THAT(err_.str(), ::testing::HasSubstr("no puts for you"));
  EXPECT_EQ(out_.str(), "");
}

TEST_F(BenchCommandTest, ImpossibleOptionsAreUsageErrors) {
  EXPECT_EQ(Bench({"--record-size", "31"}), kExitUsage);
  EXPECT_EQ(Bench({"--mode", "single", "--in-flight", "1001"}), kExitUsage);
  EXPECT_EQ(Bench({"--stream", "orders", "--shards", "2"}), kExitUsage);
  EXPECT_EQ(Bench({"--stream", ""}), kExitUsage);
  EXPECT_EQ(Bench({"--stream", "missing"}), kExitNotFound);
}

}  // namespace
}  // namespace trireme::cli
