// Bodies of requests that are anything: reading one never fails otherwise than
// by saying no, whatever its depth and lengths, and what it reads can be
// written as JSON. The first byte chooses the encoding.
#include <cstdint>
#include <string>

#include "proto/common/check.h"
#include "server/aws/protocol/base64.h"
#include "server/aws/protocol/message_reader.h"
#include "tests/fuzz/fuzz_targets.h"

namespace trireme::message_fuzz {
namespace {

void Fuzz(const uint8_t* data, size_t size) {
  if (size == 0) return;
  const std::string body(reinterpret_cast<const char*>(data) + 1, size - 1);
  const auto format =
      data[0] % 2 == 0 ? MessageFormat::kJson : MessageFormat::kCbor;
  if (const auto message = ReadMessage(format, body)) {
    // Throws for text that is not UTF-8.
    CHECK(!message->dump().empty());
  }
  std::vector<uint8_t> bytes;
  DecodeBase64(body, &bytes);
}

const FuzzTarget kTarget("message_fuzz", Fuzz);

}  // namespace
}  // namespace trireme::message_fuzz
