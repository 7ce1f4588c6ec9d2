#include "proto/common/records/plain_record.h"

#include <limits>

#include "proto/common/check.h"
#include "proto/common/records/record_headers.h"

namespace trireme {

void AppendPlainRecord(const PlainRecord& record, std::string* batch) {
  size_t header_count = 0;
  if (!record.headers.empty()) {
    HeaderView header;
    for (absl::string_view rest = record.headers; TakeHeader(&rest, &header);)
      ++header_count;
  }
  const size_t body_bytes = record.headers.size() + record.data.size();
  CHECK(record.partition_key.size() <= std::numeric_limits<uint16_t>::max() &&
            header_count <= std::numeric_limits<uint8_t>::max() &&
            body_bytes <= std::numeric_limits<uint32_t>::max(),
        "a record exceeds the limits of its encoding");
  const RecordPrefix prefix{static_cast<uint16_t>(record.partition_key.size()),
                            0, static_cast<uint8_t>(header_count),
                            static_cast<uint32_t>(body_bytes)};
  batch->append(reinterpret_cast<const char*>(&prefix), sizeof(prefix));
  batch->append(record.partition_key.data(), record.partition_key.size());
  if (header_count > 0)
    batch->append(record.headers.data(), record.headers.size());
  batch->append(record.data.data(), record.data.size());
}

bool SplitHeaders(size_t count, PlainRecord* record) {
  const absl::string_view body = record->data;
  for (HeaderView header; count > 0; --count) {
    if (!TakeHeader(&record->data, &header)) return false;
  }
  record->headers = body.substr(0, body.size() - record->data.size());
  return true;
}

}  // namespace trireme
