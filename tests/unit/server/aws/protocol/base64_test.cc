#include "server/aws/protocol/base64.h"

#include <string>
#include <vector>

#include "absl/strings/escaping.h"
#include "gtest/gtest.h"
#include "proto/common/text/base64.h"
#include "tests/unit/storage/sample_bytes.h"

namespace trireme {
namespace {

TEST(Base64Test, ItAgreesWithAbseilAtEveryLength) {
  for (size_t size = 0; size < 300; ++size) {
    const std::string bytes = NoiseBytes(size, size);
    std::string text = "before";
    AppendBase64(bytes, &text);
    ASSERT_EQ(text, "before" + absl::Base64Escape(bytes));
    std::vector<uint8_t> decoded;
    EXPECT_EQ(DecodeBase64(text.substr(6), &decoded), std::nullopt);
    EXPECT_EQ(std::string(decoded.begin(), decoded.end()), bytes);
  }
}

TEST(Base64Test, OnlyTheCanonicalTextIsAccepted) {
  std::vector<uint8_t> decoded;
  for (const std::string valid : {"QUJDREVG", "QUJDREU=", "QUJDRA=="}) {
    for (size_t at = 0; at < valid.size(); ++at) {
      for (int byte = 0; byte < 256; ++byte) {
        std::string text = valid;
        text[at] = static_cast<char>(byte);
        std::string bytes;
        const bool is_canonical = absl::Base64Unescape(text, &bytes) &&
                                  absl::Base64Escape(bytes) == text;
        EXPECT_EQ(DecodeBase64(text, &decoded) == std::nullopt, is_canonical)
            << absl::CEscape(text);
      }
    }
  }
}

}  // namespace
}  // namespace trireme
