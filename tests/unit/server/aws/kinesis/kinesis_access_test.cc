// Who may do what by AWS's protocol: every operation there is.
#include <gmock/gmock.h>
#include <google/protobuf/descriptor.h>

#include <string>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "tests/unit/server/aws/kinesis/kinesis_fixture.h"
#include "trireme/v1/records.pb.h"
#include "trireme/v1/streams.pb.h"

namespace trireme {
namespace {

using nlohmann::json;
using testing::HasSubstr;

constexpr char kStreamArn[] = "arn:aws:kinesis:us-east-1:000000000000:stream/s";
constexpr char kOnlyShard[] = "shardId-000000000000";

// By both protocols the operations have the same names.
std::vector<std::string> MethodsOfTheApi() {
  std::vector<std::string> names;
  for (const auto* const file :
       {v1::PutRecordRequest::descriptor()->file(),
        v1::CreateStreamRequest::descriptor()->file()}) {
    const auto* const service = file->service(0);
    for (int i = 0; i < service->method_count(); ++i) {
      names.emplace_back(service->method(i)->name());
    }
  }
  return names;
}

class KinesisAccessTest : public KinesisTest {
 protected:
  KinesisAccessTest()
      : asking_({&api_},
                {[this](const HttpRequest&, const RequestId&) -> AwsOr<Caller> {
                   return caller_;
                 },
                 [](const HttpRequest&) { return std::nullopt; }}) {
    caller_.port = Port::kAws;
  }

  // From now on a user calls who may do what the policy says.
  void CallAs(const std::string& policy) {
    caller_.access_key_id = MakeKeyOfAnn(policy);
  }
  Answered Ask(const std::string& operation, const json& input) {
    const auto exchange =
        std::make_shared<FakeExchange>(RequestOf(operation, input.dump()));
    asking_.Serve(exchange);
    Settle(*exchange);
    if (!exchange->answered()) {
      ADD_FAILURE() << operation << " is not answered";
      return {};
    }
    return {exchange->response().status, exchange->header("content-type"),
            exchange->body()};
  }

  Caller caller_;
  AwsEndpoint asking_;
};

TEST_F(KinesisAccessTest, NoOperationServesWhoMayNot) {
  node_.CreateActive("s", 1);
  // What any of them needs; each leaves aside what is not its own.
  const json input = {
      {"AdjacentShardToMerge", kOnlyShard},
      {"ConsumerARN", absl::StrCat(kStreamArn, "/consumer/c:1")},
      {"ConsumerName", "c"},
      {"Data", absl::Base64Escape("x")},
      {"EncryptionType", "KMS"},
      {"KeyId", "k"},
      {"MaxRecordSizeInKiB", 1024},
      {"MinimumThroughputBillingCommitment", {{"Status", "ENABLED"}}},
      {"NewStartingHashKey", "7"},
      {"PartitionKey", "k"},
      {"Policy", "{}"},
      {"RecordDistributionStrategy", "AUTO"},
      {"Records", {{{"Data", ""}, {"PartitionKey", "k"}}}},
      {"ResourceARN", kStreamArn},
      {"RetentionPeriodHours", 48},
      {"ScalingType", "UNIFORM_SCALING"},
      {"ShardCount", 1},
      {"ShardId", kOnlyShard},
      {"ShardIterator", Iterator("s", kOnlyShard, "TRIM_HORIZON")},
      {"ShardIteratorType", "TRIM_HORIZON"},
      {"ShardLevelMetrics", {"ALL"}},
      {"ShardToMerge", kOnlyShard},
      {"ShardToSplit", kOnlyShard},
      {"StartingPosition", {{"Type", "TRIM_HORIZON"}}},
      {"StreamARN", kStreamArn},
      {"StreamModeDetails", {{"StreamMode", "PROVISIONED"}}},
      {"StreamName", "s"},
      {"TagKeys", {"t"}},
      {"Tags", {{"t", "v"}}},
      {"TargetShardCount", 2},
      {"WarmThroughputMiBps", 1}};
  CallAs(R"({"Statement": []})");
  size_t asked = 0;
  for (const std::string& name : MethodsOfTheApi()) {
    if (!api_.Has(name)) continue;
    ++asked;
    const Answered answer = Ask(name, input);
    EXPECT_EQ(answer.error(), "AccessDeniedException")
        << name << ": " << answer.body;
    EXPECT_THAT(answer.message(),
                HasSubstr(absl::StrCat("user/ann is not authorized to perform: "
                                       "kinesis:",
                                       name, " on resource: ")));
  }
  EXPECT_GE(asked, 40u);
}

TEST_F(KinesisAccessTest, APolicyIsAboutTheResourceThatIsNamed) {
  node_.CreateActive("s", 1);
  node_.CreateActive("other", 1);
  const std::string iterator = Iterator("other", kOnlyShard, "TRIM_HORIZON");
  CallAs(absl::StrCat(
      R"({"Statement": {"Effect": "Allow", "Action": "kinesis:*",
          "Resource": [")",
      kStreamArn, R"(", "*:stream/new"]}})"));
  EXPECT_EQ(Ask("DescribeStreamSummary", {{"StreamName", "s"}}).status, 200);
  EXPECT_EQ(Ask("DescribeStreamSummary", {{"StreamARN", kStreamArn}}).status,
            200);
  EXPECT_EQ(Ask("CreateStream", {{"StreamName", "new"}}).status, 200);
  for (const auto& [operation, input] :
       {std::pair<const char*, json>("GetRecords",
                                     {{"ShardIterator", iterator}}),
        {"DeleteStream", {{"StreamName", "other"}}},
        {"CreateStream", {{"StreamName", "old"}}},
        {"ListStreams", json::object()}}) {
    EXPECT_EQ(Ask(operation, input).error(), "AccessDeniedException")
        << operation;
  }
}

}  // namespace
}  // namespace trireme
