#include "storage/backup/backup_holes.h"

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "storage/base/shard_id.h"

namespace trireme {
namespace {

std::string DescribeHole(const LogHole& hole, const Stream& stream,
                         const Shard& shard) {
  const auto text = [](int64_t ms) {
    return absl::FormatTime("%Y-%m-%dT%H:%M:%E3SZ", absl::FromUnixMillis(ms),
                            absl::UTCTimeZone());
  };
  return absl::StrCat(
      ShardIdToString(shard.index), " of stream ", stream.name,
      ": missing or corrupt records that arrived from ", text(hole.first_ms),
      " to ", text(hole.last_ms), " are left out; they were in the object ",
      hole.first_object, " of the tier",
      hole.object_count > 1
          ? absl::StrCat(", and in ", hole.object_count - 1, " more")
          : "");
}

}  // namespace

std::vector<std::string> DescribeHoles(const BackupRun& run,
                                       const StreamsById& streams,
                                       const ExpiryTime& now) {
  std::vector<std::string> lines;
  for (const BackupPart& part : run.groups) {
    for (const LogHole& hole : part.holes) {
      const auto found = streams.find(hole.log.stream);
      if (found == streams.end()) continue;
      const Stream& stream = *found->second;
      if (hole.last_ms < stream.TrimHorizonMs(now)) continue;
      if (const Shard* const shard = stream.FindLog(hole.log.shard))
        lines.push_back(DescribeHole(hole, stream, *shard));
    }
  }
  return lines;
}

}  // namespace trireme
