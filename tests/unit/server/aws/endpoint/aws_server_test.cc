// The whole endpoint on a real socket, with access keys: who may call.
#include "server/aws/endpoint/aws_server.h"

#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <string>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "server/aws/protocol/crc32.h"
#include "tests/unit/server/broker/broker_fixture.h"

namespace trireme {
namespace {

constexpr char kKey[] = "AKIDTRIREME";
constexpr char kSecret[] = "not-a-secret-at-all";

class AwsServerTest : public testing::Test {
 protected:
  void Start(bool with_keys) {
    AwsServerOptions options;
    options.address = "127.0.0.1:0";
    if (with_keys) {
      access_.ReplaceFileKeys(*AccessKeys::Make({{kKey, kSecret}}));
    }
    auto server = AwsServer::Start(options, &access_);
    ASSERT_TRUE(server.ok()) << server.status();
    server_ = *std::move(server);
  }
  void TearDown() override {
    if (server_ != nullptr) server_->Stop(absl::ZeroDuration());
  }

  // The answer to one request of HTTP/1.0, until the server closes.
  std::string Send(const std::string& request) {
    const int fd = socket(AF_INET, SOCK_STREAM, 0);
    sockaddr_in address = {};
    address.sin_family = AF_INET;
    address.sin_port = htons(static_cast<uint16_t>(server_->port()));
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    EXPECT_EQ(
        connect(fd, reinterpret_cast<sockaddr*>(&address), sizeof(address)), 0);
    EXPECT_EQ(send(fd, request.data(), request.size(), MSG_NOSIGNAL),
              static_cast<ssize_t>(request.size()));
    std::string answer;
    char buffer[4096];
    while (true) {
      const ssize_t got = recv(fd, buffer, sizeof(buffer), 0);
      if (got <= 0) break;
      answer.append(buffer, static_cast<size_t>(got));
    }
    close(fd);
    return answer;
  }
  std::string Post(const std::string& path, const std::string& headers,
                   const std::string& body) {
    return Send(absl::StrCat("POST ", path, " HTTP/1.0\r\nHost: h\r\n", headers,
                             "Content-Length: ", body.size(), "\r\n\r\n",
                             body));
  }

  Access access_{AccessOptions()};
  std::unique_ptr<AwsServer> server_;
};

constexpr char kListStreams[] =
    "Content-Type: application/x-amz-json-1.1\r\n"
    "X-Amz-Target: Kinesis_20131202.ListStreams\r\n";

TEST_F(AwsServerTest, WithKeysNobodyElseMayCall) {
  Start(/*with_keys=*/true);
  const std::string by_api = Post("/", kListStreams, "{}");
  EXPECT_TRUE(absl::StrContains(by_api, " 400 ")) << by_api;
  EXPECT_TRUE(absl::StrContains(by_api, "MissingAuthenticationTokenException"))
      << by_api;
  EXPECT_TRUE(absl::StrContains(
      Post("/",
           absl::StrCat(kListStreams,
                        "X-Amz-Date: 20150830T123600Z\r\n"
                        "Authorization: AWS4-HMAC-SHA256 Credential=",
                        kKey,
                        "/20150830/us-east-1/kinesis/aws4_request, "
                        "SignedHeaders=host;x-amz-date;x-amz-target, "
                        "Signature=00\r\n"),
           "{}"),
      "InvalidSignatureException"));
  const std::string refused = Post("/streams/s/records", "", "x");
  EXPECT_TRUE(absl::StrContains(refused, " 401 ")) << refused;
  EXPECT_TRUE(absl::StrContains(refused, "www-authenticate: Basic")) << refused;
  EXPECT_TRUE(absl::StrContains(refused, "MissingAuthenticationTokenException"))
      << refused;
  EXPECT_TRUE(absl::StrContains(
      Post("/", "Content-Type: application/x-www-form-urlencoded\r\n",
           "Action=PutMetricData"),
      "MissingAuthenticationTokenException"));
}

TEST_F(AwsServerTest, HealthChecksNeedNoKey) {
  Start(/*with_keys=*/true);
  const auto health = [this] {
    return Send("GET /health HTTP/1.0\r\nHost: h\r\n\r\n");
  };
  const std::string starting = health();
  EXPECT_TRUE(absl::StrContains(starting, " 503 ")) << starting;
  EXPECT_TRUE(absl::StrContains(starting, "this node is starting")) << starting;
  TestNode node;
  KnownNode self;
  self.report.node = NodeId(1);
  self.report.groups = {{.group = kMetaGroup, .leader = NodeId(1)}};
  node.replicas.known = {self};
  server_->Serve(&node.broker);
  const std::string serving = health();
  EXPECT_TRUE(absl::StrContains(serving, " 200 ")) << serving;
  server_->StartDraining();
  EXPECT_TRUE(absl::StrContains(health(), "this node is shutting down"));
  server_->Stop(absl::ZeroDuration());
}

TEST_F(AwsServerTest, AnswersOfDynamoDbHaveAChecksum) {
  TestNode node(/*threads=*/2);
  node.timers.Start();
  Start(/*with_keys=*/false);
  server_->Serve(&node.broker);
  const std::string headers =
      "Content-Type: application/x-amz-json-1.0\r\n"
      "X-Amz-Target: DynamoDB_20120810.ListTables\r\n"
      "X-Amz-Date: 20150830T123600Z\r\n"
      "Authorization: AWS4-HMAC-SHA256 Credential=any/20150830/us-east-1/"
      "dynamodb/aws4_request, SignedHeaders=host, Signature=00\r\n";
  for (const char* const body : {"{}", R"({"Limit": 0})"}) {
    const std::string answer = Post("/", headers, body);
    const size_t head = answer.find("\r\n\r\n");
    ASSERT_NE(head, std::string::npos) << answer;
    EXPECT_TRUE(absl::StrContains(
        answer, absl::StrCat("x-amz-crc32: ", Crc32(answer.substr(head + 4)))))
        << answer;
  }
  server_->Stop(absl::ZeroDuration());
}

TEST_F(AwsServerTest, NewKeysCountFromTheNextRequestOn) {
  Start(/*with_keys=*/true);
  const auto put = [this](absl::string_view credentials) {
    return Post("/streams/s/records",
                absl::StrCat("Authorization: Basic ",
                             absl::Base64Escape(credentials), "\r\n"),
                "x");
  };
  const std::string old_key = absl::StrCat(kKey, ":", kSecret);
  const std::string new_key = "AKIDNEW:another-secret";
  EXPECT_TRUE(absl::StrContains(put(old_key), " 503 "));
  EXPECT_TRUE(absl::StrContains(put(new_key), " 401 "));
  access_.ReplaceFileKeys(*AccessKeys::Make({{"AKIDNEW", "another-secret"}}));
  EXPECT_TRUE(absl::StrContains(put(old_key), " 401 "));
  EXPECT_TRUE(absl::StrContains(put(new_key), " 503 "));
}

TEST_F(AwsServerTest, WebhooksMayShowAKeyInstead) {
  Start(/*with_keys=*/true);
  const auto basic = [](absl::string_view credentials) {
    return absl::StrCat("Authorization: Basic ",
                        absl::Base64Escape(credentials), "\r\n");
  };
  // Let in, it is told that there is no broker yet.
  EXPECT_TRUE(absl::StrContains(
      Post("/streams/s/records", basic(absl::StrCat(kKey, ":", kSecret)), "x"),
      "503"));
  for (const std::string& wrong :
       {absl::StrCat(kKey, ":wrong"), absl::StrCat(kKey, ":"),
        absl::StrCat("other:", kSecret), std::string(kKey)}) {
    const std::string answer = Post("/streams/s/records", basic(wrong), "x");
    EXPECT_TRUE(absl::StrContains(answer, " 401 ")) << answer;
  }
  // Not for the API, and not in its errors.
  const std::string refused = Post(
      "/", absl::StrCat(kListStreams, basic(absl::StrCat(kKey, ":", kSecret))),
      "{}");
  EXPECT_TRUE(absl::StrContains(refused, "Authorization=Basic ...")) << refused;
}

TEST_F(AwsServerTest, WithoutKeysNoForeignPageDrivesIt) {
  Start(/*with_keys=*/false);
  const auto answer = [&](const std::string& origin) {
    return Post("/streams/s/records", absl::StrCat("Origin: ", origin, "\r\n"),
                "x");
  };
  for (const char* foreign : {"http://evil.example", "https://evil.example:444",
                              "null", "http://localhost.evil.example"}) {
    EXPECT_TRUE(absl::StrContains(answer(foreign), " 403 ")) << foreign;
  }
  for (const char* own : {"http://localhost:3000", "http://127.0.0.1",
                          "https://[::1]:8443", "http://app.localhost"}) {
    EXPECT_TRUE(absl::StrContains(answer(own), " 503 ")) << answer(own);
  }
}

TEST_F(AwsServerTest, WithoutKeysAnySignatureWillDo) {
  Start(/*with_keys=*/false);
  EXPECT_TRUE(absl::StrContains(
      Post("/",
           absl::StrCat(kListStreams,
                        "X-Amz-Date: 20150830T123600Z\r\n"
                        "Authorization: AWS4-HMAC-SHA256 Credential=a, "
                        "SignedHeaders=host, Signature=b\r\n"),
           "{}"),
      "ServiceUnavailableException"));
  EXPECT_TRUE(absl::StrContains(Post("/", kListStreams, "{}"),
                                "MissingAuthenticationTokenException"));
}

}  // namespace
}  // namespace trireme
