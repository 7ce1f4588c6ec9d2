#include "replication/transport/frame_reader.h"

#include <algorithm>
#include <cstring>
#include <string>

#include "gtest/gtest.h"

namespace trireme {
namespace {

std::string Framed(absl::string_view message) {
  std::string framed;
  AppendLittle(static_cast<uint32_t>(message.size()), &framed);
  framed.append(message.data(), message.size());
  return framed;
}

void Feed(absl::string_view bytes, FrameReader& reader) {
  while (!bytes.empty()) {
    const std::span<char> room = reader.Room();
    const size_t took = std::min(room.size(), bytes.size());
    std::memcpy(room.data(), bytes.data(), took);
    reader.Took(took);
    bytes.remove_prefix(took);
  }
}

TEST(FrameReaderTest, AMessageIsThereWithItsLastByte) {
  FrameReader reader;
  const std::string framed = Framed("hello");
  for (const char byte : framed.substr(0, framed.size() - 1)) {
    Feed({&byte, 1}, reader);
    ASSERT_EQ(*reader.Next(), std::nullopt);
  }
  Feed("o", reader);
  EXPECT_EQ(*reader.Next(), "hello");
  EXPECT_EQ(*reader.Next(), std::nullopt);
}

TEST(FrameReaderTest, MessagesOfAllSizesFollowOneAnother) {
  const std::string large(3 << 20, 'l');
  FrameReader reader;
  Feed(Framed("first") + Framed("") + Framed(large) + Framed("last"), reader);
  EXPECT_EQ(*reader.Next(), "first");
  EXPECT_EQ(*reader.Next(), "");
  EXPECT_TRUE(*reader.Next() == large);
  EXPECT_EQ(*reader.Next(), "last");
}

TEST(FrameReaderTest, ALengthThatNobodySendsIsRefusedBeforeTheBytesCome) {
  FrameReader reader;
  std::string header;
  AppendLittle(FrameReader::kFrameBytesMax + 1, &header);
  Feed(header, reader);
  EXPECT_TRUE(absl::IsInvalidArgument(reader.Next().status()));
}

}  // namespace
}  // namespace trireme
