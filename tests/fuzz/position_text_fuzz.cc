// Texts that claim to be positions of a Consume call. One that is accepted has
// a canonical text that means the same, and those texts sort as the positions.
#include <array>
#include <cstdint>
#include <string>

#include "absl/strings/str_cat.h"
#include "proto/common/check.h"
#include "server/streams/consuming/position_text.h"
#include "storage/base/errors.h"
#include "tests/fuzz/fuzz_targets.h"
#include "tests/fuzz/input.h"

namespace trireme::position_text_fuzz {
namespace {

std::string AnyText(Input& input, const Shard& shard) {
  const Counter counter = input.Number() >> 1U;
  const auto arrival_ms = static_cast<int64_t>(input.Below(5000));
  const std::array<std::string, 5> texts = {
      "", absl::StrCat("#time:", input.Number()),
      PositionText(PositionAfter(counter, arrival_ms, input.Number()), shard),
      PositionText(CheckpointBefore(counter), shard),
      PositionText(kShardEndPosition, shard)};
  std::string text = texts.at(input.Below(texts.size()));
  if (input.Mostly(3)) return text;
  const size_t at = input.Below(text.size() + 1);
  const size_t replaced = input.Below(3);
  return text.replace(at, replaced, input.Bytes(input.Below(3)));
}

void Run(Input input) {
  Stream stream;
  Shard& shard = stream.shards.emplace_back();
  shard.end = 100;
  const auto parse = [&](const std::string& text) {
    return ParsePositionText(text, stream, shard, Account());
  };
  LeasePosition previous;
  while (!input.empty()) {
    const auto position =
        parse(input.Mostly(16) ? AnyText(input, shard) : input.Rest());
    if (!position.ok()) {
      CHECK(ReasonOf(position.status()) == ErrorReason::kInvalidArgument);
      continue;
    }
    const std::string text = PositionText(*position, shard);
    CHECK(parse(text).value() == *position, text);
    // Two times to start at have no order.
    if (position->kind == LeasePositionKind::kAtTimestamp) continue;
    CHECK(
        IsBefore(previous, *position) == (PositionText(previous, shard) < text),
        text);
    previous = *position;
  }
}

void Fuzz(const uint8_t* data, size_t size) { Run(Input(data, size)); }

const FuzzTarget kTarget("position_text_fuzz", Fuzz);

}  // namespace
}  // namespace trireme::position_text_fuzz
