#include "server/delivery/channels/failure_isolation.h"

#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "server/delivery/channels/delivery_health.h"
#include "server/delivery/channels/piped_object.h"

namespace trireme {
namespace {

absl::Status FailureWithExitCode(const char* code) {
  const DeliveryTools tools{.stops = [] { return false; },
                            .report = [](absl::string_view) {}};
  return RunProgram({"/bin/sh", "-c", std::string("exit ") + code}, "", tools)
      .status();
}

// A transformer that fails on poison, and on everything after so many runs.
class FailureIsolationTest : public ::testing::Test {
 protected:
  absl::Status Run(const std::vector<std::string>& lines,
                   const std::string& witness, int runs_before_outage) {
    delivered_.clear();
    rejected_.clear();
    const auto run =
        [&](absl::string_view input) -> absl::StatusOr<std::string> {
      if (--runs_before_outage < 0 || absl::StrContains(input, "poison"))
        return failure_;
      return std::string(input);
    };
    const auto deliver = [this](absl::string_view printed) {
      delivered_ += std::string(printed);
      return absl::OkStatus();
    };
    const auto reject = [this](size_t line, absl::string_view) {
      rejected_.push_back(line);
      return absl::OkStatus();
    };
    return FailureIsolation(lines, witness, {run, deliver, reject}).Run();
  }

  const absl::Status failure_ = FailureWithExitCode("1");
  std::string delivered_;
  std::vector<size_t> rejected_;
};

TEST_F(FailureIsolationTest, OnlyThePoisonIsRejected) {
  EXPECT_TRUE(Run({"a", "poison", "b", "c", "poison"}, "", 1'000).ok());
  EXPECT_EQ(delivered_, "abc");
  EXPECT_THAT(rejected_, ::testing::ElementsAre(1, 4));
  EXPECT_TRUE(Run({"poison"}, "earlier", 1'000).ok());
  EXPECT_THAT(rejected_, ::testing::ElementsAre(0));
}

TEST_F(FailureIsolationTest, WithoutAnyGoodRecordNothingIsBlamed) {
  EXPECT_EQ(Run({"poison", "poison"}, "", 1'000), failure_);
  EXPECT_THAT(rejected_, ::testing::IsEmpty());
}

TEST_F(FailureIsolationTest, AnOutageAtAnyMomentRejectsNoGoodRecord) {
  for (int runs = 0; runs < 30; ++runs) {
    const absl::Status ended = Run({"a", "b", "poison", "c"}, "earlier", runs);
    EXPECT_THAT(rejected_, ::testing::Each(2)) << runs;
    EXPECT_EQ(ended.ok(), delivered_ == "abc") << runs;
  }
}

TEST(DeliveryHealthTest, IsolationStartsOnlyAfterALongFailureOfTheProgram) {
  const auto isolates_after = [](const absl::Status& failure, int seconds) {
    DeliveryHealth health;
    health.Failed(absl::Seconds(100), failure);
    health.Failed(absl::Seconds(100 + seconds), failure);
    return health.NextPrecautions().isolates;
  };
  EXPECT_FALSE(isolates_after(FailureWithExitCode("1"), 20));
  EXPECT_TRUE(isolates_after(FailureWithExitCode("1"), 30));
  EXPECT_FALSE(isolates_after(FailureWithExitCode("75"), 300));
  EXPECT_FALSE(isolates_after(FailureWithExitCode("127"), 300));
}

}  // namespace
}  // namespace trireme
