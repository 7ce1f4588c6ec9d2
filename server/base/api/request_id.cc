#include "server/base/api/request_id.h"

#include "absl/algorithm/container.h"
#include "absl/random/random.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"

namespace trireme {
namespace {

// RFC 4122: version 4, variant 1 in y.
constexpr absl::string_view kUuid = "xxxxxxxx-xxxx-4xxx-yxxx-xxxxxxxxxxxx";

bool IsFitForLogs(char c) {
  return absl::ascii_isalnum(static_cast<unsigned char>(c)) ||
         absl::StrContains("-_.:/+=@", c);
}

}  // namespace

RequestId RequestId::Random() {
  // Ids need no secrecy, and there is one for each call.
  thread_local absl::InsecureBitGen random;
  uint64_t bits = 0;
  int bits_left = 0;
  RequestId id;
  for (const char form : kUuid) {
    char& c = id.text_[id.size_++] = form;
    if (form != 'x' && form != 'y') continue;
    if (bits_left == 0) {
      bits = absl::Uniform<uint64_t>(random);
      bits_left = 64;
    }
    const uint64_t four = form == 'x' ? bits & 15 : (bits & 3) | 8;
    c = "0123456789abcdef"[four];
    bits >>= 4;
    bits_left -= 4;
  }
  return id;
}

RequestId RequestId::OfCaller(absl::string_view chosen) {
  if (chosen.empty() || chosen.size() > kBytesMax ||
      !absl::c_all_of(chosen, IsFitForLogs)) {
    return Random();
  }
  RequestId id;
  absl::c_copy(chosen, id.text_.begin());
  id.size_ = static_cast<uint8_t>(chosen.size());
  return id;
}

}  // namespace trireme
