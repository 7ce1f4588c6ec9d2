#include "replication/transport/peer_link.h"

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
#include "proto/common/check.h"
#include "storage/base/clock.h"
#include "storage/base/logging.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

// To connect, and to be let in.
constexpr absl::Duration kLinkStepMax = absl::Seconds(1);
// It takes the peer's crew, which has much to do when it has just started.
constexpr absl::Duration kLinkHandshakeMax = absl::Seconds(5);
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
    return absl::UnavailableError(
        absl::StrCat("the peer address ", name, " is not an IP address"));
  }
  const size_t colon = peer.rfind(':');
  if (colon == absl::string_view::npos) {
    return absl::UnavailableError(
        absl::StrCat("the peer address ", name, " has no port"));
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

absl::Status Await(int socket, short event, absl::string_view what,
                   absl::Duration timeout = kLinkStepMax) {
  if (timeout <= absl::ZeroDuration()) return Failed(what, ETIMEDOUT);
  pollfd polled = {socket, event, 0};
  const int ready =
      ::poll(&polled, 1, static_cast<int>(absl::ToInt64Milliseconds(timeout)));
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

std::string RandomHex(size_t digits) {
  std::string random(digits / 2, '\0');
  CHECK(::getrandom(random.data(), random.size(), 0) ==
            static_cast<ssize_t>(random.size()),
        "the system has no random numbers");
  return absl::BytesToHexString(random);
}

// Of a frame, in one system call.
constexpr size_t kPiecesMax = 256;

// Sends what a FrameWriter or a LinkTls has left.
template <typename Source>
LinkSender::Sent Drain(Source& source, int socket) {
  std::array<iovec, kPiecesMax> vectors;
  for (auto rest = source.rest(); !rest.empty(); rest = source.rest()) {
    msghdr message = {};
    message.msg_iov = vectors.data();
    message.msg_iovlen = std::min(rest.size(), vectors.size());
    for (size_t i = 0; i < message.msg_iovlen; ++i) {
      vectors[i] = {const_cast<char*>(rest[i].data()), rest[i].size()};
    }
    const ssize_t sent =
        ::sendmsg(socket, &message, MSG_NOSIGNAL | MSG_DONTWAIT);
    if (sent >= 0) {
      source.Sent(static_cast<size_t>(sent));
    } else if (errno == EAGAIN || errno == EWOULDBLOCK) {
      return LinkSender::Sent::kPart;
    } else if (errno != EINTR) {
      return LinkSender::Sent::kBroken;
    }
  }
  return LinkSender::Sent::kAll;
}

// One step of the handshake, of which a new connection takes all at once.
absl::Status Shake(LinkTls& tls, int socket) {
  RETURN_IF_ERROR(tls.Shake());
  if (Drain(tls, socket) == LinkSender::Sent::kAll) return absl::OkStatus();
  return Failed("handshake", errno);
}

// As LinkTls::Read.
absl::StatusOr<size_t> ReadBare(int socket, std::span<char> room) {
  const ssize_t bytes = ::recv(socket, room.data(), room.size(), 0);
  if (bytes > 0) return static_cast<size_t>(bytes);
  if (bytes < 0 && (errno == EINTR || errno == EAGAIN)) return 0;
  return absl::OutOfRangeError("the peer closed the link");
}

}  // namespace

// --- the sender ---

absl::StatusOr<std::unique_ptr<LinkSender>> LinkSender::Connect(
    LinkKind kind, absl::string_view peer, absl::string_view offer) {
  const size_t secret_bytes = kind == LinkKind::kTls ? kLinkSecretBytes : 0;
  if (offer.size() != kLinkKeyBytes + secret_bytes) {
    return absl::UnavailableError(absl::StrCat("the peer's link offer has ",
                                               offer.size(), " bytes, not ",
                                               kLinkKeyBytes + secret_bytes));
  }
  ASSIGN_OR_RETURN(const auto address, AddressOf(peer));
  const int socket =
      ::socket(address->ai_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK,
               /*protocol=*/0);
  if (socket < 0) return Failed("cannot create a socket", errno);
  std::unique_ptr<LinkSender> sender(new LinkSender(socket));
  RETURN_IF_ERROR(ConnectTo(socket, *address));
  RETURN_IF_ERROR(Greet(socket, offer.substr(0, kLinkKeyBytes)));
  if (kind == LinkKind::kTls) {
    RETURN_IF_ERROR(sender->Encrypt(offer.substr(kLinkKeyBytes)));
  }
  return sender;
}

absl::Status LinkSender::Encrypt(absl::string_view secret) {
  ASSIGN_OR_RETURN(
      tls_, LinkTls::Make(LinkTls::End::kSends, socket_, std::string(secret)));
  const Clock& clock = *SystemClock::Get();
  const absl::Duration deadline = clock.MonotonicNow() + kLinkHandshakeMax;
  for (;;) {
    RETURN_IF_ERROR(Shake(*tls_, socket_));
    if (tls_->is_open()) return absl::OkStatus();
    RETURN_IF_ERROR(
        Await(socket_, POLLIN, "handshake", deadline - clock.MonotonicNow()));
  }
}

LinkSender::~LinkSender() { ::close(socket_); }

LinkSender::Sent LinkSender::SendRest() {
  if (tls_ == nullptr) return Drain(frame_, socket_);
  for (;;) {
    const Sent sent = Drain(*tls_, socket_);
    if (sent != Sent::kAll || frame_.rest().empty()) return sent;
    const absl::StatusOr<size_t> taken = tls_->Write(frame_.rest());
    if (!taken.ok()) {
      LogWarning(
          absl::StrCat("closing a peer link: ", taken.status().message()));
      return Sent::kBroken;
    }
    frame_.Sent(*taken);
  }
}

// --- the receivers ---

std::string LinkReceivers::Offer(LinkKind kind, Crew* crew, Take take,
                                 Ended ended) {
  const std::string key = RandomHex(kLinkKeyBytes);
  const std::string secret =
      kind == LinkKind::kTls ? RandomHex(kLinkSecretBytes) : "";
  absl::MutexLock lock(&mu_);
  links_[key] = std::make_unique<Link>(
      Link{crew, std::move(take), std::move(ended), secret});
  return key + secret;
}

void LinkReceivers::Accept(int connection) {
  std::string greeting(sizeof(kLinkGreeting) - 1 + kLinkKeyBytes, '\0');
  const bool is_whole = ::recv(connection, greeting.data(), greeting.size(),
                               0) == static_cast<ssize_t>(greeting.size());
  absl::MutexLock lock(&mu_);
  const auto found = links_.find(greeting.substr(sizeof(kLinkGreeting) - 1));
  if (!is_whole || found == links_.end() ||
      !Begin(*found->second, connection)) {
    ::close(connection);
  }
}

bool LinkReceivers::Begin(Link& link, int connection) {
  if (link.connection >= 0) return false;
  if (!link.secret.empty()) {
    auto tls = LinkTls::Make(LinkTls::End::kReceives, connection, link.secret);
    if (!tls.ok()) {
      LogWarning(
          absl::StrCat("rejected a peer link: ", tls.status().message()));
      return false;
    }
    link.tls = *std::move(tls);
  }
  if (::send(connection, &kWelcome, 1, MSG_NOSIGNAL) != 1) return false;
  link.connection = connection;
  link.listening =
      link.crew->Listen(connection, [&link] { return Hear(link); });
  return true;
}

void LinkReceivers::Withdraw(const std::string& offer) {
  std::unique_ptr<Link> link;
  {
    absl::MutexLock lock(&mu_);
    const auto found = links_.find(offer.substr(0, kLinkKeyBytes));
    if (found == links_.end()) return;
    link = std::move(found->second);
    links_.erase(found);
  }
  if (link->connection < 0) return;
  link->crew->Forget(link->listening);
  ::close(link->connection);
}

bool LinkReceivers::Hear(Link& link) {
  if (link.tls != nullptr && !link.tls->is_open()) {
    const absl::Status shaken = Shake(*link.tls, link.connection);
    if (!shaken.ok()) {
      LogWarning(absl::StrCat("rejected a peer link: ", shaken.message()));
      // Its peer may take the handshake for done.
      ::shutdown(link.connection, SHUT_RDWR);
      return false;
    }
    if (!link.tls->is_open()) return true;
  }
  return Read(link);
}

bool LinkReceivers::Read(Link& link) {
  for (;;) {
    const std::span<char> room = link.frames.Room();
    const absl::StatusOr<size_t> bytes = link.tls != nullptr
                                             ? link.tls->Read(room)
                                             : ReadBare(link.connection, room);
    if (!bytes.ok()) {
      const bool is_closed = absl::IsOutOfRange(bytes.status());
      link.ended(is_closed ? absl::OkStatus() : bytes.status());
      return false;
    }
    link.frames.Took(*bytes);
    const absl::Status status = TakeFrames(link);
    if (!status.ok()) {
      link.ended(status);
      return false;
    }
    if (*bytes < room.size()) return true;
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
      return absl::InvalidArgumentError("cannot parse a peer message");
    }
    RETURN_IF_ERROR(link.take(link.envelope));
  }
}

}  // namespace trireme
