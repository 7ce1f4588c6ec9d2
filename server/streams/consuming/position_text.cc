#include "server/streams/consuming/position_text.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "server/base/api/shard_lineage.h"
#include "server/streams/reading/read_checks.h"
#include "storage/base/errors.h"
#include "storage/base/sequence_number.h"
#include "storage/base/shard_id.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

// It sorts before every sequence number.
constexpr absl::string_view kTimePrefix = "#time:";
// A restore can open a shard again, so its ending sequence number follows.
constexpr absl::string_view kEndPrefix = "end:";
constexpr size_t kQuotedPositionBytesMax = 100;
constexpr PositionNames kConsumeNames = {"Consume", "position", "position",
                                         "SequenceNumber"};

auto OrderOf(const LeasePosition& position) {
  // A start has a counter too, which says nothing about what has been read.
  if (position.kind != LeasePositionKind::kSequenceNumber)
    return std::tuple(position.kind, Counter{0}, uint64_t{0}, uint64_t{0});
  return std::tuple(position.kind, position.counter, position.record_s,
                    position.sub_sequence);
}

absl::Status MalformedPosition(absl::string_view text, const Shard& shard) {
  return MakeError(
      ErrorReason::kInvalidArgument,
      absl::StrCat(
          "the position of ", ShardIdToString(shard.index), " is malformed: '",
          absl::CHexEscape(text.substr(0, kQuotedPositionBytesMax)), "'"));
}

// `ending` is empty if it was not saved.
absl::StatusOr<LeasePosition> ParseEnd(absl::string_view ending,
                                       const Stream& stream,
                                       const Shard& shard) {
  if (shard.end.has_value() &&
      (ending.empty() || ending == EndingSequenceNumber(shard)))
    return kShardEndPosition;
  return MakeError(
      ErrorReason::kInvalidArgument,
      absl::StrCat("the positions say that ", ShardIdToString(shard.index),
                   " of ", stream.name,
                   " has ended, but the stream has since been restored from a "
                   "backup or created again; start without positions, at a "
                   "time or at the trim horizon"));
}

}  // namespace

bool IsBefore(const LeasePosition& position, const LeasePosition& other) {
  return OrderOf(position) < OrderOf(other);
}

LeasePosition PositionAfter(Counter counter, int64_t arrival_ms,
                            uint64_t sub_sequence) {
  return {LeasePositionKind::kSequenceNumber, 0, counter, sub_sequence,
          static_cast<uint64_t>(arrival_ms / 1000)};
}

std::string SequenceNumberAt(const LeasePosition& position,
                             const Shard& shard) {
  return SequenceNumber{shard.created_s, shard.index, position.counter,
                        position.record_s}
      .ToString();
}

std::string PositionText(const LeasePosition& position, const Shard& shard) {
  switch (position.kind) {
    case LeasePositionKind::kAtTimestamp:
      return absl::StrCat(kTimePrefix,
                          std::max<int64_t>(0, position.timestamp_ms));
    case LeasePositionKind::kSequenceNumber:
      return absl::StrCat(
          SequenceNumberAt(position, shard), "/",
          absl::Dec(std::min(position.sub_sequence, kWholeRecordSubSequence),
                    absl::kZeroPad7));
    case LeasePositionKind::kShardEnd:
      return absl::StrCat(kEndPrefix, EndingSequenceNumber(shard));
    default:
      return "";
  }
}

bool IsEndText(absl::string_view text) { return absl::StartsWith(text, "end"); }

absl::StatusOr<LeasePosition> ParsePositionText(absl::string_view text,
                                                const Stream& stream,
                                                const Shard& shard,
                                                const Account& account) {
  if (text == "end") return ParseEnd("", stream, shard);
  absl::string_view rest = text;
  // In release 0.4, it could also be followed by the shard's last position.
  if (absl::ConsumePrefix(&rest, kEndPrefix) && !rest.empty() &&
      std::ranges::all_of(rest, absl::ascii_isdigit))
    return ParseEnd(rest, stream, shard);
  if (rest.empty()) return LeasePosition{};
  if (absl::ConsumePrefix(&rest, kTimePrefix) ||
      absl::ConsumePrefix(&rest, kTimePrefix.substr(1))) {
    LeasePosition position{LeasePositionKind::kAtTimestamp};
    if (!absl::SimpleAtoi(rest, &position.timestamp_ms))
      return MalformedPosition(text, shard);
    position.timestamp_ms = std::max<int64_t>(0, position.timestamp_ms);
    return position;
  }
  const std::pair<absl::string_view, absl::string_view> parts =
      absl::StrSplit(rest, absl::MaxSplits('/', 1));
  uint64_t sub_sequence = 0;
  if (parts.first.size() > kQuotedPositionBytesMax ||
      !absl::SimpleAtoi(parts.second, &sub_sequence))
    return MalformedPosition(text, shard);
  return ParseRecordPosition(parts.first, sub_sequence, stream, shard, account);
}

absl::StatusOr<LeasePosition> ParseRecordPosition(absl::string_view number,
                                                  uint64_t sub_sequence,
                                                  const Stream& stream,
                                                  const Shard& shard,
                                                  const Account& account) {
  const absl::StatusOr<SequenceNumber> parsed = SequenceNumber::Parse(number);
  if (!parsed.ok()) return MalformedPosition(number, shard);
  if (parsed->shard != shard.index ||
      parsed->shard_created_s != shard.created_s) {
    const StartingPosition at{ShardIteratorType::kAtSequenceNumber, number,
                              std::nullopt};
    RETURN_IF_ERROR(
        PositionOfNumber(at, stream, shard, account, kConsumeNames).status());
  }
  return LeasePosition{LeasePositionKind::kSequenceNumber, 0, parsed->counter,
                       std::min(sub_sequence, kWholeRecordSubSequence),
                       parsed->record_s};
}

}  // namespace trireme
