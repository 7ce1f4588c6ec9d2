// One record as its producer put it: a record of the stream, or one of those
// that an aggregated record holds (client/internal/format/aggregation.h).
#ifndef TRIREME_CLIENT_USER_RECORD_H_
#define TRIREME_CLIENT_USER_RECORD_H_

#include <compare>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "client/header.h"

namespace trireme::client {

// A place in a shard. Sequence numbers all have 56 digits, so they compare as
// numbers do.
struct RecordPosition {
  std::string sequence_number;
  uint64_t sub_sequence_number = 0;  // Within an aggregated record, from 0 on.

  friend auto operator<=>(const RecordPosition&,
                          const RecordPosition&) = default;
};

struct UserRecord {
  RecordPosition position;
  // It shares its sequence number with others.
  bool aggregated = false;
  // These are the record's that holds it.
  absl::Time approximate_arrival_timestamp;
  std::string partition_key;
  std::string explicit_hash_key;  // Of aggregated ones; empty: none.
  std::string data;
  // The user records of an aggregated record all have its headers.
  std::vector<Header> headers = {};

  // As limits count it: a header takes 4 bytes besides its name and value.
  uint64_t bytes() const {
    uint64_t bytes = partition_key.size() + data.size();
    for (const Header& header : headers)
      bytes += 4 + header.name.size() + header.value.size();
    return bytes;
  }
};

}  // namespace trireme::client

#endif  // TRIREME_CLIENT_USER_RECORD_H_
