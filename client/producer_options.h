// How a Producer works. Values.
#ifndef TRIREME_CLIENT_PRODUCER_OPTIONS_H_
#define TRIREME_CLIENT_PRODUCER_OPTIONS_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "absl/time/time.h"

namespace trireme::client {

// What happens to a record of which nobody knows if it was written.
enum class Delivery {
  // It is sent again, and the cluster writes it once (records.proto, Producer).
  // Not to streams whose record distribution strategy is AUTO.
  kExactlyOnce,
  // It is sent again; it may be there twice, the copies in order.
  kAtLeastOnce,
  // Its callback gets DEADLINE_EXCEEDED/OutcomeUnknown.
  kAtMostOnce,
};

// Who puts exactly once, over several runs.
struct ProducerIdentity {
  std::string id;      // 1..128 of [a-zA-Z0-9_.:-]; one run at a time has it.
  uint64_t epoch = 0;  // Higher with each run: fences what is left of earlier.
  // 1 or more. Records are numbered from it in the order of Put, and a number
  // means the same record in all runs: one that an earlier run has put is not
  // put again. Such as the position in a file to read on from.
  uint64_t first_number = 0;
  // A record whose number names a different one fails with kReusedNumber
  // (error.h). If false, the first copy is kept, and the record succeeds with
  // PutOutcome::content_differs without being written.
  bool reject_reused_numbers = true;
};

// User records of one shard travel and are stored as one record, an aggregate
// (client/internal/format/aggregation.h). Not with an identity, whose numbers
// mean one user record each; not to streams whose record distribution strategy
// is AUTO.
struct AggregationOptions {
  // How large an aggregate gets, 64..10,485,759; a user record that is larger
  // goes alone. A stream takes records of 1 MiB unless told otherwise.
  uint64_t aggregate_bytes_max = 51'200;
  uint64_t aggregate_records_max = 1 << 20;  // 1..1,048,576: readers' limit.
  // A user record waits no longer than this for others to go with.
  absl::Duration buffered_time_max = absl::Milliseconds(100);
};

// Compresses each shard's batch of 8 KiB or more with zstd. All readers get the
// records as they were put.
struct CompressionOptions {
  int level = 1;  // 1..19.
};

inline constexpr int kRequestRecordsMax = 500;

struct ProducerOptions {
  std::string stream_name;
  int lanes = 1;  // To each node that takes requests; 1..1,000.
  // Buffered, queued and sent together: their ProducerRecord::bytes, and how
  // many. A record of any size is taken while there is less.
  uint64_t unanswered_bytes_max = 32 << 20;
  uint64_t unanswered_records_max = 500'000;
  // What one request takes: 1..500 records (500: as many as the service takes
  // in one), and of bytes 10 MiB, which the service allows. A record that is
  // larger than request_bytes_max goes alone.
  int request_records_max = kRequestRecordsMax;
  uint64_t request_bytes_max = 1 << 20;
  // On one lane; 1..10,000.
  int requests_in_flight_max = 8;
  // From Put until a record that cannot be delivered is given up, but see
  // waits_while_progressing. What is sent waits for its answer.
  absl::Duration delivery_timeout = absl::Minutes(2);
  // A request without an answer for so long, plus the time that its upload may
  // take, breaks its lane's call.
  absl::Duration answer_timeout = absl::Seconds(30);
  Delivery delivery = Delivery::kExactlyOnce;
  // For a producer that puts exactly once and goes on after a crash. Without
  // one it has an id of this run's alone.
  std::optional<ProducerIdentity> identity = std::nullopt;
  std::optional<AggregationOptions> aggregation = std::nullopt;
  // std::nullopt turns it off.
  std::optional<CompressionOptions> compression = CompressionOptions();
  // For a stream whose record distribution strategy is AUTO. To any other a
  // record without a key fails its whole request.
  bool keys_optional = false;
  // Called with a record's tag on the lane's thread just before the request
  // that holds it is handed to gRPC; again when it is repeated.
  std::function<void(uint64_t tag)> on_send;
  // With kExactlyOnce, the records of a key are stored in the order of Put,
  // also if some are retried. If false, a retried record may follow later ones.
  bool ordered = true;
  // A record does not expire while the records ahead of it are being written.
  // It expires once none has been for delivery_timeout. A time_to_live is
  // never extended.
  bool waits_while_progressing = true;
};

}  // namespace trireme::client

#endif  // TRIREME_CLIENT_PRODUCER_OPTIONS_H_
