#include "server/base/http/content_encoding.h"

#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "tests/unit/proto/common/text/pack.h"

namespace trireme {
namespace {

constexpr uint64_t kMax = 1 << 20;

std::string EncodingOf(const std::vector<std::string>& values) {
  HttpRequest request;
  for (const std::string& value : values) {
    request.headers.push_back({"content-encoding", value});
  }
  return ContentEncodingOf(request);
}

// Compresses well, in more than one step.
std::string Lines(size_t bytes) {
  std::string lines;
  for (int i = 0; lines.size() < bytes; ++i) absl::StrAppend(&lines, i, "\n");
  lines.resize(bytes);
  return lines;
}

TEST(ContentEncodingTest, IsWhatTheHeadersSay) {
  EXPECT_EQ(EncodingOf({}), "");
  EXPECT_EQ(EncodingOf({"identity"}), "");
  EXPECT_EQ(EncodingOf({" X-GZIP "}), "gzip");
  EXPECT_EQ(EncodingOf({"deflate, identity", "gzip"}), "deflate, gzip");
}

TEST(ContentEncodingTest, WhatWasPackedComesBack) {
  for (const size_t bytes : {size_t{0}, size_t{1}, size_t{16} << 10, kMax}) {
    const std::string content = Lines(bytes);
    EXPECT_EQ(*Unpack("gzip", Gzip(content), kMax), content) << bytes;
    EXPECT_EQ(*Unpack("zstd", Zstd(content), kMax), content) << bytes;
    EXPECT_EQ(*Unpack("deflate", Deflate(content), kMax), content) << bytes;
    EXPECT_EQ(*Unpack("deflate", PackWithZlib(content, -15), kMax), content)
        << bytes;
  }
  EXPECT_EQ(*Unpack("gzip", "", kMax), "");
}

TEST(ContentEncodingTest, FilesThatFollowEachOtherAreOneContent) {
  EXPECT_EQ(*Unpack("gzip", Gzip("a\n") + Gzip("b\n"), kMax), "a\nb\n");
  EXPECT_EQ(*Unpack("zstd", Zstd("a\n") + Zstd("b\n"), kMax), "a\nb\n");
}

TEST(ContentEncodingTest, TooMuchIsRefusedBeforeItIsThere) {
  const std::string bomb = Lines(kMax + 1);
  for (const auto& [encoding, packed] :
       {std::pair("gzip", Gzip(bomb)), std::pair("zstd", Zstd(bomb)),
        std::pair("deflate", Deflate(bomb))}) {
    const absl::Status status = Unpack(encoding, packed, kMax).status();
    EXPECT_TRUE(absl::IsResourceExhausted(status)) << encoding;
    EXPECT_EQ(status.message(),
              absl::StrCat("the request body exceeds the limit of 1048576 "
                           "bytes after decompression (Content-Encoding: ",
                           encoding, "); split it into smaller requests"));
  }
}

TEST(ContentEncodingTest, DamagedBytesNeverPassAsContent) {
  const std::string content = Lines(5000);
  for (const auto& [encoding, packed] :
       {std::pair("gzip", Gzip(content)), std::pair("zstd", Zstd(content)),
        std::pair("deflate", Deflate(content))}) {
    for (size_t bytes = 1; bytes < packed.size(); bytes += 97) {
      const absl::Status cut =
          Unpack(encoding, packed.substr(0, bytes), kMax).status();
      EXPECT_TRUE(absl::IsInvalidArgument(cut)) << encoding << " " << bytes;
      EXPECT_TRUE(absl::StrContains(cut.message(), "Content-Encoding"));
    }
    EXPECT_TRUE(absl::IsInvalidArgument(
        Unpack(encoding, packed + "more", kMax).status()))
        << encoding;
    EXPECT_TRUE(absl::IsInvalidArgument(
        Unpack(encoding, "{\"plain\": \"text\"}", kMax).status()))
        << encoding;
  }
}

TEST(ContentEncodingTest, OthersAreNamed) {
  for (const char* encoding : {"br", "gzip, gzip"}) {
    const absl::Status status = Unpack(encoding, "x", kMax).status();
    EXPECT_TRUE(absl::IsUnimplemented(status));
    EXPECT_EQ(status.message(),
              absl::StrCat("unsupported Content-Encoding '", encoding,
                           "'; use gzip, zstd or deflate"));
  }
}

}  // namespace
}  // namespace trireme
