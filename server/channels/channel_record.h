// ChannelRecord is one record as its producer put it, on its way to a bucket.
#ifndef TRIREME_SERVER_CHANNELS_CHANNEL_RECORD_H_
#define TRIREME_SERVER_CHANNELS_CHANNEL_RECORD_H_

#include <cstdint>
#include <optional>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "server/api/channel_api.h"
#include "server/api/record_encoding.h"
#include "server/channels/batch_memory.h"

namespace trireme {

// It owns none of its text.
struct ChannelRecord {
  absl::string_view partition_key;
  absl::string_view sequence_number;
  std::optional<uint64_t> sub_sequence_number;  // Within an aggregated record.
  int64_t arrival_ms = 0;
  absl::string_view data;
};

// `problem` is empty, or says why the stream's record cannot be unpacked.
using TakeChannelRecord = absl::FunctionRef<absl::Status(
    const ChannelRecord& record, absl::string_view problem)>;

// Undoes what a Producer or the KPL did to the records, and passes on each of
// them (docs/guides/channels.md#what-an-object-contains). Returns the errors of
// `take`.
absl::Status UnpackForChannel(const EncodedRecord& stored,
                              const Channel& channel, BatchMemory* memory,
                              TakeChannelRecord take);

}  // namespace trireme

#endif  // TRIREME_SERVER_CHANNELS_CHANNEL_RECORD_H_
