#include <algorithm>
#include <filesystem>
#include <fstream>
#include <functional>
#include <string>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "client/internal/format/compression.h"
#include "gmock/gmock.h"
#include "nlohmann/json.hpp"
#include "proto/common/processes/function_pool.h"
#include "storage/objects/curl_connection.h"
#include "tests/unit/client/marked_frame.h"
#include "tests/unit/server/delivery/channels/delivery_fixture.h"

namespace trireme {
namespace {

using nlohmann::json;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::SizeIs;

class FirehoseDeliveryTest : public ChannelDeliveryTest {
 protected:
  FirehoseDeliveryTest() {
    channel_.row.clear_destination();
    channel_.row.mutable_firehose()->set_version(1);
    settings().set_buffer_bytes(1U << 20);
    settings().mutable_bucket()->set_arn("arn:aws:s3:::good");
    places_.endpoints = {{"https://a.example"}};
    places_.invoke = [this](const std::string& event) { return Invoke(event); };
    places_.post = [this](const CurlRequest& request) { return Post(request); };
  }

  v1::FirehoseDelivery& settings() {
    return *channel_.row.mutable_firehose()->mutable_delivery();
  }
  void UseEndpoint(uint32_t retry_s) {
    settings().mutable_endpoint()->set_url("https://a.example");
    settings().mutable_endpoint()->set_retry_s(retry_s);
  }
  void UseHandler() { settings().mutable_function()->set_event_bytes(1'000); }
  // Each fills a request.
  void PutLargeRecords(int count) {
    settings().set_buffer_bytes(1'000);
    Start(/*shards=*/4);
    for (int i = 0; i < count; ++i) Put(std::string(600, 'x'), absl::StrCat(i));
  }
  std::vector<json> FailedRecords() {
    std::vector<json> lines;
    for (const auto& [key, bytes] : ObjectsIn("good")) {
      if (!absl::StrContains(key, "-failed/")) continue;
      for (const auto line : absl::StrSplit(bytes, '\n', absl::SkipEmpty()))
        lines.push_back(json::parse(line));
    }
    return lines;
  }

  static std::string DataOf(const json& record) {
    std::string data;
    EXPECT_TRUE(absl::Base64Unescape(record["data"].get<std::string>(), &data));
    return data;
  }
  // It appends "!" to each record, except for the one that it rejects.
  Invocation Invoke(const std::string& event) {
    before_invocation_();
    json response = json::parse(event);
    const absl::MutexLock lock(&mu_);
    for (json& record : response["records"]) {
      const std::string data = DataOf(record);
      handled_.push_back(absl::StrCat(
          record["kinesisRecordMetadata"]["partitionKey"].get<std::string>(),
          "=", data));
      record["result"] = data == rejected_data_ ? "ProcessingFailed" : "Ok";
      record["data"] = absl::Base64Escape(data + "!");
    }
    Invocation invocation;
    invocation.response = response.dump();
    return invocation;
  }
  S3Answer Post(const CurlRequest& request) {
    const json body = json::parse(request.body);
    const absl::MutexLock lock(&mu_);
    request_ids_.push_back(body["requestId"]);
    const int status = status_of_request_(request_ids_.size());
    for (const json& record : body["records"]) {
      if (status == 200) accepted_.push_back(DataOf(record));
    }
    return {status, {}, json{{"requestId", body["requestId"]}}.dump()};
  }

  std::function<void()> before_invocation_ = [] {};
  std::function<int(size_t)> status_of_request_ = [](size_t) { return 200; };
  std::string rejected_data_ = "bad";
  absl::Mutex mu_;
  std::vector<std::string> handled_;
  std::vector<std::string> request_ids_;
  std::vector<std::string> accepted_;
};

TEST_F(FirehoseDeliveryTest, RecordsBehindAFailedRequestDoNotWaitInTurn) {
  UseEndpoint(/*retry_s=*/300);
  status_of_request_ = [this](size_t number) {
    if (number == 2) node_.clock.Advance(absl::Seconds(300));
    return 503;
  };
  PutLargeRecords(40);
  StepAfter(absl::Seconds(1));
  EXPECT_THAT(FailedRecords(), SizeIs(40));
  EXPECT_THAT(request_ids_, SizeIs(41));

  // A new record has its whole retry duration, although the outage continues.
  status_of_request_ = [](size_t number) { return number == 42 ? 503 : 200; };
  Put("new");
  StepAfter(absl::Seconds(1));
  EXPECT_THAT(accepted_, ElementsAre("new"));
}

TEST_F(FirehoseDeliveryTest, AHangingEndpointIsNotAskedForEachOverdueRequest) {
  UseEndpoint(/*retry_s=*/0);
  status_of_request_ = [this](size_t) {
    node_.clock.Advance(absl::Minutes(3));
    return 504;
  };
  PutLargeRecords(40);
  StepAfter(absl::Seconds(1));
  const std::vector<json> failed = FailedRecords();
  EXPECT_THAT(failed, SizeIs(40));
  EXPECT_THAT(request_ids_, SizeIs(2));
  EXPECT_EQ(
      absl::c_count_if(
          failed, [](const json& one) { return one["attemptsMade"] == 0; }),
      38);
}

TEST_F(FirehoseDeliveryTest, OneBadRequestDoesNotTakeOthersWithIt) {
  UseEndpoint(/*retry_s=*/0);
  status_of_request_ = [this](size_t number) {
    node_.clock.Advance(absl::Minutes(3));
    return number == 1 ? 400 : 200;
  };
  PutLargeRecords(10);
  StepAfter(absl::Seconds(1));
  EXPECT_THAT(FailedRecords(), SizeIs(1));
  EXPECT_THAT(accepted_, SizeIs(9));
}

TEST_F(FirehoseDeliveryTest, AFailingBucketRepeatsNoEarlierStage) {
  UseHandler();
  UseEndpoint(/*retry_s=*/300);
  int opened = 0;
  places_.open = [&](const std::string&) {
    return ObjectStore::Open(Bucket(++opened == 1 ? "missing" : "good"),
                             {.must_exist = true, .stops = nullptr});
  };
  Start();
  for (const char* data : {"a", "bad", "b"}) Put(data);
  StepAfter(absl::Seconds(1));
  EXPECT_EQ(opened, 2);
  EXPECT_THAT(handled_, ::testing::UnorderedElementsAre("k=a", "k=bad", "k=b"));
  EXPECT_THAT(accepted_, ElementsAre("a!", "b!"));
  EXPECT_THAT(FailedRecords(), SizeIs(1));
}

TEST_F(FirehoseDeliveryTest, ARequestHasTheSameIdAfterARestart) {
  UseEndpoint(/*retry_s=*/300);
  status_of_request_ = [this](size_t number) {
    if (number == 1) delivery_->Cancel();
    return number == 1 ? 503 : 200;
  };
  Start();
  Put("same");
  StepAfter(absl::Seconds(1));
  Restart();
  StepAfter(absl::Seconds(1));
  Put("same");
  StepAfter(absl::Seconds(1));
  ASSERT_THAT(request_ids_, SizeIs(3));
  EXPECT_EQ(request_ids_[0], request_ids_[1]);
  EXPECT_NE(request_ids_[1], request_ids_[2]);
}

TEST_F(FirehoseDeliveryTest, AShardHasFiveConcurrentCallsAndKeepsItsOrder) {
  UseHandler();
  int running = 0;
  int peak = 0;
  before_invocation_ = [&] {
    const absl::MutexLock lock(&mu_);
    peak = std::max(peak, ++running);
    const auto is_crowded = [&] { return peak >= 5; };
    mu_.AwaitWithTimeout(absl::Condition(&is_crowded), absl::Seconds(10));
    --running;
  };
  Start();
  std::string expected;
  for (int i = 0; i < 17; ++i) {
    const std::string data = absl::StrCat(i, std::string(400, 'x'));
    Put(data);
    expected += data + "!";
  }
  StepAfter(absl::Seconds(1));
  EXPECT_EQ(peak, 5);
  EXPECT_EQ(Delivered(), expected);
}

TEST_F(FirehoseDeliveryTest, ARedeliveredRecordBeginsWhereItFailed) {
  UseHandler();
  UseEndpoint(/*retry_s=*/0);
  settings().set_appends_newline(true);
  settings().mutable_bucket()->set_packing(
      static_cast<uint32_t>(Packing::kGzip));
  settings().mutable_bucket()->set_error_prefix(
      "!{timestamp:yyyy}/!{firehose:error-output-type}/");
  status_of_request_ = [](size_t number) { return number == 1 ? 500 : 200; };
  Start();
  Put("a", "first");
  Put("bad", "second");
  StepAfter(absl::Seconds(1));
  ASSERT_THAT(ObjectsIn("good"), SizeIs(2));
  // Another delivery stream has the same prefix.
  std::string other = ObjectsIn("good").begin()->first;
  other.insert(other.find("lake-"), "old-");
  std::filesystem::copy(Bucket("good/" + ObjectsIn("good").begin()->first),
                        Bucket("good/" + other));

  rejected_data_.clear();
  const v1::RedeliveryRow result = Redeliver();
  EXPECT_EQ(result.problem(), "");
  EXPECT_EQ(result.delivered_records(), 2U);
  EXPECT_THAT(handled_, ElementsAre("first=a", "second=bad", "second=bad"));
  EXPECT_THAT(accepted_, ElementsAre("bad!\n", "a!\n"));
  EXPECT_THAT(ObjectsIn("good"), ElementsAre(::testing::Key(other)));
}

TEST_F(FirehoseDeliveryTest, ARedeliveryReadsTheErrorObjectsOfRelease03) {
  UseHandler();
  Start();
  const std::string directory = Bucket("good/processing-failed/2023/11/14/22/");
  const std::string name =
      "lake-1-2023-11-14-22-13-20-00000000-0000-4000-8000-00000000000";
  std::filesystem::create_directories(directory);
  for (int i = 0; i < 2; ++i) {
    std::ofstream(directory + name + "1", std::ios::app)
        << R"({"arrivalTimestamp":1700000000000,"rawData":"YQ=="})"
        << "\n";
  }
  std::ofstream(directory + name + "2.gz") << "\x1F\x8B\x08";
  const v1::RedeliveryRow result = Redeliver();
  EXPECT_THAT(result.problem(), HasSubstr("2.gz, which was left in place"));
  EXPECT_EQ(Delivered(), "a!a!\x1F\x8B\x08");
}

TEST_F(FirehoseDeliveryTest, ARedeliveryUnpacksWhatWasTooLargeBefore) {
  Start();
  std::string text;
  while (text.size() < 17U << 20)
    absl::StrAppend(&text, text.size(), std::string(500, 'a'));
  Put(MarkedFrame(text));
  StepAfter(absl::Seconds(1));
  EXPECT_EQ(Redeliver().rejected_records(), 1U);

  MemoryBudget more(512U << 20, &node_.clock);
  parts_.memory = &more;
  Restart();
  EXPECT_EQ(Redeliver().delivered_records(), 1U);
  EXPECT_TRUE(Delivered() == text);
  delivery_.reset();
}

TEST_F(FirehoseDeliveryTest, ARedeliveryAttemptsEveryRequest) {
  UseEndpoint(/*retry_s=*/0);
  status_of_request_ = [this](size_t) {
    node_.clock.Advance(absl::Minutes(3));
    return 400;
  };
  PutLargeRecords(10);
  StepAfter(absl::Seconds(1));
  request_ids_.clear();
  EXPECT_EQ(Redeliver().rejected_records(), 10U);
  EXPECT_THAT(request_ids_, SizeIs(10));
}

TEST_F(FirehoseDeliveryTest, TheStatusTellsACrashButQuotesNoException) {
  UseHandler();
  Invocation invocation;
  invocation.outcome = Invocation::Outcome::kFunctionError;
  invocation.error = "secret";
  places_.invoke = [&](const std::string&) { return invocation; };
  Start();
  Put("a");
  StepAfter(absl::Seconds(1));
  EXPECT_THAT(Progress().problem,
              ::testing::EndsWith(": Lambda.FunctionError"));
  invocation.has_crashed = true;
  invocation.error = "the handler's process ended with exit code 1";
  Put("b");
  StepAfter(absl::Seconds(1));
  EXPECT_THAT(Progress().problem, HasSubstr("ended with exit code 1"));
}

}  // namespace
}  // namespace trireme
