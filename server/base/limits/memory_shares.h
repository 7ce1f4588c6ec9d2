// How a node shares out the memory that its configuration allows (`memory`,
// docs/operate/sizing.md): every bound on what it holds, in one
// place.
#ifndef TRIREME_SERVER_BASE_LIMITS_MEMORY_SHARES_H_
#define TRIREME_SERVER_BASE_LIMITS_MEMORY_SHARES_H_

#include <cstdint>

namespace trireme {

// In bytes. What callers and peers bring is bounded where it comes in; on its
// way a record stands in memory several times.
struct MemoryShares {
  // Of all calls: puts and reads that are being worked at, the buffers of
  // gRPC's connections, the bodies of HTTP requests. Events are those on their
  // way to subscribers.
  uint64_t puts = 0;
  uint64_t reads = 0;
  uint64_t events = 0;
  uint64_t grpc_buffers = 0;
  uint64_t http_bodies = 0;
  uint64_t operations_bodies = 0;  // Of the port for operations.
  // The newest records, for readers at the tip.
  uint64_t tails = 0;
  // The store: what is applied and not flushed yet, and what was read.
  uint64_t memtables = 0;
  uint64_t block_cache = 0;
  // The state of exactly-once producers.
  uint64_t producers = 0;
  // Replication: proposals that wait, committed entries that wait for the
  // applier, payloads kept for peers, all that waits for one peer, what one
  // group has proposed and not committed, what it has sent to one peer without
  // an answer.
  uint64_t proposals = 0;
  uint64_t applying = 0;
  uint64_t payloads = 0;
  uint64_t peer_queue = 0;
  uint64_t group_uncommitted = 0;
  uint64_t group_inflight = 0;
  // Entries that the log keeps for peers that are behind. Only what is known of
  // them stands in memory, which of small ones is half as much as they are.
  uint64_t log_kept = 0;
  // Of deliveries, their Parquet writers, and searches (MemoryBudget).
  uint64_t background = 0;
  // The part of that which a node with a tier uses for downloads and uploads.
  uint64_t tier = 0;
};

// Below this a node has no room for the largest requests.
inline constexpr uint64_t kMemoryBytesMin = 512u << 20;

// Of `memory`, at least kMemoryBytesMin. What makes puts fast stops growing at
// about 3.2 GiB; what serves more callers and readers does not.
MemoryShares ShareOutMemory(uint64_t memory);

}  // namespace trireme

#endif  // TRIREME_SERVER_BASE_LIMITS_MEMORY_SHARES_H_
