// What a server says before there is a node to serve, and of itself: health
// and reflection.
#include <memory>
#include <string>

#include "client/client.h"
#include "client/internal/rpc/client_routing.h"
#include "gmock/gmock.h"
#include "server/base/api/start_gate.h"
#include "server/grpc/grpc_server.h"
#include "tests/unit/server/broker/broker_fixture.h"
#include "tests/unit/server/grpc/raw_call.h"

namespace trireme {
namespace {

using ::testing::HasSubstr;

class GrpcServerStartTest : public ::testing::Test {
 protected:
  GrpcServerStartTest() : node_(/*threads=*/1) {
    GrpcServerOptions options;
    options.address = "127.0.0.1:0";
    auto server = GrpcServer::Start(options);
    EXPECT_OK(server);
    server_ = *std::move(server);
    channel_ =
        grpc::CreateChannel("127.0.0.1:" + std::to_string(server_->port()),
                            grpc::InsecureChannelCredentials());
  }
  ~GrpcServerStartTest() override { server_.reset(); }

  // As bytes: the message types linked here would also be described.
  std::string Health() {
    std::string answer;
    const grpc::Status status =
        SendBytes(channel_, "/grpc.health.v1.Health/Check", "", &answer);
    EXPECT_TRUE(status.ok()) << status.error_message();
    return answer;
  }

  TestNode node_;
  std::unique_ptr<GrpcServer> server_;
  std::shared_ptr<grpc::Channel> channel_;
};

TEST_F(GrpcServerStartTest, UntilItServesEveryCallIsToldThatTheNodeStarts) {
  for (const auto* const method : AllMethods(channel_)) {
    const std::string call = PathOf(*method);
    const grpc::Status status = SendBytes(channel_, call, "");
    EXPECT_EQ(status.error_code(), grpc::StatusCode::UNAVAILABLE) << call;
    EXPECT_EQ(ReasonIn(status), "NodeStarting") << call;
    EXPECT_THAT(status.error_message(), HasSubstr("this node is starting"));
    google::rpc::RetryInfo retry;
    ASSERT_EQ(DetailsIn(status).details_size(), 3) << call;
    EXPECT_TRUE(DetailsIn(status).details(1).UnpackTo(&retry)) << call;
  }
  server_->Serve(&node_.broker);
  EXPECT_TRUE(
      SendBytes(channel_, "/trireme.v1.Cluster/GetClusterStatus", "").ok());
}

TEST_F(GrpcServerStartTest, HealthChecksFollowTheNode) {
  const std::string serving = "\x08\x01";
  const std::string not_serving = "\x08\x02";
  EXPECT_EQ(Health(), not_serving);
  server_->Serve(&node_.broker);
  EXPECT_EQ(Health(), serving);
  server_->StartDraining();
  EXPECT_EQ(Health(), not_serving);
}

TEST_F(GrpcServerStartTest, ReflectionDescribesEveryServiceItLists) {
  const std::string listed =
      AskReflection(channel_, "list_services: '*'")->DebugString();
  for (const std::string service :
       {"trireme.v1.Records", "trireme.v1.Streams", "trireme.v1.Cluster",
        "grpc.health.v1.Health"}) {
    EXPECT_THAT(listed, HasSubstr('"' + service + '"'));
    const std::string described =
        AskReflection(channel_, "file_containing_symbol: '" + service + "'")
            ->DebugString();
    EXPECT_THAT(described, HasSubstr("file_descriptor_response")) << service;
  }
}

TEST(GrpcStartGateTest, OnlyAClientWithoutAnotherNodeIsHeld) {
  ManualClock clock;  // It stands still, so a held call stays held.
  Timers timers(&clock);
  StartGate gate(&timers);
  const auto server =
      GrpcServer::Start({.address = "127.0.0.1:0", .gate = &gate});
  ASSERT_OK(server);
  const auto list_streams = [&](size_t addresses, absl::Duration timeout) {
    client::ClientOptions options;
    options.endpoints.assign(addresses,
                             "127.0.0.1:" + std::to_string((*server)->port()));
    const auto client = client::Client::Create(options);
    const client::Endpoint& endpoint =
        client::ClientRouting::endpoints(**client).current();
    EXPECT_OK(endpoint.Connect("ListStreams", absl::Minutes(1)));
    grpc::ClientContext context;
    context.set_deadline(absl::ToChronoTime(absl::Now() + timeout));
    endpoint.Identify(&context);
    v1::ListStreamsResponse response;
    return endpoint.streams->ListStreams(&context, {}, &response);
  };
  EXPECT_EQ(ReasonIn(list_streams(2, absl::Minutes(1))), "NodeStarting");
  EXPECT_EQ(list_streams(1, absl::Milliseconds(200)).error_code(),
            grpc::StatusCode::DEADLINE_EXCEEDED);
  gate.Open();
}

}  // namespace
}  // namespace trireme
