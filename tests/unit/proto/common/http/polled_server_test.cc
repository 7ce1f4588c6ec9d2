#include "proto/common/http/polled_server.h"

#include <arpa/inet.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "gtest/gtest.h"
#include "proto/common/processes/peer_user.h"

namespace trireme {
namespace {

class PolledServerTest : public ::testing::Test {
 protected:
  PolledServerTest() {
    server_ = *PolledServer::Listen(
        {.body_bytes_max = 10, .admits = [this](int socket) {
           users_ = {PeerUser(socket), PeerUserFromProc(socket)};
           return admits_;
         }});
  }
  ~PolledServerTest() override {
    for (const int client : clients_) close(client);
  }

  int Connect(const std::string& bytes) {
    const int client = clients_.emplace_back(socket(AF_INET, SOCK_STREAM, 0));
    sockaddr_in address = {AF_INET, htons(server_->port())};
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    EXPECT_EQ(
        connect(client, reinterpret_cast<sockaddr*>(&address), sizeof(address)),
        0);
    EXPECT_EQ(send(client, bytes.data(), bytes.size(), 0), bytes.size());
    return client;
  }
  PolledServer::Call NextCall() {
    for (int i = 0; i < 200; ++i) {
      if (auto call = server_->Poll(absl::Milliseconds(100))) return *call;
    }
    ADD_FAILURE() << "no request arrived";
    return {};
  }

  bool admits_ = true;
  std::array<std::optional<uid_t>, 2> users_;
  std::vector<int> clients_;
  std::unique_ptr<PolledServer> server_;
};

TEST_F(PolledServerTest, ThePeersUserIsKnownUntilItClosesItsSocket) {
  Connect("GET /a HTTP/1.1\r\n\r\n");
  EXPECT_EQ(NextCall().request.target, "/a");
  for (const auto& user : users_) EXPECT_EQ(user, geteuid());
  close(Connect(""));
  clients_.pop_back();
  server_->Poll(absl::Seconds(20));
  for (const auto& user : users_) EXPECT_EQ(user, std::nullopt);
}

TEST_F(PolledServerTest, AConnectionThatIsNotAdmittedIsClosed) {
  admits_ = false;
  const int client = Connect("GET /a HTTP/1.1\r\n\r\n");
  EXPECT_FALSE(server_->Poll(absl::Seconds(20)).has_value());
  char byte = 0;
  EXPECT_LE(recv(client, &byte, 1, 0), 0);
}

TEST_F(PolledServerTest, SilentConnectionsDoNotKeepOthersOut) {
  for (size_t i = 0; i < 2 * PolledServer::kConnectionsMax; ++i) Connect("GE");
  Connect("GET /late HTTP/1.1\r\n\r\n");
  EXPECT_EQ(NextCall().request.target, "/late");
}

TEST_F(PolledServerTest, AClientThatExpectsToContinueIsAskedForItsBody) {
  const int client = Connect(
      "POST / HTTP/1.1\r\nExpect: 100-continue\r\nContent-Length: 2\r\n\r\n");
  EXPECT_FALSE(server_->Poll(absl::Seconds(20)).has_value());
  std::string response(25, '\0');
  ASSERT_EQ(recv(client, response.data(), response.size(), MSG_WAITALL), 25);
  EXPECT_EQ(response, "HTTP/1.1 100 Continue\r\n\r\n");
  ASSERT_EQ(send(client, "ab", 2, 0), 2);
  EXPECT_EQ(NextCall().request.body, "ab");
}

TEST_F(PolledServerTest, MalformedAndLargeRequestsAreRejected) {
  const std::string chunked =
      "POST / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n";
  const std::string filler(HttpLimits().header_bytes_max + 1, '0');
  const std::vector<std::pair<std::string, int>> cases = {
      {"POST / HTTP/1.1\r\nContent-Length: 10\r\n\r\n0123456789", 0},
      {"POST / HTTP/1.1\r\nContent-Length: 11\r\n\r\n", 413},
      {chunked + "6\r\n012345\r\n5\r\n01234\r\n", 413},
      {"GET / HTTP/1.1\r\nA: " + filler, 431},
      {"POST / HTTP/1.1\r\nTransfer-Encoding: gzip\r\n\r\n", 501},
      {"\x16\x03\x01 hello\r\n\r\n", 400}};
  for (const auto& [bytes, rejection] : cases) {
    Connect(bytes);
    EXPECT_EQ(NextCall().rejection, rejection) << bytes.substr(0, 70);
  }
  // Current versions of Beast have a lower limit of their own for this line.
  Connect(chunked + filler);
  const int rejection = NextCall().rejection;
  EXPECT_TRUE(rejection == 431 || rejection == 400) << rejection;
}

}  // namespace
}  // namespace trireme
