// RequestReader parses the HTTP/1 requests of one connection with Beast's
// parser, within limits on the head and the body.
//
// One owner, one thread.
#ifndef TRIREME_PROTO_COMMON_HTTP_REQUEST_READER_H_
#define TRIREME_PROTO_COMMON_HTTP_REQUEST_READER_H_

#include <cstddef>
#include <memory>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"

namespace trireme {

struct PolledRequest {
  std::string method;
  std::string target;
  std::string body;
  bool keep_alive = false;
  // Not 0: the request is malformed or too large, and this is the status to
  // reject it with. The method and the target are set if they were read.
  int rejection = 0;
};

class RequestReader {
 public:
  static constexpr size_t kHeadBytesMax = 64U << 10;

  explicit RequestReader(size_t body_bytes_max);
  ~RequestReader();

  void Append(absl::string_view bytes) {
    input_.append(bytes.data(), bytes.size());
  }
  // The next request, once it is complete. None follows a rejected one.
  std::optional<PolledRequest> Take();
  // True once for a request whose client waits for "100 Continue".
  bool TakeExpectation();
  // The number of bytes that were appended and are not parsed yet.
  size_t buffered_bytes() const { return input_.size(); }

 private:
  class Parser;

  const size_t body_bytes_max_;
  std::string input_;
  std::unique_ptr<Parser> parser_;  // Null after a rejection.
};

}  // namespace trireme

#endif  // TRIREME_PROTO_COMMON_HTTP_REQUEST_READER_H_
