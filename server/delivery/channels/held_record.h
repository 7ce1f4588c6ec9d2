// A copy of a record, for the stages that collect records.
#ifndef TRIREME_SERVER_DELIVERY_CHANNELS_HELD_RECORD_H_
#define TRIREME_SERVER_DELIVERY_CHANNELS_HELD_RECORD_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/strings/str_format.h"
#include "absl/strings/string_view.h"
#include "server/delivery/channels/channel_record.h"

namespace trireme {

struct HeldRecord {
  HeldRecord() = default;
  explicit HeldRecord(const ChannelRecord& record)
      : partition_key(record.partition_key),
        sequence_number(record.sequence_number),
        sub_sequence_number(record.sub_sequence_number),
        arrival_ms(record.arrival_ms),
        data(record.data),
        source(record.source),
        schema(record.schema),
        is_transformed(record.is_transformed),
        is_packed(record.is_packed),
        headers(record.headers) {}

  ChannelRecord view() const {
    return {partition_key,
            sequence_number,
            sub_sequence_number,
            arrival_ms,
            data,
            source,
            schema,
            is_transformed,
            is_packed,
            headers};
  }
  uint64_t memory_bytes() const {
    return sizeof(*this) + partition_key.size() + sequence_number.size() +
           data.size() + headers.size() + (source ? source->size() : 0);
  }

  std::string partition_key;
  std::string sequence_number;
  std::optional<uint64_t> sub_sequence_number;
  int64_t arrival_ms = 0;
  std::string data;
  std::optional<std::string> source;
  const Column* schema = nullptr;
  bool is_transformed = false;
  bool is_packed = false;
  std::string headers;
};

// The ID that PutRecord returns and that a handler sees. A sequence number
// contains its shard, so the ID is unique within the delivery stream.
inline std::string FirehoseRecordId(absl::string_view sequence_number,
                                    uint64_t sub_sequence_number = 0) {
  return absl::StrFormat("%s%06d", sequence_number, sub_sequence_number);
}

}  // namespace trireme

#endif  // TRIREME_SERVER_DELIVERY_CHANNELS_HELD_RECORD_H_
