// PolledServer is a small HTTP/1.1 server without a thread of its own: it makes
// progress only while its owner calls Poll. It serves Lambda's runtime API to
// one process, or a worker's metrics.
//
// One thread at a time. No call blocks on a client.
#ifndef TRIREME_PROTO_COMMON_HTTP_POLLED_SERVER_H_
#define TRIREME_PROTO_COMMON_HTTP_POLLED_SERVER_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "proto/common/http/http_exchange.h"
#include "proto/common/http/http_limits.h"

namespace trireme {

class PolledServer {
 public:
  // Beyond this number, a new connection replaces the oldest idle one.
  static constexpr size_t kConnectionsMax = 16;

  struct Options {
    std::string host = "127.0.0.1";
    uint16_t port = 0;  // 0: any free port.
    size_t body_bytes_max = 0;
    // Decides whether a new connection is served. It may be null.
    std::function<bool(int socket)> admits;
  };
  struct Call {
    uint64_t connection = 0;
    HttpRequest request;
    // Not 0: the request is malformed or too large, and this is the status to
    // reject it with. The method and the target are set if they were read.
    int rejection = 0;
  };

  // Errors: Unavailable, which names the address.
  static absl::StatusOr<std::unique_ptr<PolledServer>> Listen(Options options);
  ~PolledServer();
  PolledServer(const PolledServer&) = delete;
  PolledServer& operator=(const PolledServer&) = delete;

  uint16_t port() const { return options_.port; }

  // Waits up to `timeout` for network activity, and returns a request if one is
  // complete. Its connection yields no other until it has a response.
  std::optional<Call> Poll(absl::Duration timeout);
  // Each line of `headers` ends with CRLF. Later calls of Poll send what does
  // not fit into the socket's buffer.
  void Respond(uint64_t connection, int status, absl::string_view headers,
               absl::string_view body);
  // Checks whether the client has left, without waiting.
  bool IsOpen(uint64_t connection);

 private:
  struct Connection;

  PolledServer(Options options, int listener);

  std::optional<Call> TakeCall();
  void Accept();

  // Set at construction.
  const Options options_;
  const HttpLimits limits_;
  const int listener_;

  std::map<uint64_t, std::unique_ptr<Connection>> connections_;  // By age.
  uint64_t next_connection_ = 1;
};

}  // namespace trireme

#endif  // TRIREME_PROTO_COMMON_HTTP_POLLED_SERVER_H_
