// What a peer's link brings, in whatever pieces it comes: the messages must be
// those that the same bytes hold when they come at once.
#include <algorithm>
#include <cstdint>
#include <cstring>
#include <string>
#include <vector>

#include "proto/common/check.h"
#include "replication/transport/frame_reader.h"
#include "tests/fuzz/fuzz_targets.h"
#include "tests/fuzz/input.h"

namespace trireme::frame_fuzz {
namespace {

struct Split {
  std::vector<std::string> messages;
  bool is_refused = false;

  friend bool operator==(const Split&, const Split&) = default;
};

// `sizes`: of the pieces, again and again.
Split Read(const std::string& bytes, const std::string& sizes) {
  FrameReader reader;
  Split split;
  size_t piece = 0;
  for (size_t at = 0; at < bytes.size() && !split.is_refused; ++piece) {
    const std::span<char> room = reader.Room();
    CHECK(!room.empty(), "no room");
    const size_t wanted =
        1 + static_cast<unsigned char>(sizes[piece % sizes.size()]);
    const size_t took = std::min({room.size(), bytes.size() - at, wanted});
    std::memcpy(room.data(), bytes.data() + at, took);
    reader.Took(took);
    at += took;
    for (;;) {
      const auto message = reader.Next();
      split.is_refused = !message.ok();
      if (!message.ok() || !message->has_value()) break;
      split.messages.emplace_back(**message);
    }
  }
  return split;
}

void Run(Input input) {
  const std::string sizes = input.Bytes(1 + input.Below(8)) + '\0';
  std::string bytes;
  while (!input.empty()) {
    if (input.Mostly(16)) {
      const std::string message = input.Bytes(input.Byte());
      AppendLittle(static_cast<uint32_t>(message.size()), &bytes);
      bytes += message;
    } else {
      bytes += input.Bytes(input.Byte() % 8);
    }
  }
  CHECK(Read(bytes, sizes) == Read(bytes, "\xff"), "pieces make a difference");
}

void Fuzz(const uint8_t* data, size_t size) { Run(Input(data, size)); }

const FuzzTarget kTarget("frame_fuzz", Fuzz);

}  // namespace
}  // namespace trireme::frame_fuzz
