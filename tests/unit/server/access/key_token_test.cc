#include "server/access/key_token.h"

#include <string>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "proto/common/crypto/sha256.h"

namespace trireme {
namespace {

constexpr char kTokenSecret[] = "a-secret";

std::string Signed(const std::string& said) {
  return absl::StrCat(said, ".", ToHex(HmacSha256(kTokenSecret, said)));
}

TEST(KeyTokenTest, HoldsForItsTimeAndTheClocksDifference) {
  const std::string text = Signed("trireme-v1.KEY.1000000.60");
  const auto token = KeyToken::Parse(text);
  ASSERT_TRUE(token.has_value());
  EXPECT_EQ(token->key_id, "KEY");
  EXPECT_TRUE(token->IsSignedWith(kTokenSecret));
  EXPECT_FALSE(token->IsSignedWith("another-secret"));
  const absl::Time made = absl::FromUnixSeconds(1'000'000);
  EXPECT_FALSE(token->HoldsAt(made - kTokenSkew - absl::Seconds(1)));
  EXPECT_TRUE(token->HoldsAt(made - kTokenSkew));
  EXPECT_TRUE(token->HoldsAt(made + absl::Seconds(59)));
  EXPECT_FALSE(token->HoldsAt(made + absl::Seconds(60)));
}

TEST(KeyTokenTest, WhatWasChangedIsNotSigned) {
  std::string text = Signed("trireme-v1.KEY.1000000.60");
  text.replace(text.find(".60."), 4, ".61.");
  const auto token = KeyToken::Parse(text);
  ASSERT_TRUE(token.has_value());
  EXPECT_FALSE(token->IsSignedWith(kTokenSecret));
}

TEST(KeyTokenTest, AnythingElseIsNoToken) {
  for (const char* const said :
       {"trireme-v1.KEY.1000000", "trireme-v2.KEY.1000000.60",
        "trireme-v1..1000000.60", "trireme-v1.KEY.now.60",
        "trireme-v1.KEY.1000000.0", "trireme-v1.KEY.1000000.43201",
        "trireme-v1.KEY.1000000.60.more"}) {
    EXPECT_FALSE(KeyToken::Parse(Signed(said)).has_value()) << said;
  }
  EXPECT_FALSE(KeyToken::Parse("").has_value());
  EXPECT_FALSE(
      KeyToken::Parse(Signed("trireme-v1." + std::string(600, 'K') + ".1.60"))
          .has_value());
}

}  // namespace
}  // namespace trireme
