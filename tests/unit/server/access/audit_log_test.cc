#include "server/access/audit_log.h"

#include <filesystem>
#include <fstream>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "server/access/api_operations.h"
#include "storage/base/errors.h"

namespace trireme {
namespace {

class AuditLogTest : public testing::Test {
 protected:
  void SetUp() override {
    std::remove(path_.c_str());
    auto log = AuditLog::Open(path_);
    ASSERT_TRUE(log.ok()) << log.status();
    log_ = *std::move(log);
  }

  void Add(const std::string& action, absl::Status refusal, int at_ms = 0) {
    log_->Add({caller_, "ann", action, "*", std::move(refusal)},
              absl::FromUnixMillis(1'700'000'000'000 + at_ms));
  }
  std::vector<nlohmann::json> Lines() { return LinesOf(path_); }
  static std::vector<nlohmann::json> LinesOf(const std::string& path) {
    std::ifstream file(path);
    std::vector<nlohmann::json> lines;
    std::string line;
    while (std::getline(file, line)) {
      lines.push_back(nlohmann::json::parse(line));
    }
    return lines;
  }

  const std::string path_ = absl::StrCat(
      testing::TempDir(), "/audit_log_test.",
      testing::UnitTest::GetInstance()->current_test_info()->name());
  const Caller caller_{Port::kGrpc, "KEY", "", "10.1.2.3", true};
  std::unique_ptr<AuditLog> log_;
};

TEST_F(AuditLogTest, RemembersABoundedNumberOfFirstCalls) {
  const auto join = [this](size_t group) {
    log_->AddFirst(
        {caller_, "ann", "trireme:JoinConsumerGroup", "*", absl::OkStatus()},
        absl::StrCat(group), absl::UnixEpoch());
  };
  join(0);
  join(0);
  EXPECT_EQ(Lines().size(), 1u);
  for (size_t i = 1; i <= AuditLog::kFirstCallsMax; ++i) join(i);
  join(0);
  EXPECT_EQ(Lines().size(), AuditLog::kFirstCallsMax + 2);
}

TEST_F(AuditLogTest, KeepsChangesAndRefusalsButNoTraffic) {
  Add("kinesis:PutRecord", absl::OkStatus());
  Add("kinesis:ListStreams", absl::OkStatus());
  Add("kinesis:DeleteStream", absl::OkStatus());
  Add("kinesis:PutRecord", MakeError(ErrorReason::kAccessDenied, "\"no\"\n"));
  const auto lines = Lines();
  ASSERT_EQ(lines.size(), 2u);
  EXPECT_EQ(lines[0], (nlohmann::json{{"time", "2023-11-14T22:13:20.000Z"},
                                      {"user", "ann"},
                                      {"accessKeyId", "KEY"},
                                      {"address", "10.1.2.3"},
                                      {"action", "kinesis:DeleteStream"},
                                      {"resource", "*"},
                                      {"allowed", true}}));
  EXPECT_EQ(lines[1]["error"], "AccessDeniedException");
  EXPECT_EQ(lines[1]["message"], "\"no\"\n");
}

// One line for each such call would rotate the history away within hours.
TEST_F(AuditLogTest, NoOperationOnRecordsOrItemsIsKept) {
  for (const ApiOperation& operation : ApiOperations()) {
    const absl::string_view action = operation.action;
    const bool is_traffic = absl::EndsWith(action, "Record") ||
                            absl::StrContains(action, "Records") ||
                            absl::StrContains(action, "RecordBatch") ||
                            absl::StrContains(action, "Item");
    if (is_traffic && action != "kinesis:RestoreDeadLetterQueueRecords" &&
        action != "trireme:SkipRecord") {
      EXPECT_FALSE(IsAudited(action)) << action;
    }
  }
}

TEST_F(AuditLogTest, RefusalsThatAreAlikeAreCounted) {
  const absl::Status refusal = MakeError(ErrorReason::kAccessDenied, "no");
  for (const int at_ms : {0, 100, 200, 999, 1'000}) {
    Add("kinesis:PutRecord", refusal, at_ms);
  }
  Add("kinesis:GetRecords", refusal, 1'000);
  const auto lines = Lines();
  ASSERT_EQ(lines.size(), 3u);
  EXPECT_FALSE(lines[0].contains("alikeBefore"));
  EXPECT_EQ(lines[1]["alikeBefore"], 3);
  EXPECT_EQ(lines[2]["action"], "kinesis:GetRecords");
}

TEST_F(AuditLogTest, AFileThatWasMovedIsFollowedByANewOne) {
  const std::string moved = path_ + ".moved";
  Add("kinesis:CreateStream", absl::OkStatus());
  std::filesystem::rename(path_, moved);
  // Nothing can be written there.
  std::filesystem::create_directory(path_);
  EXPECT_FALSE(log_->Reopen().ok());
  Add("kinesis:SplitShard", absl::OkStatus());
  std::filesystem::remove(path_);
  ASSERT_TRUE(log_->Reopen().ok());
  Add("kinesis:DeleteStream", absl::OkStatus());
  const auto before = LinesOf(moved);
  ASSERT_EQ(before.size(), 2u);
  EXPECT_EQ(before[1]["action"], "kinesis:SplitShard");
  // One that nobody has moved goes on.
  ASSERT_TRUE(log_->Reopen().ok());
  Add("kinesis:CreateStream", absl::OkStatus());
  const auto after = Lines();
  ASSERT_EQ(after.size(), 2u);
  EXPECT_EQ(after[0]["action"], "kinesis:DeleteStream");
}

TEST(AuditLogOpenTest, AFileThatCannotBeWrittenIsNamed) {
  const auto log = AuditLog::Open("/proc/none/audit");
  EXPECT_NE(log.status().message().find("/proc/none/audit"), std::string::npos)
      << log.status();
}

}  // namespace
}  // namespace trireme
