#include "replication/peer_link.h"

#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/random.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <optional>
#include <span>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/strip.h"
#include "storage/base/check.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

constexpr int kConnectMsMax = 1000;
// As long as gRPC's keepalive gives a peer that was cut off without a word.
constexpr int kUnsentMsMax = 8000;
// Who receives lets the sender in with this.
constexpr char kWelcome = '+';

absl::Status Failed(absl::string_view what, int error) {
  return absl::UnavailableError(absl::StrCat(what, ": ", std::strerror(error)));
}

// "ipv4:10.0.0.1:7430", "ipv6:%5B::1%5D:7430"
absl::StatusOr<std::unique_ptr<addrinfo, void (*)(addrinfo*)>> AddressOf(
    absl::string_view peer) {
  const std::string name(peer);
  if (!absl::ConsumePrefix(&peer, "ipv4:") &&
      !absl::ConsumePrefix(&peer, "ipv6:")) {
    return absl::UnavailableError(absl::StrCat("no address for ", name));
  }
  const size_t colon = peer.rfind(':');
  if (colon == absl::string_view::npos) {
    return absl::UnavailableError(absl::StrCat("no port in ", name));
  }
  const std::string host = absl::StrReplaceAll(
      peer.substr(0, colon),
      {{"%5B", ""}, {"%5D", ""}, {"[", ""}, {"]", ""}, {"%25", "%"}});
  addrinfo hints = {};
  hints.ai_socktype = SOCK_STREAM;
  hints.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV;
  addrinfo* found = nullptr;
  const int error =
      ::getaddrinfo(host.c_str(), std::string(peer.substr(colon + 1)).c_str(),
                    &hints, &found);
  if (error != 0) {
    return absl::UnavailableError(
        absl::StrCat(name, ": ", ::gai_strerror(error)));
  }
  return std::unique_ptr<addrinfo, void (*)(addrinfo*)>(found, ::freeaddrinfo);
}

absl::Status Await(int socket, short event, absl::string_view what) {
  pollfd polled = {socket, event, 0};
  const int ready = ::poll(&polled, 1, kConnectMsMax);
  if (ready < 0) return Failed(what, errno);
  if (ready == 0) return Failed(what, ETIMEDOUT);
  return absl::OkStatus();
}

absl::Status ConnectTo(int socket, const addrinfo& address) {
  const int one = 1;
  ::setsockopt(socket, IPPROTO_TCP, TCP_NODELAY, &one, sizeof(one));
  ::setsockopt(socket, IPPROTO_TCP, TCP_USER_TIMEOUT, &kUnsentMsMax,
               sizeof(kUnsentMsMax));
  if (::connect(socket, address.ai_addr, address.ai_addrlen) == 0) {
    return absl::OkStatus();
  }
  if (errno != EINPROGRESS) return Failed("connecting", errno);
  RETURN_IF_ERROR(Await(socket, POLLOUT, "connecting"));
  int error = 0;
  socklen_t bytes = sizeof(error);
  ::getsockopt(socket, SOL_SOCKET, SO_ERROR, &error, &bytes);
  return error == 0 ? absl::OkStatus() : Failed("connecting", error);
}

absl::Status Greet(int socket, absl::string_view key) {
  const std::string greeting = absl::StrCat(kLinkGreeting, key);
  if (::send(socket, greeting.data(), greeting.size(), MSG_NOSIGNAL) !=
      static_cast<ssize_t>(greeting.size())) {
    return Failed("greeting", errno);
  }
  RETURN_IF_ERROR(Await(socket, POLLIN, "greeting"));
  char answer = 0;
  if (::recv(socket, &answer, 1, 0) == 1 && answer == kWelcome) {
    return absl::OkStatus();
  }
  return absl::UnavailableError("the peer does not know the link's key");
}

std::string NewKey() {
  std::array<char, kLinkKeyBytes / 2> random;
  CHECK(::getrandom(random.data(), random.size(), 0) ==
            static_cast<ssize_t>(random.size()),
        "the system has no random numbers");
  return absl::BytesToHexString({random.data(), random.size()});
}

// Of a frame, in one system call.
constexpr size_t kPiecesMax = 256;

}  // namespace

// --- the sender ---

absl::StatusOr<std::unique_ptr<LinkSender>> LinkSender::Connect(
    absl::string_view peer, absl::string_view key) {
  ASSIGN_OR_RETURN(const auto address, AddressOf(peer));
  const int socket =
      ::socket(address->ai_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK,
               /*protocol=*/0);
  if (socket < 0) return Failed("no socket", errno);
  std::unique_ptr<LinkSender> sender(new LinkSender(socket));
  RETURN_IF_ERROR(ConnectTo(socket, *address));
  RETURN_IF_ERROR(Greet(socket, key));
  return sender;
}

LinkSender::~LinkSender() { ::close(socket_); }

LinkSender::Sent LinkSender::Send(Envelope envelope) {
  frame_.Begin(std::move(envelope));
  return SendRest();
}

LinkSender::Sent LinkSender::SendRest() {
  std::array<iovec, kPiecesMax> vectors;
  while (!frame_.rest().empty()) {
    msghdr message = {};
    message.msg_iov = vectors.data();
    message.msg_iovlen = std::min(frame_.rest().size(), vectors.size());
    for (size_t i = 0; i < message.msg_iovlen; ++i) {
      const absl::string_view piece = frame_.rest()[i];
      vectors[i] = {const_cast<char*>(piece.data()), piece.size()};
    }
    const ssize_t sent =
        ::sendmsg(socket_, &message, MSG_NOSIGNAL | MSG_DONTWAIT);
    if (sent >= 0) {
      frame_.Sent(static_cast<size_t>(sent));
    } else if (errno == EAGAIN || errno == EWOULDBLOCK) {
      return Sent::kPart;
    } else if (errno != EINTR) {
      return Sent::kBroken;
    }
  }
  return Sent::kAll;
}

// --- the receivers ---

std::string LinkReceivers::Offer(Crew* crew, Take take, Ended ended) {
  std::string key = NewKey();
  absl::MutexLock lock(&mu_);
  links_[key] =
      std::make_unique<Link>(Link{crew, std::move(take), std::move(ended)});
  return key;
}

void LinkReceivers::Accept(int connection) {
  std::string greeting(sizeof(kLinkGreeting) - 1 + kLinkKeyBytes, '\0');
  const bool is_whole = ::recv(connection, greeting.data(), greeting.size(),
                               0) == static_cast<ssize_t>(greeting.size());
  absl::MutexLock lock(&mu_);
  const auto found = links_.find(greeting.substr(sizeof(kLinkGreeting) - 1));
  if (!is_whole || found == links_.end() || found->second->connection >= 0 ||
      ::send(connection, &kWelcome, 1, MSG_NOSIGNAL) != 1) {
    ::close(connection);
    return;
  }
  Link& link = *found->second;
  link.connection = connection;
  link.listening =
      link.crew->Listen(connection, [&link] { return Read(link); });
}

void LinkReceivers::Withdraw(const std::string& key) {
  std::unique_ptr<Link> link;
  {
    absl::MutexLock lock(&mu_);
    const auto found = links_.find(key);
    if (found == links_.end()) return;
    link = std::move(found->second);
    links_.erase(found);
  }
  if (link->connection < 0) return;
  link->crew->Forget(link->listening);
  ::close(link->connection);
}

bool LinkReceivers::Read(Link& link) {
  for (;;) {
    const std::span<char> room = link.frames.Room();
    const ssize_t bytes = ::recv(link.connection, room.data(), room.size(), 0);
    if (bytes < 0 && (errno == EINTR || errno == EAGAIN)) return true;
    if (bytes <= 0) {
      link.ended(absl::OkStatus());
      return false;
    }
    link.frames.Took(static_cast<size_t>(bytes));
    const absl::Status status = TakeFrames(link);
    if (!status.ok()) {
      link.ended(status);
      return false;
    }
    if (static_cast<size_t>(bytes) < room.size()) return true;
    // There is likely to be more.
    Crew::Share();
  }
}

absl::Status LinkReceivers::TakeFrames(Link& link) {
  for (;;) {
    ASSIGN_OR_RETURN(const std::optional<absl::string_view> frame,
                     link.frames.Next());
    if (!frame.has_value()) return absl::OkStatus();
    if (!link.envelope.ParseFromArray(frame->data(),
                                      static_cast<int>(frame->size()))) {
      return absl::InvalidArgumentError("the bytes are no envelope");
    }
    RETURN_IF_ERROR(link.take(link.envelope));
  }
}

}  // namespace trireme
