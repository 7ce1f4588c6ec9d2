#include "server/base/api/shard_iterator.h"

#include "gtest/gtest.h"
#include "storage/base/errors.h"

namespace trireme {
namespace {

const absl::Time kIssuedAt = absl::FromUnixMillis(1'700'000'000'000);
const ShardIterator kIterator{{StreamId(7), ShardIndex(4)}, 0x123456789abcdef0};

TEST(ShardIteratorTest, ATokenGivesItsPositionBack) {
  const TokenSigner signer("cluster", "");
  const std::string token = EncodeShardIterator(signer, kIterator, kIssuedAt);
  EXPECT_LE(token.size(), 512u);
  const auto decoded = DecodeShardIterator(signer, token, kIssuedAt);
  ASSERT_TRUE(decoded.ok());
  EXPECT_EQ(decoded->shard, kIterator.shard);
  EXPECT_EQ(decoded->next, kIterator.next);
}

TEST(ShardIteratorTest, DoubleQuotesAroundATokenAreAccepted) {
  const TokenSigner signer("cluster", "");
  const std::string token = EncodeShardIterator(signer, kIterator, kIssuedAt);
  EXPECT_TRUE(DecodeShardIterator(signer, "\"" + token + "\"", kIssuedAt).ok());
}

TEST(ShardIteratorTest, ATokenLivesFor300Seconds) {
  const TokenSigner signer("cluster", "");
  const std::string token = EncodeShardIterator(signer, kIterator, kIssuedAt);
  EXPECT_TRUE(DecodeShardIterator(signer, token,
                                  kIssuedAt + absl::Milliseconds(300'000))
                  .ok());
  const auto expired = DecodeShardIterator(
      signer, token, kIssuedAt + absl::Milliseconds(300'001));
  EXPECT_EQ(ReasonOf(expired.status()), ErrorReason::kExpiredIterator);
  EXPECT_EQ(expired.status().message(),
            "Iterator expired. The iterator was created at time Tue Nov 14 "
            "22:13:20 UTC 2023 while right now it is Tue Nov 14 22:18:20 UTC "
            "2023 which is further in the future than the tolerated delay of "
            "300000 milliseconds.");
}

TEST(ShardIteratorTest, AChangedTokenIsRefused) {
  const TokenSigner signer("cluster", "");
  const std::string token = EncodeShardIterator(signer, kIterator, kIssuedAt);
  for (size_t i = 0; i < token.size(); ++i) {
    std::string forged = token;
    forged[i] = forged[i] == 'A' ? 'B' : 'A';
    // The last character may hold bits that are not part of the bytes.
    if (i + 1 == token.size()) forged = token + "AAAA";
    const auto decoded = DecodeShardIterator(signer, forged, kIssuedAt);
    EXPECT_EQ(ReasonOf(decoded.status()), ErrorReason::kInvalidArgument) << i;
    EXPECT_EQ(decoded.status().message(), "Invalid ShardIterator.");
  }
  for (const char* text : {"", "\"", "\"\"", "AAAA", "not base64 at all!"}) {
    EXPECT_FALSE(DecodeShardIterator(signer, text, kIssuedAt).ok()) << text;
  }
}

TEST(ShardIteratorTest, TokensOfOtherClustersSecretsAndKindsAreRefused) {
  const TokenSigner signer("cluster", "secret");
  const std::string token = EncodeShardIterator(signer, kIterator, kIssuedAt);
  EXPECT_FALSE(
      DecodeShardIterator(TokenSigner("other", "secret"), token, kIssuedAt)
          .ok());
  EXPECT_FALSE(
      DecodeShardIterator(TokenSigner("cluster", "guess"), token, kIssuedAt)
          .ok());
  EXPECT_FALSE(
      DecodeNextToken(signer, ListOperation::kListShards, token, kIssuedAt)
          .ok());
}

TEST(ShardIteratorTest, EachGenerationHasATokenOfItsOwn) {
  const TokenSigner signer("cluster", "");
  ShardIterator next = kIterator;
  ++next.generation;
  const std::string token = EncodeShardIterator(signer, next, kIssuedAt);
  EXPECT_NE(token, EncodeShardIterator(signer, kIterator, kIssuedAt));
  EXPECT_EQ(DecodeShardIterator(signer, token, kIssuedAt)->generation, 1u);
}

TEST(NextTokenTest, ATokenGivesItsPositionBackUntilItExpires) {
  const TokenSigner signer("cluster", "");
  const std::string token =
      EncodeNextToken(signer, ListOperation::kListShards,
                      {"orders", StreamId(3), ShardIndex(99)}, kIssuedAt);
  const auto position =
      DecodeNextToken(signer, ListOperation::kListShards, token, kIssuedAt);
  ASSERT_TRUE(position.ok());
  EXPECT_EQ(position->name, "orders");
  EXPECT_EQ(position->stream, StreamId(3));
  EXPECT_EQ(position->shard, ShardIndex(99));
  const auto expired =
      DecodeNextToken(signer, ListOperation::kListShards, token,
                      kIssuedAt + absl::Milliseconds(300'001));
  EXPECT_EQ(ReasonOf(expired.status()), ErrorReason::kExpiredNextToken);
}

TEST(NextTokenTest, ATokenIsGoodForItsOwnOperationOnly) {
  const TokenSigner signer("cluster", "");
  const auto lists = {ListOperation::kListStreams, ListOperation::kListShards};
  for (const ListOperation given : lists) {
    const std::string token =
        EncodeNextToken(signer, given, {"orders", StreamId(3), {}}, kIssuedAt);
    for (const ListOperation used : lists) {
      const auto position = DecodeNextToken(signer, used, token, kIssuedAt);
      if (used == given) {
        EXPECT_TRUE(position.ok());
      } else {
        EXPECT_EQ(ReasonOf(position.status()), ErrorReason::kInvalidArgument);
      }
    }
  }
}

}  // namespace
}  // namespace trireme
