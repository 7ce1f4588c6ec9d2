// The names and keys of the meta group's own tables that backups look into
// (docs/internals/storage-format.md).
#ifndef TRIREME_STORAGE_TABLES_SYSTEM_TABLES_H_
#define TRIREME_STORAGE_TABLES_SYSTEM_TABLES_H_

#include <cstdint>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "storage/base/ids.h"

namespace trireme {

inline constexpr absl::string_view kAccessTable = "trireme.access";
inline constexpr absl::string_view kChannelTable = "trireme.channels";
inline constexpr absl::string_view kDataKeyTable = "trireme.data-keys";
inline constexpr absl::string_view kNodeTable = "trireme.nodes";
inline constexpr absl::string_view kQueueTable = "trireme.queues";

inline constexpr absl::string_view kAccessKeyPrefix = "key/";
inline constexpr absl::string_view kUserPrefix = "user/";
inline constexpr absl::string_view kChannelRowPrefix = "channel/";
inline constexpr absl::string_view kQueueRowPrefix = "queue/";
inline constexpr absl::string_view kTierMarkerKey = "tier-marker";

// The rows of a stream's data keys stand together, by number.
inline std::string DataKeyRowPrefix(StreamId stream) {
  return absl::StrCat(absl::Dec(stream.value(), absl::kZeroPad10), "/");
}
inline std::string DataKeyRowName(StreamId stream, uint32_t number) {
  return absl::StrCat(DataKeyRowPrefix(stream),
                      absl::Dec(number, absl::kZeroPad10));
}

// The rows that say how far a channel has delivered each shard.
inline std::string ChannelPositionPrefix(absl::string_view channel_id) {
  return absl::StrCat("position/", channel_id, "/");
}
// The rows that hold the state of a restored queue until it has a journal.
inline std::string QueueStatePrefix(absl::string_view queue_id) {
  return absl::StrCat("state/", queue_id, "/");
}

}  // namespace trireme

#endif  // TRIREME_STORAGE_TABLES_SYSTEM_TABLES_H_
