#include "storage/tier/tier_object.h"

#include <algorithm>
#include <limits>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_split.h"
#include "google/protobuf/io/coded_stream.h"
#include "storage/base/sequence_number.h"
#include "trireme/internal/tier_rows.pb.h"

namespace trireme {
namespace {

constexpr int kNumbersPerFrame = 7;
constexpr int kNumbersPerStep = 3;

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

// `offset` is where the range begins in its object, and then where it ends.
bool DecodeTierRange(const v1::TierObjectRow::Range& row, int64_t end_ms,
                     uint64_t* offset, TierRange* range) {
  if (row.frames().empty() || row.frames_size() % kNumbersPerFrame != 0)
    return false;
  range->log = ShardIndex(row.log());
  range->frames.clear();
  TierFrame previous{.until = row.from(), .offset = *offset};
  for (int i = 0; i < row.frames_size(); i += kNumbersPerFrame) {
    const std::optional<TierFrame> frame =
        DecodeTierFrame(row.frames().data() + i, previous, end_ms);
    if (!frame.has_value()) return false;
    previous = range->frames.emplace_back(*frame);
  }
  *offset = previous.offset + previous.stored_bytes;
  return true;
}

bool DecodeTierSteps(const v1::TierObjectRow& row,
                     std::vector<SizeStep>* steps) {
  if (row.steps_size() % kNumbersPerStep != 0) return false;
  auto last_ms = static_cast<uint64_t>(row.end_ms());
  uint64_t bytes_left = row.bytes();
  for (int i = 0; i < row.steps_size(); i += kNumbersPerStep) {
    const uint64_t age_ms = row.steps(i);
    const uint64_t span_ms = row.steps(i + 1);
    const uint64_t bytes = row.steps(i + 2);
    if (age_ms > last_ms || span_ms > last_ms - age_ms || bytes > bytes_left)
      return false;
    last_ms -= age_ms;
    bytes_left -= bytes;
    steps->push_back({static_cast<int64_t>(last_ms - span_ms),
                      static_cast<int64_t>(last_ms), bytes});
  }
  return steps->empty() || bytes_left == 0;
}

// Passes over the next field of a TierObjectRow. Returns the size of its value
// if it is a range, and otherwise 0. Nothing if it is malformed.
std::optional<int> SkipRowField(google::protobuf::io::CodedInputStream& input) {
  enum WireType : uint8_t { kVarint = 0, kFixed64 = 1, kDelimited = 2 };
  const uint32_t tag = input.ReadTag();
  const uint32_t type = tag & 7;
  uint64_t number = 0;
  int size = 0;
  const bool is_valid =
      (type == kVarint && input.ReadVarint64(&number)) ||
      (type == kFixed64 && input.ReadLittleEndian64(&number)) ||
      (type == kDelimited && input.ReadVarintSizeAsInt(&size) &&
       input.Skip(size));
  if (tag == 0 || !is_valid) return std::nullopt;
  return tag >> 3 == v1::TierObjectRow::kRangesFieldNumber ? size : 0;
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
  uint64_t offset = 0;
  for (const v1::TierObjectRow::Range& range : parsed.ranges()) {
    if ((!object.ranges.empty() &&
         object.ranges.back().log >= ShardIndex(range.log())) ||
        !DecodeTierRange(range, parsed.end_ms(), &offset,
                         &object.ranges.emplace_back()))
      return MalformedTierObject();
  }
  if (!DecodeTierSteps(parsed, &object.steps)) return MalformedTierObject();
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
  int64_t previous_ms = id.end_ms;
  for (const SizeStep& step : steps) {
    row.add_steps(static_cast<uint64_t>(previous_ms - step.last_ms));
    row.add_steps(static_cast<uint64_t>(step.last_ms - step.first_ms));
    row.add_steps(step.bytes);
    previous_ms = step.last_ms;
  }
  return row.SerializeAsString();
}

uint64_t TierObject::stored_bytes() const {
  const TierFrame& last = ranges.back().frames.back();
  return last.offset + last.stored_bytes;
}

SizeStep TierObject::AsOneStep() const {
  SizeStep all{.first_ms = id.end_ms, .bytes = bytes};
  for (const TierRange& range : ranges) {
    all.first_ms = std::min(all.first_ms, range.frames.front().first_ms);
    all.last_ms = std::max(all.last_ms, range.last_ms());
  }
  return all;
}

absl::Status ForEachRangeInRow(
    absl::string_view row, int64_t end_ms, TierRowMark from,
    absl::FunctionRef<bool(const TierRowMark&, const TierRange&)> take) {
  google::protobuf::io::CodedInputStream input(
      reinterpret_cast<const uint8_t*>(row.data()),
      static_cast<int>(row.size()));
  if (!input.Skip(static_cast<int>(from.row_at))) return MalformedTierObject();
  v1::TierObjectRow::Range parsed;
  TierRange range;
  for (uint64_t offset = from.offset; from.row_at < row.size();) {
    const std::optional<int> size = SkipRowField(input);
    if (!size.has_value()) return MalformedTierObject();
    const int end = input.CurrentPosition();
    if (*size > 0) {
      if (!parsed.ParseFromArray(row.data() + end - *size, *size) ||
          !DecodeTierRange(parsed, end_ms, &offset, &range))
        return MalformedTierObject();
      from.log = range.log;
      if (!take(from, range)) break;
    }
    from = {from.log, static_cast<uint32_t>(end), offset};
  }
  return absl::OkStatus();
}

}  // namespace trireme
