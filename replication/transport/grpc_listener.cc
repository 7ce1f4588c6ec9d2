#include "replication/transport/grpc_listener.h"

#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <cstdint>
#include <cstring>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "absl/time/clock.h"
#include "proto/common/check.h"
#include "replication/transport/local_network.h"
#include "storage/base/logging.h"
#include "storage/base/named_thread.h"

namespace trireme {
namespace {

constexpr int kBacklog = 1024;
// When the system has no descriptor or memory for one more; some will be free
// by then.
constexpr int kPauseMs = 100;
// Who says nothing for so long is no client; how often that is looked at.
constexpr absl::Duration kGreetingMax = absl::Seconds(10);
constexpr int kSilentLookMs = 1000;
constexpr absl::Duration kTellPeriod = absl::Minutes(1);
// A peer that acknowledges nothing for so long is gone.
constexpr int kUnacknowledgedMsMax = 20'000;

int SetOption(int socket, int level, int option, int value) {
  return ::setsockopt(socket, level, option, &value, sizeof(value));
}

int PortOf(int socket) {
  sockaddr_in6 address = {};  // The port is where IPv4 has it.
  socklen_t bytes = sizeof(address);
  const int error =
      ::getsockname(socket, reinterpret_cast<sockaddr*>(&address), &bytes);
  CHECK(error == 0, std::strerror(errno));
  return ntohs(address.sin6_port);
}

bool IsAnyAddress(const addrinfo& found) {
  if (found.ai_family != AF_INET) return false;
  const auto* const address =
      reinterpret_cast<const sockaddr_in*>(found.ai_addr);
  return address->sin_addr.s_addr == htonl(INADDR_ANY);
}

void SetPort(int port, addrinfo* found) {
  // The port is where IPv4 has it.
  reinterpret_cast<sockaddr_in6*>(found->ai_addr)->sin6_port =
      htons(static_cast<uint16_t>(port));
}

}  // namespace

GrpcListener::GrpcListener(int descriptors_max)
    : descriptors_max_(descriptors_max),
      stop_event_(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) {}

GrpcListener::~GrpcListener() {
  Stop();
  if (stop_event_ >= 0) ::close(stop_event_);
}

absl::StatusOr<std::unique_ptr<GrpcListener>> GrpcListener::Bind(
    const std::string& address, int descriptors_max) {
  const auto refuse = [&address](absl::string_view why) {
    return absl::UnavailableError(
        absl::StrCat("cannot listen on ", address, ": ", why));
  };
  const size_t colon = address.rfind(':');
  if (colon == std::string::npos) return refuse("it has no port");
  absl::string_view host = absl::string_view(address).substr(0, colon);
  if (absl::ConsumePrefix(&host, "[")) absl::ConsumeSuffix(&host, "]");

  addrinfo hints = {};
  hints.ai_socktype = SOCK_STREAM;
  hints.ai_flags = AI_PASSIVE | AI_NUMERICSERV;
  addrinfo* found = nullptr;
  const int error = ::getaddrinfo(std::string(host).c_str(),
                                  address.c_str() + colon + 1, &hints, &found);
  if (error != 0) return refuse(::gai_strerror(error));
  const std::unique_ptr<addrinfo, void (*)(addrinfo*)> owner(found,
                                                             ::freeaddrinfo);
  std::unique_ptr<GrpcListener> listener(new GrpcListener(descriptors_max));
  if (listener->stop_event_ < 0) return refuse(std::strerror(errno));
  int why = 0;
  for (addrinfo* each = found; each != nullptr; each = each->ai_next) {
    if (listener->port_ != 0) SetPort(listener->port_, each);
    // "Any address" means those of IPv6, too, where there is one.
    sockaddr_in6 any = {};
    any.sin6_family = AF_INET6;
    any.sin6_port = reinterpret_cast<sockaddr_in6*>(each->ai_addr)->sin6_port;
    if (IsAnyAddress(*each) &&
        listener->BindOne(AF_INET6, &any, sizeof(any)) == 0) {
      continue;
    }
    const int failure =
        listener->BindOne(each->ai_family, each->ai_addr, each->ai_addrlen);
    if (failure != 0) why = failure;
  }
  if (listener->sockets_.empty()) {
    return refuse(absl::AsciiStrToLower(std::strerror(why)));
  }
  return listener;
}

int GrpcListener::BindOne(int family, const void* address,
                          unsigned address_bytes) {
  const int socket = ::socket(
      family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, /*protocol=*/0);
  if (socket < 0) return errno;
  // A port whose last connections are still closing is free.
  SetOption(socket, SOL_SOCKET, SO_REUSEADDR, 1);
  if (family == AF_INET6) SetOption(socket, IPPROTO_IPV6, IPV6_V6ONLY, 0);
  // What is accepted has these from here.
  SetOption(socket, IPPROTO_TCP, TCP_NODELAY, 1);
  SetOption(socket, IPPROTO_TCP, TCP_USER_TIMEOUT, kUnacknowledgedMsMax);
  if (::bind(socket, static_cast<const sockaddr*>(address), address_bytes) !=
          0 ||
      ::listen(socket, kBacklog) != 0) {
    const int error = errno;
    ::close(socket);
    return error;
  }
  port_ = PortOf(socket);
  sockets_.push_back(socket);
  return 0;
}

void GrpcListener::AddTo(grpc::ServerBuilder* builder,
                         std::shared_ptr<grpc::ServerCredentials> credentials) {
  server_ = builder->experimental().AddExternalConnectionAcceptor(
      grpc::ServerBuilder::experimental_type::ExternalConnectionType::FROM_FD,
      std::move(credentials));
}

void GrpcListener::Divert(std::string greeting, Take take) {
  greeting_ = std::move(greeting);
  take_ = std::move(take);
}

void GrpcListener::Start() {
  thread_ = NamedThread("accept", [this] { Run(); });
}

void GrpcListener::Stop() {
  if (thread_.joinable()) {
    const uint64_t one = 1;
    CHECK(::write(stop_event_, &one, sizeof(one)) == sizeof(one));
    thread_.join();
  }
  for (const int socket : std::exchange(sockets_, {})) ::close(socket);
  for (const Silent& silent : std::exchange(silent_, {})) {
    ::close(silent.connection);
  }
}

void GrpcListener::Run() {
  for (;;) {
    std::vector<pollfd> polled = {{stop_event_, POLLIN, 0}};
    for (const int socket : sockets_) polled.push_back({socket, POLLIN, 0});
    for (const Silent& silent : silent_) {
      polled.push_back({silent.connection, POLLIN, 0});
    }
    if (::poll(polled.data(), polled.size(),
               silent_.empty() ? -1 : kSilentLookMs) < 0) {
      continue;
    }
    if (polled[0].revents != 0) return;
    const absl::Time now = absl::Now();
    const size_t first_silent = 1 + sockets_.size();
    std::vector<Silent> still;
    for (size_t i = first_silent; i < polled.size(); ++i) {
      const Silent& silent = silent_[i - first_silent];
      if (polled[i].revents != 0) {
        Sort(silent.connection);
      } else if (silent.until < now) {
        ::close(silent.connection);
      } else {
        still.push_back(silent);
      }
    }
    silent_ = std::move(still);
    for (size_t i = 1; i < first_silent; ++i) {
      if (polled[i].revents != 0) Accept(polled[i].fd);
    }
  }
}

void GrpcListener::Accept(int socket) {
  const int connection =
      ::accept4(socket, nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC);
  if (connection >= descriptors_max_) return Refuse(connection);
  if (connection >= 0) {
    if (local_network_only_ && !IsFromLocalNetwork(connection)) {
      ::close(connection);
      return;
    }
    if (greeting_.empty()) return HandOver(connection);
    silent_.push_back({connection, absl::Now() + kGreetingMax});
    return;
  }
  // Else the peer has given up.
  if (errno == EMFILE || errno == ENFILE || errno == ENOBUFS ||
      errno == ENOMEM) {
    pollfd stop = {stop_event_, POLLIN, 0};
    ::poll(&stop, 1, kPauseMs);
  }
}

void GrpcListener::Sort(int connection) {
  std::string first(greeting_.size(), '\0');
  const ssize_t bytes =
      ::recv(connection, first.data(), first.size(), MSG_PEEK);
  if (bytes <= 0) {
    ::close(connection);
    return;
  }
  if (first != greeting_) return HandOver(connection);
  take_(connection);
}

void GrpcListener::HandOver(int connection) {
  grpc::experimental::ExternalConnectionAcceptor::NewConnectionParameters
      accepted;
  accepted.listener_fd = sockets_.front();
  accepted.fd = connection;
  server_->HandleNewConnection(&accepted);
}

void GrpcListener::Refuse(int connection) {
  ::close(connection);
  const absl::Time now = absl::Now();
  if (now < next_told_) return;
  next_told_ = now + kTellPeriod;
  LogWarning(absl::StrCat(
      "connections to port ", port_, " are refused, because ", connection,
      " files and connections are open; raise the hard limit (ulimit -Hn, or "
      "LimitNOFILE in systemd) and restart"));
}

}  // namespace trireme
