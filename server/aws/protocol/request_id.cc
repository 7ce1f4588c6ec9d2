#include "server/aws/protocol/request_id.h"

#include <cstdint>
#include <cstring>

#include "absl/random/random.h"
#include "absl/strings/escaping.h"
#include "server/base/api/request_id.h"

namespace trireme {
namespace {

constexpr int kExtendedWords = 9;  // 72 bytes, as the service's.

uint64_t RandomWord() {
  // Ids need no secrecy, and there is one for each call.
  thread_local absl::InsecureBitGen bits;
  return absl::Uniform<uint64_t>(bits);
}

}  // namespace

std::string MakeRequestId() {
  return std::string(RequestId::Random().text());
}

std::string MakeExtendedRequestId() {
  std::string bytes;
  for (int i = 0; i < kExtendedWords; ++i) {
    const uint64_t word = RandomWord();
    bytes.append(reinterpret_cast<const char*>(&word), sizeof(word));
  }
  return absl::Base64Escape(bytes);
}

}  // namespace trireme
