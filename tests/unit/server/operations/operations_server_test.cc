#include "server/operations/operations_server.h"

#include <gmock/gmock.h>

#include <filesystem>
#include <fstream>
#include <regex>
#include <set>
#include <sstream>
#include <string>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "nlohmann/json.hpp"
#include "server/base/api/await.h"
#include "server/cluster/inspection/inspection.h"
#include "tests/unit/server/base/http/http_wire.h"
#include "tests/unit/server/grpc/grpc_server_fixture.h"

namespace trireme {
namespace {

using testing::HasSubstr;
using testing::Not;
using testing::StartsWith;

constexpr char kOk[] = "HTTP/1.1 200";

class OperationsServerTest : public GrpcServerTest {
 protected:
  OperationsServerTest()
      : meter_(&node_.data_keys),
        loads_(&meter_, /*remote=*/nullptr, &node_.replicas,
               &node_.replica.state().catalog()) {
    OperationsServerOptions options;
    options.address = "127.0.0.1:0";
    auto server =
        OperationsServer::Start(options, &node_.access, server_->json_calls());
    EXPECT_OK(server);
    operations_ = *std::move(server);
    // Whose tokens the gateway makes.
    node_.access.Attach(&node_.replica.state().tables(), SystemClock::Get());
  }
  ~OperationsServerTest() override { operations_->Stop(absl::ZeroDuration()); }
  void Serve() {
    MetricSources sources;
    sources.broker = &node_.broker;
    sources.log = &log_;
    sources.data_keys = &node_.data_keys;
    sources.grpc = &server_->calls();
    sources.clients = &clients_;
    sources.history = &history_;
    sources.loads = &loads_;
    operations_->Serve(sources);
  }

  // The answer to one request of HTTP/1.0, until the server closes.
  std::string Send(const std::string& line, const std::string& headers = "",
                   const std::string& body = "") {
    const std::string request =
        absl::StrCat(line, " HTTP/1.0\r\nHost: ", host_, "\r\n", headers,
                     "Content-Length: ", body.size(), "\r\n\r\n", body);
    HttpWire wire(operations_->port());
    EXPECT_TRUE(wire.Send(request));
    return wire.ReceiveAll();
  }
  static std::string Basic(const std::string& credentials) {
    return absl::StrCat("Authorization: Basic ",
                        absl::Base64Escape(credentials), "\r\n");
  }

  std::string host_ = "localhost:7480";  // That requests name.
  LoadMeter meter_;
  StreamLoads loads_;
  LogWriter::Metrics log_;
  ClientMetrics clients_;
  WriteMeter written_;
  StreamHistory history_{&written_};
  std::unique_ptr<OperationsServer> operations_;
};

TEST_F(OperationsServerTest, ProbesTellALiveNodeFromOneThatServes) {
  EXPECT_THAT(Send("GET /healthz"), StartsWith(kOk));
  EXPECT_THAT(Send("GET /readyz"), StartsWith("HTTP/1.1 503"));
  EXPECT_THAT(Send("GET /metrics"), StartsWith("HTTP/1.1 503"));
  Serve();
  node_.replicas.known.clear();
  EXPECT_THAT(Send("GET /readyz"), HasSubstr("has not caught up yet"));
  KnownNode self;
  self.report.node = NodeId(1);
  self.report.groups = {{.group = kMetaGroup, .leader = NodeId(1)}};
  node_.replicas.known = {self};
  EXPECT_THAT(Send("GET /readyz"), StartsWith(kOk));
  operations_->StartDraining();
  EXPECT_THAT(Send("GET /readyz"), StartsWith("HTTP/1.1 503"));
  EXPECT_THAT(Send("GET /healthz"), StartsWith(kOk));
}

TEST_F(OperationsServerTest, WhatDashboardsAndAlertsAskForIsThere) {
  Serve();
  const std::string metrics = Send("GET /metrics");
  ASSERT_THAT(metrics, StartsWith(kOk));
  const std::regex metric("(trireme|process)_[a-z_]+");
  std::set<std::string> asked;
  for (const auto& file : std::filesystem::recursive_directory_iterator(
           TRIREME_SOURCE_DIR "/deploy/monitoring")) {
    if (!file.is_regular_file()) continue;
    std::ostringstream text;
    text << std::ifstream(file.path()).rdbuf();
    const std::string all = text.str();
    for (std::sregex_iterator found(all.begin(), all.end(), metric), end;
         found != end; ++found) {
      absl::string_view name(all.data() + found->position(),
                             static_cast<size_t>(found->length()));
      for (const char* const part : {"_bucket", "_count", "_sum"}) {
        if (name == "trireme_client_metric_sum") break;
        absl::ConsumeSuffix(&name, part);
      }
      asked.emplace(name);
    }
  }
  EXPECT_GE(asked.size(), 25u);
  for (const std::string& name : asked) {
    // Workers export these, and lambda_test checks them.
    if (name.starts_with("trireme_function_")) continue;
    EXPECT_THAT(metrics, HasSubstr(absl::StrCat("# TYPE ", name, " ")));
  }
}

TEST_F(OperationsServerTest, StreamsAndCallsAreCounted) {
  Serve();
  CreateStream("s", 1);
  MustPut("12345");
  v1::PutRecordResponse response;
  EXPECT_FALSE(Put("none", "x", &response).ok());
  const std::string metrics = Send("GET /metrics");
  EXPECT_THAT(metrics, HasSubstr("trireme_stream_incoming_bytes_total{stream="
                                 "\"s\"} 6\n"));
  EXPECT_THAT(metrics,
              HasSubstr("trireme_call_seconds_count{api=\"grpc\",operation="
                        "\"PutRecord\"} 2\n"));
  EXPECT_THAT(metrics,
              HasSubstr("trireme_call_errors_total{api=\"grpc\",operation="
                        "\"PutRecord\",error=\"ResourceNotFoundException\"} "
                        "1\n"));
}

TEST_F(OperationsServerTest, TellsHowFarReadersWereBehind) {
  KnownNode self;
  self.report.node = NodeId(1);
  self.report.groups = {{.group = kMetaGroup, .leader = NodeId(1)}};
  node_.replicas.known = {self};
  Serve();
  CreateStream("s", 1);
  JoinGroupRequest join;
  join.stream.name = "s";
  join.group_name = "billing";
  join.worker_id = "w";
  ASSERT_OK(Await(node_.broker.consumer_groups().Join(join, node_.Context())));
  MustPut("12345");
  node_.clock.Advance(absl::Seconds(7));
  history_.Measure(node_.broker.DescribeCluster(),
                   node_.broker.inspection().MeasureLags({}), absl::Hours(1));
  EXPECT_THAT(Send("GET /history?stream=s"),
              HasSubstr(R"("consumer_groups":{"billing":[7000.0]})"));
  EXPECT_THAT(Send("GET /history"),
              HasSubstr(R"("streams":{"s":{"millis_behind":7000.0}}})"));
  EXPECT_THAT(Send("GET /history?stream=none"), StartsWith("HTTP/1.1 404"));
  const std::string metric =
      "trireme_consumer_group_behind_seconds{stream=\"s\",group=\"billing\"} 7";
  EXPECT_THAT(Send("GET /metrics"), HasSubstr(metric));
  // Another node tells of it.
  self.report.groups[0].leader = NodeId(2);
  node_.replicas.known = {self};
  EXPECT_THAT(Send("GET /metrics"), Not(HasSubstr(metric)));
}

TEST_F(OperationsServerTest, TheApiInJsonOnlyLooksWithoutAKey) {
  Serve();
  CreateStream("s", 1);
  const std::string list = "POST /api/trireme.v1.Streams/ListStreams";
  const std::string put = "POST /api/trireme.v1.Records/PutRecord";
  const std::string record =
      R"({"stream_name": "s", "partition_key": "k", "data": "eA=="})";
  EXPECT_THAT(Send(list), HasSubstr(R"("stream_names":["s"])"));
  EXPECT_THAT(Send(list, "X-Request-Id: my-own\r\n"),
              HasSubstr("x-request-id: my-own\r\n"));
  EXPECT_THAT(Send(put, "", record), StartsWith("HTTP/1.1 401"));
  EXPECT_THAT(Send(put, Basic("any:thing"), record),
              HasSubstr("shardId-000000000000"));
  EXPECT_THAT(Send(put, Basic("any:thing"), R"({"stream": "s"})"),
              StartsWith("HTTP/1.1 400"));
  const std::string absent =
      Send("POST /api/trireme.v1.Streams/DescribeStreamSummary", "",
           R"({"stream_name": "none"})");
  EXPECT_THAT(absent, StartsWith("HTTP/1.1 404"));
  EXPECT_THAT(absent, HasSubstr(R"("error":"ResourceNotFoundException")"));
  for (const char* const path :
       {"trireme.v1.Streams", "trireme.v1.Streams/None", "google.x/Y",
        "trireme.v1.Records/SubscribeToShard"}) {
    EXPECT_THAT(Send(absl::StrCat("POST /api/", path)),
                StartsWith("HTTP/1.1 404"))
        << path;
  }
  // A page of another site may have its user's rights, but not use them.
  EXPECT_THAT(Send(list, "Origin: https://elsewhere.test\r\n"),
              StartsWith("HTTP/1.1 403"));
  EXPECT_THAT(Send(list, "Origin: http://localhost:7480\r\n"), StartsWith(kOk));
  // Nor one whose name was made to lead to this machine.
  host_ = "elsewhere.test:7480";
  EXPECT_THAT(Send("GET /metrics"), StartsWith("HTTP/1.1 403"));
}

TEST_F(OperationsServerTest, AClosedClusterAsksHereToo) {
  node_.access.ReplaceFileKeys(*AccessKeys::Make({{"ROOT", "root-secret"}}));
  Serve();
  EXPECT_THAT(Send("GET /metrics"), StartsWith(kOk));
  const std::string close = "POST /api/trireme.v1.Access/UpdateAccessMode";
  ASSERT_THAT(Send(close, Basic("ROOT:root-secret"), R"({"mode": "CLOSED"})"),
              StartsWith(kOk));
  const std::string refused = Send("GET /metrics");
  EXPECT_THAT(refused, StartsWith("HTTP/1.1 401"));
  EXPECT_THAT(refused, HasSubstr("www-authenticate: Basic"));
  EXPECT_THAT(Send("GET /metrics", Basic("ROOT:other")),
              StartsWith("HTTP/1.1 401"));
  EXPECT_THAT(Send("GET /metrics", Basic("ROOT:root-secret")), StartsWith(kOk));
  EXPECT_THAT(Send("POST /api/trireme.v1.Streams/ListStreams"),
              StartsWith("HTTP/1.1 401"));
  EXPECT_THAT(Send("GET /healthz"), StartsWith(kOk));
  EXPECT_THAT(Send("GET /"), HasSubstr("<title>Trireme</title>"));
}

TEST_F(OperationsServerTest, ThePoliciesOfTheApiInJsonSeeTheCaller) {
  node_.access.ReplaceFileKeys(*AccessKeys::Make({{"ROOT", "root-secret"}}));
  Serve();
  const auto call = [this](const char* method, const std::string& key,
                           const nlohmann::json& request) {
    return Send(absl::StrCat("POST /api/trireme.v1.", method), Basic(key),
                request.dump());
  };
  const std::string root = "ROOT:root-secret";
  ASSERT_THAT(call("Access/UpdateAccessMode", root, {{"mode", "CLOSED"}}),
              StartsWith(kOk));
  for (const bool is_near : {true, false}) {
    const std::string user = is_near ? "near" : "far";
    const std::string policy = absl::StrCat(
        R"({"Statement": {"Effect": "Allow", "Action": "*", "Resource": "*",
            "Condition": {"IpAddress": {"aws:SourceIp": ")",
        is_near ? "127.0.0.0/8" : "10.0.0.0/8", R"("}}}})");
    ASSERT_THAT(
        call("Access/PutUser", root, {{"user_name", user}, {"policy", policy}}),
        StartsWith(kOk));
    const std::string made =
        call("Access/CreateAccessKey", root, {{"user_name", user}});
    const auto key = nlohmann::json::parse(made.substr(made.find('{')));
    const std::string shown =
        absl::StrCat(key["access_key_id"].get<std::string>(), ":",
                     key["secret_access_key"].get<std::string>());
    EXPECT_THAT(call("Streams/ListStreams", shown, nlohmann::json::object()),
                StartsWith(is_near ? kOk : "HTTP/1.1 403"));
  }
}

}  // namespace
}  // namespace trireme
