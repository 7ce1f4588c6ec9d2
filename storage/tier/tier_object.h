// TierObject describes an object in the tier: which records it has, and where
// (docs/internals/storage-format.md#the-tier). The object itself is only its
// frames, so a reader needs one request for any record.
#ifndef TRIREME_STORAGE_TIER_TIER_OBJECT_H_
#define TRIREME_STORAGE_TIER_TIER_OBJECT_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "storage/base/ids.h"
#include "storage/base/size_steps.h"
#include "storage/store/keys.h"

namespace trireme {

// A frame ends with the block that makes it this large.
inline constexpr size_t kTierFrameBytes = 1U << 20;
// That block may be as large as any request.
inline constexpr size_t kTierFrameBytesMax = 40U << 20;

// From this format level on, the rows of objects have steps.
inline constexpr uint32_t kTierStepsFormatLevel = 5;

// Consecutive blocks of one log, which are compressed and read together.
struct TierFrame {
  Counter from = 0;      // Where the previous frame of the log ends.
  Counter until = 0;     // One beyond its last record.
  int64_t first_ms = 0;  // Arrival times.
  int64_t last_ms = 0;
  uint32_t record_count = 0;
  uint64_t offset = 0;        // In the object.
  uint32_t stored_bytes = 0;  // `expanded_bytes` if it is not compressed.
  uint32_t expanded_bytes = 0;
  uint32_t checksum = 0;  // CRC32C of the stored bytes.

  friend bool operator==(const TierFrame&, const TierFrame&) = default;
};

// What an object has of one log.
struct TierRange {
  ShardIndex log;
  std::vector<TierFrame> frames;  // At least one.

  Counter from() const { return frames.front().from; }
  Counter until() const { return frames.back().until; }
  int64_t last_ms() const { return frames.back().last_ms; }

  friend bool operator==(const TierRange&, const TierRange&) = default;
};

// An object's name says enough to decide whether it will ever be needed.
struct TierObjectName {
  // Nothing if no object can have that name.
  static std::optional<TierObjectName> Parse(absl::string_view name);
  // "group-3/stream-7/END_MS-LOG-FROM-NONCE"
  std::string ToString() const;

  TierObjectId id;
  // Where its first range begins.
  ShardIndex log;
  Counter from = 0;

  friend auto operator<=>(const TierObjectName&,
                          const TierObjectName&) = default;
};

// "group-3/", and "group-3/stream-7/".
std::string TierDirectoryOf(GroupId group);
std::string TierDirectoryOf(const StreamPlace& place);
std::optional<StreamPlace> ParseTierDirectory(absl::string_view directory);

struct TierObject {
  // DataLoss unless the row is well-formed.
  static absl::StatusOr<TierObject> Decode(GroupId group,
                                           absl::string_view row);
  std::string Encode() const;

  TierObjectName name() const {
    return {id, ranges.front().log, ranges.front().from()};
  }
  LogPlace PlaceOf(const TierRange& range) const {
    return {id.place.group, {id.place.stream, range.log}};
  }
  uint64_t stored_bytes() const;
  // The arrivals of its oldest and its newest block, and its bytes.
  SizeStep AsOneStep() const;

  TierObjectId id;
  LogIndex index = 0;  // Of the entry that has registered it.
  uint64_t bytes = 0;  // As the sizes of streams count them.
  // With it, the tier has all records of its place from before `id.end_ms`.
  bool ends_slice = false;
  std::vector<TierRange> ranges;  // At least one, in the order of their logs.
  // They add up to `bytes`. There are none before kTierStepsFormatLevel.
  std::vector<SizeStep> steps = {};

  friend bool operator==(const TierObject&, const TierObject&) = default;
};

// A place in an object's row from which its ranges can be decoded.
struct TierRowMark {
  ShardIndex log;       // Of the next range.
  uint32_t row_at = 0;  // In bytes.
  uint64_t offset = 0;  // Of the next frame, in the object.
};

// Gives the ranges from `from` on to `take`, each with its own mark, until that
// returns false. `end_ms` is that of the object. Errors: DataLoss.
absl::Status ForEachRangeInRow(
    absl::string_view row, int64_t end_ms, TierRowMark from,
    absl::FunctionRef<bool(const TierRowMark&, const TierRange&)> take);

}  // namespace trireme

#endif  // TRIREME_STORAGE_TIER_TIER_OBJECT_H_
