// ChannelRecord is one record as its producer put it, on its way to a bucket.
#ifndef TRIREME_SERVER_DELIVERY_CHANNELS_CHANNEL_RECORD_H_
#define TRIREME_SERVER_DELIVERY_CHANNELS_CHANNEL_RECORD_H_

#include <cstdint>
#include <optional>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "server/base/api/channel_api.h"
#include "server/delivery/channels/batch_memory.h"

namespace trireme {

class Column;

// It owns none of its text.
struct ChannelRecord {
  absl::string_view partition_key;
  absl::string_view sequence_number;
  std::optional<uint64_t> sub_sequence_number;  // Within an aggregated record.
  int64_t arrival_ms = 0;
  absl::string_view data;

  // Once `data` is a line of a channel: what it was made from, which an error
  // object gets in its place, and the columns of its Glue schema.
  std::optional<absl::string_view> source = std::nullopt;
  const Column* schema = nullptr;
  bool is_transformed = false;  // A channel's transformer has printed it.
  bool is_packed = false;  // It is the stream's record, which failed to unpack.

  // Encoded as in proto/common/records/record_headers.h.
  absl::string_view headers = {};
};

// Of the copies of one record's headers, for its members or its lines.
inline constexpr uint64_t kRepeatedHeaderBytesMax = 64U << 20;

// `problem` is empty, or says why the stream's record cannot be unpacked.
using TakeChannelRecord = absl::FunctionRef<absl::Status(
    const ChannelRecord& record, absl::string_view problem)>;

// Undoes what a Producer or the KPL did to the records, and passes on each of
// them (docs/guides/channels.md#what-an-object-contains). All get the headers
// of `stored`. Returns the errors of `take`.
absl::Status UnpackForChannel(const ChannelRecord& stored,
                              const Channel& channel, BatchMemory* memory,
                              TakeChannelRecord take);

}  // namespace trireme

#endif  // TRIREME_SERVER_DELIVERY_CHANNELS_CHANNEL_RECORD_H_
