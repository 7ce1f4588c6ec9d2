#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "client/cli/output/hints.h"
#include "client/error.h"
#include "tests/unit/client/cli/cli_fixture.h"

namespace trireme::cli {
namespace {

using ::testing::HasSubstr;

TEST_F(CliTest, AStreamIsCreatedWithARetentionPeriod) {
  ASSERT_EQ(Run({"stream", "create", "s", "--retention", "7d", "--wait",
                 "--output", "json"}),
            kExitOk)
      << err_;
  EXPECT_EQ(Json::parse(out_), (Json{{"StreamName", "s"},
                                     {"StreamStatus", "ACTIVE"},
                                     {"RetentionPeriodHours", 168}}));
  ASSERT_EQ(Run({"stream", "create", "day", "--retention", "24h"}), kExitOk);
  EXPECT_EQ(fake_.calls("IncreaseStreamRetentionPeriod"), 1);
}

TEST_F(CliTest, AnInvalidRetentionPeriodCreatesNoStream) {
  for (const char* period : {"48", "59s", "366d", "90.5s", "week", "inf"}) {
    EXPECT_EQ(Run({"stream", "create", "s", "--retention", period}), kExitUsage)
        << period;
  }
  EXPECT_EQ(fake_.calls("CreateStream"), 0);
}

TEST_F(CliTest, AnInvalidSizeLimitOrTrimTimeIsAUsageError) {
  for (const char* size : {"0", "1000", "-1GB", "10%", "large"}) {
    EXPECT_EQ(Run({"stream", "create", "s", "--max-size", size}), kExitUsage)
        << size;
  }
  EXPECT_EQ(Run({"stream", "update-retention", "s"}), kExitUsage);
  EXPECT_EQ(Run({"stream", "trim", "s"}), kExitUsage);
  EXPECT_EQ(Run({"stream", "trim", "s", "--before", "0"}), kExitUsage);
  EXPECT_EQ(Run({"stream", "trim", "s", "--before", "soon"}), kExitUsage);
  EXPECT_THAT(err_, HasSubstr("'soon' is not a time"));
}

TEST_F(CliTest, ARetentionPeriodThatWasNotSetIsReportedWithItsRemedy) {
  fake_.FailNext(
      "IncreaseStreamRetentionPeriod",
      trireme::testing::TypedError(grpc::StatusCode::PERMISSION_DENIED,
                                   "AccessDeniedException", "denied"));
  EXPECT_EQ(Run({"stream", "create", "s", "--retention", "2d"}), kExitFailed);
  EXPECT_THAT(err_, HasSubstr("AccessDeniedException"));
  EXPECT_THAT(err_, HasSubstr("stream 's' was created"));
  EXPECT_THAT(err_, HasSubstr("stream update-retention s --retention 48h"));
  EXPECT_EQ(Run({"stream", "update-retention", "s", "--retention", "48h"}),
            kExitOk);
}

// The fake ignores include_usage.
TEST_F(CliTest, UsageThatTheServerDoesNotReportIsNotShownAsZero) {
  MakeStream();
  ASSERT_EQ(Run({"stream", "list"}), kExitOk);
  EXPECT_THAT(out_, ::testing::ContainsRegex("Z +- +- +- +-\n"));
  ASSERT_EQ(Run({"stream", "list", "--output", "json"}), kExitOk);
  EXPECT_FALSE(Json::parse(out_)["StreamSummaries"][0].contains("SizeBytes"));
}

TEST(HintTest, AFullDiskIsNotCalledABusyCluster) {
  for (const char* reason :
       {"DiskFull", "ProvisionedThroughputExceededException"}) {
    const absl::Status full = client::MakeError(
        absl::StatusCode::kResourceExhausted, reason, "PutRecordsStream",
        "its leader has less than 1 bytes of free disk space");
    EXPECT_THAT(HintFor(full), HasSubstr("each node's free disk space"));
  }
}

TEST_F(CliTest, TheNameOfAnAliasCanBeTheNameOfAStream) {
  ASSERT_EQ(Run({"stream", "create", "summary", "--wait"}), kExitOk) << err_;
  ASSERT_EQ(Run({"stream", "summary", "summary"}), kExitOk) << err_;
  EXPECT_THAT(out_, HasSubstr("open shards"));
}

}  // namespace
}  // namespace trireme::cli
