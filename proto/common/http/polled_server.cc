#include "proto/common/http/polled_server.h"

#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <boost/beast/http/status.hpp>
#include <cerrno>
#include <cstring>

#include "absl/strings/str_cat.h"
#include "proto/common/http/http1_parser.h"

namespace trireme {
namespace {

bool IsTransient(int error) { return error == EAGAIN || error == EINTR; }

void EnableSocketOption(int socket, int level, int option) {
  const int on = 1;
  setsockopt(socket, level, option, &on, sizeof(on));
}

}  // namespace

struct PolledServer::Connection {
  Connection(int accepted, const HttpLimits& server_limits)
      : socket(accepted), limits(server_limits) {}
  ~Connection() { close(socket); }
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  bool sending() const { return sent < output.size(); }
  bool finished() const {
    return broken || (!keep_alive && !awaits_response && !sending());
  }

  void Receive() {
    std::array<char, 64U << 10> buffer;
    const ssize_t got = recv(socket, buffer.data(), buffer.size(), 0);
    if (got > 0) input.append(buffer.data(), static_cast<size_t>(got));
    // The limit applies to a client that sends without awaiting responses.
    broken |= got == 0 || (got < 0 && !IsTransient(errno)) ||
              input.size() > 4 * limits.header_bytes_max;
  }

  // Returns the next request, once it is complete or rejected.
  std::optional<Call> Parse(uint64_t id) {
    if (input.empty()) return std::nullopt;
    if (parser == nullptr)
      parser = std::make_unique<Http1Parser>(limits, budget);
    const bool had_head = parser->head_done();
    absl::string_view rest = input;
    while (!rest.empty() && !parser->done() && parser->refusal() == 0) {
      const size_t used = parser->Parse(rest);
      if (used == 0) break;
      rest.remove_prefix(used);
    }
    input.erase(0, input.size() - rest.size());
    if (!parser->done() && parser->refusal() == 0) {
      if (!had_head && parser->head_done() && parser->expects_continue())
        Send("HTTP/1.1 100 Continue\r\n\r\n", "");
      return std::nullopt;
    }
    const std::unique_ptr<Http1Parser> ended = std::move(parser);
    awaits_response = true;
    keep_alive = ended->refusal() == 0 && ended->keep_alive();
    return Call{id, ended->TakeRequest(), ended->refusal()};
  }

  // Returns the number of bytes that the socket took.
  size_t Write(absl::string_view head, absl::string_view body) {
    std::array<iovec, 2> pieces = {
        iovec{const_cast<char*>(head.data()), head.size()},
        iovec{const_cast<char*>(body.data()), body.size()}};
    msghdr message = {};
    message.msg_iov = pieces.data();
    message.msg_iovlen = pieces.size();
    const ssize_t written = sendmsg(socket, &message, MSG_NOSIGNAL);
    broken |= written < 0 && !IsTransient(errno);
    return written < 0 ? 0 : static_cast<size_t>(written);
  }

  // Copies only what the socket does not take immediately.
  void Send(absl::string_view head, absl::string_view body) {
    const size_t written = sending() ? 0 : Write(head, body);
    const size_t of_head = std::min(written, head.size());
    absl::StrAppend(&output, head.substr(of_head),
                    body.substr(written - of_head));
  }

  void Flush() {
    sent += Write(absl::string_view(output).substr(sent), "");
    if (sending()) return;
    output = std::string();
    sent = 0;
  }

  const int socket;
  const HttpLimits& limits;
  // The limit on one body is enough for so few connections.
  const std::shared_ptr<BodyBudget> budget =
      std::make_shared<BodyBudget>(UINT64_MAX);
  std::string input;
  std::unique_ptr<Http1Parser> parser;  // Of a request that is incomplete.
  std::string output;
  size_t sent = 0;  // Of `output`.
  bool awaits_response = false;
  bool keep_alive = true;
  bool broken = false;
};

absl::StatusOr<std::unique_ptr<PolledServer>> PolledServer::Listen(
    Options options) {
  const auto failure = [&options](absl::string_view cause) {
    return absl::UnavailableError(absl::StrCat(
        "cannot listen on ", options.host, ":", options.port, ": ", cause));
  };
  addrinfo hints = {};
  hints.ai_socktype = SOCK_STREAM;
  hints.ai_flags = AI_NUMERICSERV;
  addrinfo* found = nullptr;
  const int unresolved = getaddrinfo(
      options.host.c_str(), absl::StrCat(options.port).c_str(), &hints, &found);
  if (unresolved != 0) return failure(gai_strerror(unresolved));
  const std::unique_ptr<addrinfo, void (*)(addrinfo*)> address(found,
                                                               freeaddrinfo);
  const int listener =
      socket(address->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  if (listener < 0) return failure(std::strerror(errno));
  if (options.port != 0) EnableSocketOption(listener, SOL_SOCKET, SO_REUSEADDR);
  sockaddr_in6 bound = {};  // IPv4 has its port at the same offset.
  socklen_t size = sizeof(bound);
  if (bind(listener, address->ai_addr, address->ai_addrlen) < 0 ||
      listen(listener, SOMAXCONN) < 0 ||
      getsockname(listener, reinterpret_cast<sockaddr*>(&bound), &size) < 0) {
    const int error = errno;
    close(listener);
    return failure(std::strerror(error));
  }
  options.port = ntohs(bound.sin6_port);
  return std::unique_ptr<PolledServer>(
      new PolledServer(std::move(options), listener));
}

PolledServer::PolledServer(Options options, int listener)
    : options_(std::move(options)),
      limits_{.requires_host = false,
              .body_bytes_max = options_.body_bytes_max},
      listener_(listener) {}

PolledServer::~PolledServer() { close(listener_); }

std::optional<PolledServer::Call> PolledServer::Poll(absl::Duration timeout) {
  if (std::optional<Call> call = TakeCall()) return call;
  std::array<pollfd, kConnectionsMax + 1> events;
  size_t count = 0;
  events[count++] = {listener_, POLLIN, 0};
  for (const auto& [id, connection] : connections_) {
    events[count] = {connection->socket, POLLIN, 0};
    if (connection->sending()) events[count].events |= POLLOUT;
    ++count;
  }
  const auto milliseconds = static_cast<int>(std::max<int64_t>(
      0,
      absl::ToInt64Milliseconds(absl::Ceil(timeout, absl::Milliseconds(1)))));
  if (poll(events.data(), count, milliseconds) <= 0) return std::nullopt;
  size_t next = 1;
  for (const auto& [id, connection] : connections_) {
    const int happened = events[next++].revents;
    if ((happened & POLLOUT) != 0) connection->Flush();
    if ((happened & ~POLLOUT) != 0) connection->Receive();
  }
  if (events[0].revents != 0) Accept();
  return TakeCall();
}

std::optional<PolledServer::Call> PolledServer::TakeCall() {
  std::erase_if(connections_,
                [](const auto& entry) { return entry.second->finished(); });
  for (const auto& [id, connection] : connections_) {
    if (connection->awaits_response || connection->sending()) continue;
    if (std::optional<Call> call = connection->Parse(id)) return call;
  }
  return std::nullopt;
}

void PolledServer::Accept() {
  const int socket =
      accept4(listener_, nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC);
  if (socket < 0) {
    // Without a free descriptor the listener stays readable, so do not spin.
    if (errno == EMFILE || errno == ENFILE) poll(nullptr, 0, 10);
    return;
  }
  auto connection = std::make_unique<Connection>(socket, limits_);
  if (options_.admits && !options_.admits(socket)) return;
  if (connections_.size() == kConnectionsMax) {
    const auto idle = std::find_if(
        connections_.begin(), connections_.end(),
        [](const auto& entry) { return !entry.second->awaits_response; });
    if (idle == connections_.end()) return;
    connections_.erase(idle);
  }
  EnableSocketOption(socket, IPPROTO_TCP, TCP_NODELAY);
  connection->Receive();
  connections_.emplace(next_connection_++, std::move(connection));
}

void PolledServer::Respond(uint64_t connection, int status,
                           absl::string_view headers, absl::string_view body) {
  const auto found = connections_.find(connection);
  if (found == connections_.end()) return;
  Connection& to = *found->second;
  to.awaits_response = false;
  const std::string reason(boost::beast::http::obsolete_reason(
      boost::beast::http::int_to_status(status)));
  to.Send(absl::StrCat("HTTP/1.1 ", status, " ", reason, "\r\n", headers,
                       to.keep_alive ? "" : "Connection: close\r\n",
                       "Content-Length: ", body.size(), "\r\n\r\n"),
          body);
  if (to.finished()) connections_.erase(found);
}

bool PolledServer::IsOpen(uint64_t connection) {
  const auto found = connections_.find(connection);
  if (found == connections_.end()) return false;
  found->second->Receive();
  return !found->second->broken;
}

}  // namespace trireme
