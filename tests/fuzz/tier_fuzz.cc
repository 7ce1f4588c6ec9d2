// The names and the frames that the tier returns, and the rows that describe
// them. Whatever is accepted must be what was written.
#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/strings/str_cat.h"
#include "proto/common/check.h"
#include "storage/base/crc32c.h"
#include "storage/base/record.h"
#include "storage/tier/tier_frame.h"
#include "tests/fuzz/fuzz_targets.h"
#include "tests/fuzz/input.h"
#include "trireme/internal/tier_rows.pb.h"

namespace trireme::tier_fuzz {
namespace {

void CheckName(const std::string& text) {
  const auto name = TierObjectName::Parse(text);
  CHECK(!name.has_value() || name->ToString() == text, text);
}

std::string MakeRow(Input& input) {
  v1::TierObjectRow row;
  row.set_end_ms(static_cast<int64_t>(100 + input.Number()));
  for (uint64_t ranges = 1 + input.Below(2); ranges > 0; --ranges) {
    v1::TierObjectRow::Range& range = *row.add_ranges();
    range.set_log(static_cast<uint32_t>(input.Number()));
    range.set_from(input.Number());
    for (int i = input.Mostly(8) ? 7 : 8; i > 0; --i)
      range.add_frames(1 + input.Number());
  }
  return row.SerializeAsString();
}

void CheckRow(const std::string& row) {
  const auto object = TierObject::Decode(GroupId(1), row);
  if (!object.ok()) return;
  CHECK(TierObject::Decode(GroupId(1), object->Encode()).value() == *object);
  for (const TierRange& range : object->ranges) {
    CHECK(range.from() < range.until());
    CHECK(range.last_ms() >= 0 && range.last_ms() < object->id.end_ms);
  }
}

// The checksum of the frame is made to match, so that the decoders run.
void CheckFrame(Input& input) {
  const LogPlace place{GroupId(1), {StreamId(1), ShardIndex(0)}};
  const std::string batch(kRecordHeaderBytes + input.Below(400), 'x');
  const Key key = BlockKey({place.group, place.log, MakeCounter(5, 0)});
  const auto header = MakeBlockHeader(key.view(), 1, 1000, batch);
  const std::string value = std::string(header.data(), header.size()) + batch;
  TierFrameBuilder builder;
  builder.Add(VerifyBlock(key.view(), value).value());
  std::string stored(builder.Finish(0));
  TierFrame frame = builder.frame();
  const bool is_changed = input.Mostly(4);
  if (is_changed)
    stored[input.Below(stored.size())] = static_cast<char>(input.Byte());
  frame.checksum = Crc32c(stored);
  const auto blocks = ExpandTierFrame(frame, stored);
  bool has_read = false;
  if (blocks.ok()) {
    ForEachTierBlock(place, *blocks, 0, [&](const StoredBlock& block) {
      CHECK(block.stored.value == value);
      has_read = true;
      return true;
    }).IgnoreError();
  }
  CHECK(has_read || is_changed);
}

void Fuzz(const uint8_t* data, size_t size) {
  Input input(data, size);
  CheckFrame(input);
  CheckRow(MakeRow(input));
  const std::string number = input.Bytes(input.Below(3));
  CheckName(
      absl::StrCat("group-1/stream-2/3", number, "-4-5-00000000000000ab"));
  const std::string rest = input.Rest();
  CheckName(rest);
  CheckRow(rest);
}

const FuzzTarget kTarget("tier_fuzz", Fuzz);

}  // namespace
}  // namespace trireme::tier_fuzz
