#include "storage/tier/tier_object.h"

#include <limits>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_split.h"
#include "storage/base/sequence_number.h"
#include "trireme/internal/tier_rows.pb.h"

namespace trireme {
namespace {

constexpr int kNumbersPerFrame = 7;

// `previous` has the counter and the offset at which the frame begins.
std::optional<TierFrame> DecodeTierFrame(const uint64_t* numbers,
                                         const TierFrame& previous,
                                         int64_t end_ms) {
  const uint64_t counters = numbers[0];
  const uint64_t age_ms = numbers[1];
  const uint64_t span_ms = numbers[2];
  const auto end = static_cast<uint64_t>(end_ms);
  constexpr uint64_t kU32Max = std::numeric_limits<uint32_t>::max();
  if (counters == 0 || previous.until > kCounterMax ||
      counters > kCounterMax - previous.until || age_ms == 0 || age_ms > end ||
      span_ms > end - age_ms || numbers[3] > kU32Max || numbers[4] == 0 ||
      numbers[4] > numbers[5] || numbers[5] > kTierFrameBytesMax ||
      numbers[6] > kU32Max)
    return std::nullopt;
  return TierFrame{.from = previous.until,
                   .until = previous.until + counters,
                   .first_ms = static_cast<int64_t>(end - age_ms - span_ms),
                   .last_ms = static_cast<int64_t>(end - age_ms),
                   .record_count = static_cast<uint32_t>(numbers[3]),
                   .offset = previous.offset + previous.stored_bytes,
                   .stored_bytes = static_cast<uint32_t>(numbers[4]),
                   .expanded_bytes = static_cast<uint32_t>(numbers[5]),
                   .checksum = static_cast<uint32_t>(numbers[6])};
}

absl::Status MalformedTierObject() {
  return absl::DataLossError("malformed row of an object in the tier");
}

}  // namespace

std::string TierDirectoryOf(GroupId group) {
  return absl::StrCat("group-", group.value(), "/");
}

std::string TierDirectoryOf(const StreamPlace& place) {
  return absl::StrCat(TierDirectoryOf(place.group), "stream-",
                      place.stream.value(), "/");
}

std::optional<StreamPlace> ParseTierDirectory(absl::string_view directory) {
  const std::vector<absl::string_view> parts =
      absl::StrSplit(directory, absl::ByAnyChar("-/"));
  uint32_t group = 0;
  uint32_t stream = 0;
  if (parts.size() != 5 || !absl::SimpleAtoi(parts[1], &group) ||
      !absl::SimpleAtoi(parts[3], &stream))
    return std::nullopt;
  const StreamPlace place{GroupId(group), StreamId(stream)};
  if (TierDirectoryOf(place) != directory) return std::nullopt;
  return place;
}

std::optional<TierObjectName> TierObjectName::Parse(absl::string_view name) {
  const size_t file = name.rfind('/') + 1;
  const auto place = ParseTierDirectory(name.substr(0, file));
  const std::vector<absl::string_view> parts =
      absl::StrSplit(name.substr(file), '-');
  TierObjectName parsed;
  uint32_t log = 0;
  if (!place.has_value() || parts.size() != 4 ||
      !absl::SimpleAtoi(parts[0], &parsed.id.end_ms) ||
      !absl::SimpleAtoi(parts[1], &log) ||
      !absl::SimpleAtoi(parts[2], &parsed.from) ||
      !absl::SimpleHexAtoi(parts[3], &parsed.id.nonce))
    return std::nullopt;
  parsed.id.place = *place;
  parsed.log = ShardIndex(log);
  if (parsed.ToString() != name) return std::nullopt;
  return parsed;
}

std::string TierObjectName::ToString() const {
  return absl::StrFormat("%s%d-%d-%d-%016x", TierDirectoryOf(id.place),
                         id.end_ms, log.value(), from, id.nonce);
}

absl::StatusOr<TierObject> TierObject::Decode(GroupId group,
                                              absl::string_view row) {
  v1::TierObjectRow parsed;
  if (!parsed.ParseFromArray(row.data(), static_cast<int>(row.size())) ||
      parsed.ranges().empty() || parsed.end_ms() <= 0)
    return MalformedTierObject();
  TierObject object{
      {{group, StreamId(parsed.stream())}, parsed.end_ms(), parsed.nonce()},
      parsed.index(),
      parsed.bytes(),
      parsed.ends_slice(),
      {}};
  TierFrame previous;
  for (const v1::TierObjectRow::Range& range : parsed.ranges()) {
    const ShardIndex log(range.log());
    if (range.frames().empty() || range.frames_size() % kNumbersPerFrame != 0 ||
        (!object.ranges.empty() && object.ranges.back().log >= log))
      return MalformedTierObject();
    object.ranges.push_back({log, {}});
    previous.until = range.from();
    for (int i = 0; i < range.frames_size(); i += kNumbersPerFrame) {
      const std::optional<TierFrame> frame =
          DecodeTierFrame(range.frames().data() + i, previous, parsed.end_ms());
      if (!frame.has_value()) return MalformedTierObject();
      previous = object.ranges.back().frames.emplace_back(*frame);
    }
  }
  return object;
}

std::string TierObject::Encode() const {
  v1::TierObjectRow row;
  row.set_stream(id.place.stream.value());
  row.set_end_ms(id.end_ms);
  row.set_nonce(id.nonce);
  row.set_index(index);
  row.set_bytes(bytes);
  row.set_ends_slice(ends_slice);
  for (const TierRange& range : ranges) {
    v1::TierObjectRow::Range& added = *row.add_ranges();
    added.set_log(range.log.value());
    added.set_from(range.from());
    for (const TierFrame& frame : range.frames) {
      added.add_frames(frame.until - frame.from);
      added.add_frames(static_cast<uint64_t>(id.end_ms - frame.last_ms));
      added.add_frames(static_cast<uint64_t>(frame.last_ms - frame.first_ms));
      added.add_frames(frame.record_count);
      added.add_frames(frame.stored_bytes);
      added.add_frames(frame.expanded_bytes);
      added.add_frames(frame.checksum);
    }
  }
  return row.SerializeAsString();
}

uint64_t TierObject::stored_bytes() const {
  const TierFrame& last = ranges.back().frames.back();
  return last.offset + last.stored_bytes;
}

}  // namespace trireme
