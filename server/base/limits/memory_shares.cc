#include "server/base/limits/memory_shares.h"

#include <algorithm>

#include "proto/common/check.h"

namespace trireme {
namespace {

constexpr uint64_t kMiB = 1u << 20;

}  // namespace

MemoryShares ShareOutMemory(uint64_t memory) {
  CHECK(memory >= kMemoryBytesMin, "so little memory is refused before");
  // A fifth is left for the program, for records on their way from one of these
  // to another, and for fragmentation.
  const uint64_t part = memory / 100;
  MemoryShares shares;
  shares.puts = 4 * part;
  shares.reads = 4 * part;
  shares.events = 3 * part;
  shares.grpc_buffers = 8 * part;
  shares.http_bodies = 4 * part;
  shares.operations_bodies = part;
  shares.tails = 2 * part;
  shares.memtables = std::min(9 * part, 256 * kMiB);
  shares.producers = std::min(3 * part, 128 * kMiB);
  shares.block_cache = 4 * part;
  shares.proposals = std::min(2 * part, 64 * kMiB);
  shares.applying = std::min(2 * part, 64 * kMiB);
  shares.payloads = std::min(4 * part, 96 * kMiB);
  shares.peer_queue = std::min(2 * part, 64 * kMiB);
  shares.group_uncommitted = std::min(2 * part, 64 * kMiB);
  shares.group_inflight = std::min(part / 2, 16 * kMiB);
  shares.log_kept = std::min(8 * part, 256 * kMiB);
  shares.background = memory / 4;
  shares.tier = std::min(12 * part, 1024 * kMiB);
  return shares;
}

}  // namespace trireme
