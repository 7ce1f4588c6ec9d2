// RequestId names one call to its caller and in our logs.
#ifndef TRIREME_SERVER_BASE_API_REQUEST_ID_H_
#define TRIREME_SERVER_BASE_API_REQUEST_ID_H_

#include <array>
#include <cstdint>

#include "absl/strings/string_view.h"

namespace trireme {

class RequestId {
 public:
  static constexpr size_t kBytesMax = 64;

  RequestId() = default;      // Empty: the call has none.
  static RequestId Random();  // A UUID.
  // What the caller chose, if it is fit for a log: up to kBytesMax letters,
  // digits and "-_.:/+=@". Else a random one.
  static RequestId OfCaller(absl::string_view chosen);

  absl::string_view text() const { return {text_.data(), size_}; }

 private:
  // In place: every put has one.
  std::array<char, kBytesMax> text_;
  uint8_t size_ = 0;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_BASE_API_REQUEST_ID_H_
