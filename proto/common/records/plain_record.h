// An unencrypted record in the form in which producers send it, nodes store it
// and readers get it (docs/guides/grpc.md#encoded-records). A batch is a
// sequence of them.
//
//   record = key_bytes u16 | 0 u8 | header_count u8 | body_bytes u32 |
//            key | body
//   body   = headers | data
#ifndef TRIREME_PROTO_COMMON_RECORDS_PLAIN_RECORD_H_
#define TRIREME_PROTO_COMMON_RECORDS_PLAIN_RECORD_H_

#include <bit>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <string>

#include "absl/strings/string_view.h"

namespace trireme {

// One record inside somebody else's bytes.
struct PlainRecord {
  absl::string_view partition_key;
  absl::string_view data;
  absl::string_view headers = {};  // Encoded as in record_headers.h.

  // What limits count.
  size_t content_bytes() const {
    return partition_key.size() + data.size() + headers.size();
  }
};

// The first bytes of a record.
struct RecordPrefix {
  uint16_t key_bytes = 0;
  uint8_t form = 0;  // The others are encrypted (storage/base/record.h).
  uint8_t header_count = 0;
  uint32_t body_bytes = 0;
};
static_assert(sizeof(RecordPrefix) == 8 &&
              std::endian::native == std::endian::little);

// Its key and headers must have been checked against their limits.
void AppendPlainRecord(const PlainRecord& record, std::string* batch);

// Moves `count` headers from the front of the record's data to its headers.
// False if the data ends within them.
bool SplitHeaders(size_t count, PlainRecord* record);

// Takes the first record off `batch`. False, without a change of `batch`, at
// its end and at a record that is malformed or encrypted.
inline bool TakePlainRecord(absl::string_view* batch, PlainRecord* record) {
  RecordPrefix prefix;
  if (batch->size() < sizeof(prefix)) return false;
  std::memcpy(&prefix, batch->data(), sizeof(prefix));
  const size_t bytes = sizeof(prefix) + prefix.key_bytes + prefix.body_bytes;
  if (prefix.form != 0 || batch->size() < bytes) return false;
  const char* const key = batch->data() + sizeof(prefix);
  *record = {{key, prefix.key_bytes},
             {key + prefix.key_bytes, prefix.body_bytes}};
  if (prefix.header_count != 0 && !SplitHeaders(prefix.header_count, record))
    return false;
  batch->remove_prefix(bytes);
  return true;
}

}  // namespace trireme

#endif  // TRIREME_PROTO_COMMON_RECORDS_PLAIN_RECORD_H_
