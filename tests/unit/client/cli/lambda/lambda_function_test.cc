// Events, responses and failure records, and a handler that gets the batches of
// a shard whose records and time the test controls.
#include "client/cli/lambda/lambda_function.h"

#include <filesystem>
#include <fstream>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <sstream>
#include <string>
#include <vector>

#include "client/cli/lambda/handler_response.h"
#include "client/cli/lambda/lambda_destinations.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/unit/proto/common/processes/test_runtime.h"

namespace trireme::cli {
namespace {

using client::Batch;
using client::UserRecord;
using ::testing::HasSubstr;
using Parsed = nlohmann::json;

const EventWriter& Events() {
  static const EventWriter events("arn:stream", "eu-west-1", "arn:role");
  return events;
}

// Their sequence numbers and keys are 1, 2, 3 and so on.
std::vector<UserRecord> NumberedRecords(int count) {
  std::vector<UserRecord> records(static_cast<size_t>(count));
  int number = 0;
  for (UserRecord& record : records) {
    record.partition_key = record.position.sequence_number =
        std::to_string(++number);
    record.approximate_arrival_timestamp = absl::FromUnixMillis(60'007);
    record.data = "hi";
  }
  return records;
}

std::string EventOf(const Batch& batch) {
  std::string event = "stale";
  Events().Write(batch, &event);
  return event;
}

TEST(EventWriterTest, AnEventHasLambdasShape) {
  const auto records = NumberedRecords(1);
  EXPECT_EQ(Parsed::parse(EventOf({"s", "shardId-1", records})),
            Parsed::parse(R"({"Records": [{
      "kinesis": {"kinesisSchemaVersion": "1.0", "partitionKey": "1",
                  "sequenceNumber": "1", "data": "aGk=",
                  "approximateArrivalTimestamp": 60.007},
      "eventSource": "aws:kinesis", "eventVersion": "1.0",
      "eventID": "shardId-1:1", "eventName": "aws:kinesis:record",
      "invokeIdentityArn": "arn:role", "awsRegion": "eu-west-1",
      "eventSourceARN": "arn:stream"}]})"));
  Batch last = {"s", "shardId-1"};
  last.window = {absl::FromUnixSeconds(60), absl::FromUnixSeconds(90), "",
                 true};
  EXPECT_EQ(Parsed::parse(EventOf(last)), Parsed::parse(R"({"Records": [],
      "window": {"start": "1970-01-01T00:01:00Z",
                 "end": "1970-01-01T00:01:30Z"},
      "state": {}, "shardId": "shardId-1", "eventSourceARN": "arn:stream",
      "isFinalInvokeForWindow": true, "isWindowTerminatedEarly": false})"));
}

TEST(EventWriterTest, HeadersAreAnAdditionalFieldThatCountsTowardTheLimit) {
  client::BatchOptions options;
  Events().LimitBatches(options);
  auto records = NumberedRecords(1);
  const auto spare_bytes = [&] {
    return options.record_bytes(records[0]) -
           EventOf({"s", "x", records}).size();
  };
  const uint64_t without_headers = spare_bytes();
  records[0].headers = {{"a\n", "\xFF"}, {"b", ""}};
  EXPECT_EQ(spare_bytes(), without_headers);
  const Parsed event = Parsed::parse(EventOf({"s", "x", records}));
  EXPECT_EQ(event["Records"][0]["kinesis"]["headers"],
            Parsed::parse(R"([{"name": "a\n", "value": "/w=="},
                              {"name": "b", "value": ""}])"));
}

TEST(EventWriterTest, ARecordTakesNoMoreThanItCountsFor) {
  client::BatchOptions options;
  Events().LimitBatches(options);
  for (const std::string key : {"k", "\"\\\n\x01", "\xC3\xA9", "\xFF"}) {
    UserRecord record = {{std::string(56, '9'), 1'048'575}, key != "k"};
    record.approximate_arrival_timestamp = absl::FromUnixSeconds(1'800'000'000);
    record.partition_key = key;
    record.data = std::string(1000, '\xFF');
    const std::vector<UserRecord> full(
        options.batch_bytes_max / options.record_bytes(record), record);
    const std::string event = EventOf({"s", "shardId-000000000000", full});
    EXPECT_LE(event.size(), kFunctionPayloadBytesMax);
    EXPECT_GT(event.size(), kFunctionPayloadBytesMax * 98 / 100);
    EXPECT_EQ(
        Parsed::parse(EventOf(
            {"s", "x", {&record, 1}}))["Records"][0]["kinesis"]["partitionKey"],
        key == "\xFF" ? "?" : key);
  }
}

// The number of finished records of three, or -1 if the response is invalid.
int FinishedBy(const std::string& body, bool reports = true) {
  const auto records = NumberedRecords(3);
  const auto response =
      HandlerResponse::Parse(body, {"s", "x", records}, reports);
  return response.ok() ? static_cast<int>(response->finished) : -1;
}

TEST(HandlerResponseTest, ReportsAreReadAsLambdaReadsThem) {
  const auto list = [](const std::string& items) {
    return R"({"x": "\\\"]", "batchItemFailures": )" + items + "}";
  };
  for (const std::string& body : std::vector<std::string>{
           "", "null", "{}", "[]", "\"\"", list("[ ]"), list("null")}) {
    EXPECT_EQ(FinishedBy(body), 3) << body;
  }
  EXPECT_EQ(
      FinishedBy(list(R"([{"itemIdentifier": "3"}, {"itemIdentifier": "2"}])")),
      1);
  for (const std::string& body : std::vector<std::string>{
           "{", "\"ok\"", list("{}"), list("[1]"), list(R"([{"id": "1"}])"),
           list(R"([{"itemIdentifier": ""}])"),
           list(R"([{"itemIdentifier": null}])"),
           list(R"([{"itemIdentifier": "4"}])")}) {
    EXPECT_EQ(FinishedBy(body), -1) << body;
    EXPECT_EQ(FinishedBy(body, false), 3) << body;
  }
}

TEST(HandlerResponseTest, AStateIsKeptAsItWasWritten) {
  const auto records = NumberedRecords(1);
  Batch batch = {"s", "x", records, 1, client::BatchWindow()};
  for (const std::string& state :
       {std::string(R"({"a": 0.10, "b": 123456789012345678901234567890})"),
        std::string(100'000, '[') + std::string(100'000, ']')}) {
    const auto response =
        HandlerResponse::Parse("{\"state\": " + state + "}", batch, false);
    ASSERT_TRUE(response.ok());
    EXPECT_TRUE(response->state == state);
  }
  EXPECT_FALSE(HandlerResponse::Parse("{}", batch, false).ok());
  batch.window = client::BatchWindow{.is_final = true};
  EXPECT_TRUE(HandlerResponse::Parse("null", batch, true).ok());
}

TEST(LambdaDestinationsTest, ABucketGetsTheFailureRecordWithTheEvent) {
  const std::string directory = ::testing::TempDir() + "/lambda_failures";
  std::filesystem::remove_all(directory);
  const auto bucket =
      OpenBucketDestination(directory, "arn:f", Events(), [] { return false; });
  ASSERT_TRUE(bucket.ok()) << bucket.status();
  const auto records = NumberedRecords(2);
  ASSERT_TRUE(
      (*bucket)
          ->Send({"id", "s", "arn:stream", "shardId-1", "g", "w",
                  client::DiscardReason::kRetryAttemptsExhausted, 3,
                  absl::UnknownError("no"), absl::FromUnixSeconds(61), records})
          .ok());
  Parsed record;
  for (const auto& file :
       std::filesystem::recursive_directory_iterator(directory)) {
    if (!file.is_regular_file()) continue;
    EXPECT_THAT(file.path().string(),
                HasSubstr("/shardId-1/1970/01/01/1970-01-01T00.01.01-"));
    record = Parsed::parse(std::ifstream(file.path()));
  }
  std::filesystem::remove_all(directory);
  EXPECT_EQ(record["payload"], EventOf({"s", "shardId-1", records}));
  record.erase("payload");
  EXPECT_EQ(record, Parsed::parse(R"({
      "requestContext": {"requestId": "id", "functionArn": "arn:f",
        "condition": "RetryAttemptsExhausted", "approximateInvokeCount": 3},
      "responseContext": {"statusCode": 200, "executedVersion": "$LATEST",
        "functionError": "Unhandled"},
      "version": "1.0", "timestamp": "1970-01-01T00:01:01.000Z",
      "KinesisBatchInfo": {"shardId": "shardId-1", "startSequenceNumber": "1",
        "endSequenceNumber": "2", "batchSize": 2, "streamArn": "arn:stream",
        "approximateArrivalOfFirstRecord": "1970-01-01T00:01:00.007Z",
        "approximateArrivalOfLastRecord": "1970-01-01T00:01:00.007Z"}})"));
}

// A lease that is held until the test ends it.
class EndingLease : public client::Checkpointer {
 public:
  absl::Status Checkpoint(const client::RecordPosition&) override { return {}; }
  absl::Status Checkpoint() override { return {}; }
  absl::Status Prepare(const client::RecordPosition&,
                       absl::string_view) override {
    return {};
  }
  bool holds_lease() const override { return true; }
  bool is_ending() const override { return ending(); }

  std::function<bool()> ending;
};

class LambdaFunctionTest : public ::testing::Test {
 protected:
  client::BatchResult Handle(const std::string& code) {
    pool_.emplace(FunctionOptions{TestRuntime(code), "f"});
    context_.emplace(LambdaContext{
        *pool_, stats_, Events(), "arn:f", reports_failures_, false,
        [this](absl::string_view, const std::string& line) { log_ += line; },
        &stop_});
    return function_.emplace(*context_).Handle(batch_);
  }
  std::string Metrics() const {
    return MetricsPage(
        stats_.Read({}, absl::Now() + absl::Hours(1)),
        pool_.has_value() ? pool_->counts() : FunctionPool::Counts(),
        "a=\"b\"");
  }

  const std::vector<UserRecord> records_ = NumberedRecords(5);
  Batch batch_ = {"s", "x", records_};
  bool reports_failures_ = true;
  std::string log_;
  client::Cancellation stop_;
  FunctionStats stats_;
  std::optional<FunctionPool> pool_;
  std::optional<LambdaContext> context_;
  std::optional<LambdaFunction> function_;
};

TEST_F(LambdaFunctionTest, AStateCoversOnlyTheRecordsBeforeAFailure) {
  batch_.window = client::BatchWindow{.state = R"({"sum": 100})"};
  // Like Powertools, it continues after a record that fails.
  const client::BatchResult result = Handle(R"(
def handle(text):
    event = json.loads(text)
    keys = [int(r["kinesis"]["partitionKey"]) for r in event["Records"]]
    total = event["state"]["sum"] + sum(key for key in keys if key != 3)
    failures = [{"itemIdentifier": "3"}] * (3 in keys)
    return json.dumps({"state": total, "batchItemFailures": failures}))");
  EXPECT_TRUE(result.status.ok()) << result.status;
  EXPECT_EQ(result.state, "103");
  EXPECT_THAT(result.failed, ::testing::ElementsAre(records_[2].position));
  EXPECT_THAT(log_, HasSubstr("invocation failed for 3 records (3 to 5)"));
  EXPECT_THAT(Metrics(),
              ::testing::AllOf(
                  HasSubstr("records_total{a=\"b\"} 2\n"),
                  HasSubstr("kind=\"batch_item_failures\"} 1\n"),
                  HasSubstr("duration_seconds_bucket{a=\"b\",le=\"900\"} 2\n"),
                  HasSubstr("stuck_seconds{a=\"b\",shard=\"x\"} 36")));
}

TEST_F(LambdaFunctionTest, NoInvocationBeginsAfterAStop) {
  stop_.Cancel();
  EXPECT_TRUE(Handle("def handle(text): return '{}'").deferred);
  EXPECT_EQ(pool_->counts().starts, 0);
}

TEST_F(LambdaFunctionTest, FailuresThatAreIgnoredGetOneWarning) {
  reports_failures_ = false;
  const client::BatchResult result = Handle(R"(
def handle(text):
    return json.dumps({"batchItemFailures": [{"itemIdentifier": "3"}]}))");
  EXPECT_TRUE(result.status.ok() && result.failed.empty());
  EXPECT_THAT(std::exchange(log_, ""),
              HasSubstr("--report-batch-item-failures"));
  EXPECT_TRUE(function_->Handle(batch_).status.ok());
  EXPECT_EQ(log_, "");
}

TEST_F(LambdaFunctionTest, TheAlertsFindTheirMetrics) {
  std::ostringstream text;
  text << std::ifstream(TRIREME_SOURCE_DIR "/deploy/monitoring/alerts.yml")
              .rdbuf();
  const std::string alerts = text.str();
  int found = 0;
  for (size_t at = alerts.find("trireme_function_"); at != std::string::npos;
       at = alerts.find("trireme_function_", at + 1), ++found) {
    const std::string name =
        alerts.substr(at, alerts.find_first_of(")[{ ", at) - at);
    EXPECT_THAT(Metrics(), HasSubstr("# TYPE " + name + " "));
  }
  EXPECT_GE(found, 3);
}

TEST_F(LambdaFunctionTest, AHandlerThatCannotStartUsesNoAttempt) {
  EndingLease lease;
  lease.ending = [this] { return pool_->counts().failed_starts >= 2; };
  batch_.lease = &lease;
  EXPECT_TRUE(Handle("sys.exit(1)").deferred);
  EXPECT_THAT(log_, HasSubstr("cannot start the function 'f'"));
  EXPECT_THAT(Metrics(), HasSubstr("invocations_total{a=\"b\"} 0\n"));
}

}  // namespace
}  // namespace trireme::cli
