// delay_proxy forwards TCP connections to loopback, with a delay in both
// directions:
//
//   delay_proxy ROUND_TRIP_MS LISTEN_HOST:LISTEN_PORT:TARGET_PORT...
//
// It prints "ready" once it listens. A new connection waits for one more round
// trip, as the TCP handshake would. Each direction has a thread of its own.
#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <chrono>
#include <cstdint>
#include <deque>
#include <iostream>
#include <string>
#include <thread>
#include <vector>

#include "proto/common/check.h"

namespace {

using Clock = std::chrono::steady_clock;
using Duration = std::chrono::nanoseconds;

// A direction holds at most this many chunks before it stops reading.
constexpr size_t kChunksMax = 64;
constexpr size_t kChunkBytes = 256 << 10;

struct Chunk {
  Clock::time_point due;
  std::string bytes;  // Empty at the end of the input.
};

// Returns false if the oldest chunk becomes due first.
bool WaitForInput(int socket, const std::deque<Chunk>& chunks) {
  if (chunks.empty()) return true;
  const Duration left = chunks.front().due - Clock::now();
  if (left <= Duration::zero()) return false;
  const bool reads = chunks.size() < kChunksMax && !chunks.back().bytes.empty();
  pollfd input = {reads ? socket : -1, POLLIN, 0};
  const timespec timeout = {left.count() / std::nano::den,
                            left.count() % std::nano::den};
  return ::ppoll(&input, 1, &timeout, nullptr) > 0;
}

void Forward(int from, int to, Duration delay) {
  std::vector<char> buffer(kChunkBytes);
  std::deque<Chunk> chunks;
  while (true) {
    if (WaitForInput(from, chunks)) {
      const ssize_t count = ::read(from, buffer.data(), buffer.size());
      const size_t size = count > 0 ? static_cast<size_t>(count) : 0;
      chunks.push_back({Clock::now() + delay, {buffer.data(), size}});
    } else if (chunks.front().due <= Clock::now()) {
      const std::string& bytes = chunks.front().bytes;
      if (bytes.empty()) break;
      // A send blocks while the receiver is full, and only a stop or an error
      // cuts it short.
      const ssize_t sent = ::send(to, bytes.data(), bytes.size(), MSG_NOSIGNAL);
      if (sent < 0) return;
      chunks.front().bytes.erase(0, static_cast<size_t>(sent));
      if (bytes.empty()) chunks.pop_front();
    }
  }
  // This ends the other direction too.
  ::shutdown(to, SHUT_RDWR);
}

sockaddr_in Address(const std::string& host, const std::string& port) {
  sockaddr_in address = {};
  address.sin_family = AF_INET;
  address.sin_port = htons(static_cast<uint16_t>(std::stoi(port)));
  CHECK(::inet_pton(AF_INET, host.c_str(), &address.sin_addr) == 1, host);
  return address;
}

// Accepted sockets inherit its options.
int NewSocket() {
  const int socket = ::socket(AF_INET, SOCK_STREAM, 0);
  CHECK(socket >= 0, "cannot create a socket");
  const int on = 1;
  ::setsockopt(socket, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
  ::setsockopt(socket, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
  return socket;
}

void Serve(int caller, sockaddr_in address, Duration round_trip) {
  std::this_thread::sleep_for(round_trip);
  const int target = NewSocket();
  if (::connect(target, reinterpret_cast<sockaddr*>(&address),
                sizeof(address)) == 0) {
    const std::jthread responses(Forward, target, caller, round_trip / 2);
    Forward(caller, target, round_trip / 2);
  }
  ::close(target);
  ::close(caller);
}

void Accept(int listener, sockaddr_in target, Duration round_trip) {
  while (true) {
    const int caller = ::accept(listener, nullptr, nullptr);
    if (caller >= 0) std::thread(Serve, caller, target, round_trip).detach();
  }
}

}  // namespace

int main(int argc, char** argv) {
  CHECK(argc >= 3, "usage: ROUND_TRIP_MS HOST:PORT:TARGET_PORT...");
  const Duration round_trip = std::chrono::milliseconds(std::stoi(argv[1]));
  std::vector<std::jthread> threads;
  for (int i = 2; i < argc; ++i) {
    const std::string route = argv[i];
    const size_t first = route.find(':');
    sockaddr_in front =
        Address(route.substr(0, first), route.substr(first + 1));
    const int listener = NewSocket();
    CHECK(::bind(listener, reinterpret_cast<sockaddr*>(&front),
                 sizeof(front)) == 0 &&
              ::listen(listener, SOMAXCONN) == 0,
          "cannot listen on " + route);
    threads.emplace_back(
        Accept, listener,
        Address("127.0.0.1", route.substr(route.rfind(':') + 1)), round_trip);
  }
  std::cout << "ready\n" << std::flush;
}
