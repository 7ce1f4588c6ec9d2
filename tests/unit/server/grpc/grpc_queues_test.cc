#include <chrono>
#include <nlohmann/json.hpp>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "client/cli/output/format.h"
#include "client/client.h"
#include "gmock/gmock.h"
#include "server/queues/kept_queues.h"
#include "tests/unit/server/grpc/grpc_command_fixture.h"
#include "trireme/v1/queues.grpc.pb.h"

namespace trireme {
namespace {

using ::testing::HasSubstr;

// `trireme queue` against a real server, whose time passes when told.
class GrpcQueuesTest : public GrpcCommandTest {
 protected:
  GrpcQueuesTest() {
    CreateStream("s", 1);
    node_.broker.kept_queues().Start();
  }
  ~GrpcQueuesTest() override { node_.broker.kept_queues().Stop(); }

  void MakeQueue(std::vector<std::string> settings = {}) {
    settings.insert(settings.begin(),
                    {"queue", "create", "work", "--stream", "s"});
    ASSERT_EQ(Run(std::move(settings)), cli::kExitOk) << err_;
    AwaitQueue("ACTIVE");
  }
  // Its keeper looks after it ten times a second.
  void AwaitQueue(const std::string& status) {
    do {
      node_.clock.Advance(absl::Milliseconds(100));
      node_.timers.RunDue();
      ASSERT_EQ(Run({"--output", "json", "queue", "list"}), cli::kExitOk)
          << err_;
    } while (StatusOf(nlohmann::json::parse(out_)["Queues"]) != status);
  }
  // Empty: there is none.
  static std::string StatusOf(const nlohmann::json& queues) {
    return queues.empty() ? "" : std::string(queues[0]["QueueStatus"]);
  }
  // The one record there is, or null.
  nlohmann::json Receive(std::vector<std::string> options = {}) {
    options.insert(options.begin(), {"--output", "json", "queue", "receive",
                                     "work", "--wait", "0"});
    EXPECT_EQ(Run(std::move(options)), cli::kExitOk) << err_;
    return out_.empty() ? nlohmann::json() : nlohmann::json::parse(out_);
  }
  nlohmann::json AwaitRecord(const std::vector<std::string>& options = {}) {
    nlohmann::json record;
    while (record.is_null()) record = Receive(options);
    return record;
  }
};

TEST_F(GrpcQueuesTest, ARecordIsReceivedUntilItIsAcknowledged) {
  MakeQueue({"--visibility-timeout", "30", "--max-receives", "2"});
  EXPECT_TRUE(Receive().is_null());
  MustPut("hello");
  EXPECT_EQ(AwaitRecord()["ReceiveCount"], 1);
  EXPECT_TRUE(Receive().is_null());

  node_.clock.Advance(absl::Seconds(30));
  EXPECT_EQ(Receive()["ReceiveCount"], 2);
  node_.clock.Advance(absl::Seconds(30));
  EXPECT_TRUE(Receive().is_null());
  const std::string dead = Receive({"--dead-letters"})["ReceiptHandle"];
  ASSERT_EQ(Run({"queue", "restore", "work", dead}), cli::kExitOk) << err_;
  const nlohmann::json restored = Receive();
  EXPECT_EQ(restored["Data"], "aGVsbG8=");
  const std::string handle = restored["ReceiptHandle"];
  ASSERT_EQ(Run({"queue", "acknowledge", "work", handle}), cli::kExitOk)
      << err_;
  node_.clock.Advance(absl::Seconds(30));
  EXPECT_TRUE(Receive().is_null());
  EXPECT_TRUE(Receive({"--dead-letters"}).is_null());
}

TEST_F(GrpcQueuesTest, AReceiverGetsARecordsHeaders) {
  MakeQueue();
  v1::PutRecordRequest request;
  request.set_stream_name("s");
  request.set_partition_key("k");
  request.add_headers()->set_name("a");
  request.mutable_headers(0)->set_value("1");
  grpc::ClientContext context;
  v1::PutRecordResponse response;
  ASSERT_TRUE(records_->PutRecord(&context, request, &response).ok());
  const auto expected =
      nlohmann::json::parse(R"([{"Name": "a", "Value": "MQ=="}])");
  EXPECT_EQ(AwaitRecord()["Headers"], expected);
  node_.clock.Advance(absl::Seconds(30));
  EXPECT_EQ(Receive({"--deaggregate"})["Headers"], expected);
}

TEST_F(GrpcQueuesTest, WhatNobodyGotIsGivenToOthersAtOnce) {
  MakeQueue();
  grpc::ClientContext context;
  context.set_deadline(std::chrono::system_clock::now() +
                       std::chrono::milliseconds(300));
  v1::ReceiveQueueRecordsRequest request;
  request.set_queue("work");
  request.set_wait_time_seconds(20);
  v1::ReceiveQueueRecordsResponse response;
  const grpc::Status left = v1::Queues::NewStub(channel_)->ReceiveQueueRecords(
      &context, request, &response);
  EXPECT_EQ(left.error_code(), grpc::StatusCode::DEADLINE_EXCEEDED);

  MustPut("hello");
  EXPECT_EQ(AwaitRecord()["ReceiveCount"], 1);
}

TEST_F(GrpcQueuesTest, AQueueStartsWithTheFirstRecordAtItsStartTime) {
  MustPut("before");
  node_.clock.Advance(absl::Milliseconds(1));
  const std::string start = cli::TimeText(node_.clock.WallNow());
  MustPut("at");
  node_.clock.Advance(absl::Seconds(10));
  MustPut("after");
  MakeQueue({"--from", start});
  for (const char* data : {"at", "after"})
    EXPECT_EQ(AwaitRecord({"--limit", "1"})["Data"], absl::Base64Escape(data));
  EXPECT_TRUE(Receive().is_null());
}

TEST_F(GrpcQueuesTest, TheServerRejectsAStartTimeInTheFuture) {
  v1::CreateQueueRequest request;
  request.set_queue_name("work");
  request.set_stream_name("s");
  request.set_start(v1::CreateQueueRequest::AT_TIMESTAMP);
  request.mutable_timestamp()->set_seconds(
      absl::ToUnixSeconds(node_.clock.WallNow() + absl::Minutes(1)));
  grpc::ClientContext context;
  v1::CreateQueueResponse response;
  const grpc::Status created =
      v1::Queues::NewStub(channel_)->CreateQueue(&context, request, &response);
  EXPECT_EQ(created.error_code(), grpc::StatusCode::INVALID_ARGUMENT);
  EXPECT_THAT(created.error_message(), HasSubstr("is in the future"));
}

// Nodes of release 0.2 accept a future time, so the command checks it too.
TEST_F(GrpcQueuesTest, TheCommandRejectsAFutureTimeOrASequenceNumber) {
  for (const char* from : {"2999-01-01T00:00:00Z", "12345", "yesterday"}) {
    EXPECT_EQ(Run({"queue", "create", "work", "--stream", "s", "--from", from}),
              cli::kExitUsage)
        << from;
  }
  EXPECT_EQ(Run({"queue", "describe", "work"}), cli::kExitNotFound);
}

TEST_F(GrpcQueuesTest, QueuesAreFoundByNameAndByArn) {
  MakeQueue();
  ASSERT_EQ(Run({"--output", "json", "queue", "describe", "work"}),
            cli::kExitOk);
  const std::string arn = nlohmann::json::parse(out_)["Queues"][0]["QueueARN"];
  ASSERT_EQ(Run({"queue", "describe", arn}), cli::kExitOk) << err_;
  ASSERT_EQ(Run({"resource", "tag-resource", arn, "team=a"}), cli::kExitOk)
      << err_;
  ASSERT_EQ(Run({"resource", "list-tags-for-resource", arn}), cli::kExitOk)
      << err_;
  EXPECT_THAT(out_, HasSubstr("team"));

  EXPECT_EQ(Run({"queue", "create", "work", "--stream", "s"}),
            cli::kExitFailed);
  EXPECT_THAT(err_, HasSubstr("queue 'work' already exists"));
  EXPECT_EQ(Run({"queue", "receive", "play"}), cli::kExitNotFound);
  EXPECT_THAT(err_, HasSubstr("run `trireme queue list`"));
  EXPECT_EQ(Run({"queue", "acknowledge", "work", "handle"}), cli::kExitPartial);
  EXPECT_THAT(err_, HasSubstr("not valid for this queue"));
}

TEST_F(GrpcQueuesTest, AStreamIsDeletedAfterItsQueues) {
  MakeQueue();
  EXPECT_EQ(Run({"stream", "delete", "s"}), cli::kExitFailed);
  EXPECT_THAT(err_, HasSubstr("is in use by queue 'work'; delete that first"));
  ASSERT_EQ(Run({"queue", "delete", "work"}), cli::kExitOk) << err_;
  AwaitQueue("");
  EXPECT_EQ(Run({"stream", "delete", "s"}), cli::kExitOk) << err_;
}

}  // namespace
}  // namespace trireme
