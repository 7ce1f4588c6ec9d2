// What a Producer is given, and what it tells of it. Values.
#ifndef TRIREME_CLIENT_PRODUCER_RECORD_H_
#define TRIREME_CLIENT_PRODUCER_RECORD_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "client/header.h"

namespace trireme::client {

struct ProducerRecord {
  std::string partition_key;
  std::string data;
  std::string explicit_hash_key = {};  // Optional.
  uint64_t tag = 0;                    // For ProducerOptions::on_send.
  // From Put until the record is given up with DEADLINE_EXCEEDED/Expired, in
  // place of delivery_timeout.
  std::optional<absl::Duration> time_to_live = std::nullopt;
  // Up to 100, with names of 1 to 256 bytes of UTF-8, and 32 KiB in all.
  std::vector<Header> headers = {};

  // What the limits count.
  uint64_t bytes() const {
    uint64_t sum = partition_key.size() + data.size();
    for (const Header& header : headers)
      sum += header.name.size() + header.value.size() + 4;
    return sum;
  }
};

struct PutOutcome {
  std::string shard_id;
  std::string sequence_number;
  bool duplicate = false;  // An earlier try, or run, had written it there.
  // Its place among those that share its sequence number, from 0 on.
  uint64_t sub_sequence_number = 0;
  // The duplicate's key or data differ from those of the stored record, so this
  // record is not in the stream.
  bool content_differs = false;
};

// The outcome is valid only during the call. A callback that takes it by value
// gets a copy, which costs two allocations.
using PutCallback = absl::AnyInvocable<void(const absl::StatusOr<PutOutcome>&)>;

}  // namespace trireme::client

#endif  // TRIREME_CLIENT_PRODUCER_RECORD_H_
