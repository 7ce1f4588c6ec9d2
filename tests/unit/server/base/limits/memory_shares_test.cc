#include "server/base/limits/memory_shares.h"

#include "gtest/gtest.h"
#include "proto/common/http/http_limits.h"
#include "replication/group_loop_options.h"
#include "server/base/limits/limits.h"
#include "server/broker/broker.h"
#include "storage/state/state_machine.h"

namespace trireme {
namespace {

constexpr uint64_t kGiB = 1u << 30;

// What is full at the same time at worst: a record that is put is in its
// request and in what is made of it.
uint64_t SumOf(const MemoryShares& shares) {
  return 2 * shares.puts + shares.reads + shares.events + shares.grpc_buffers +
         shares.http_bodies + shares.operations_bodies + shares.tails +
         shares.memtables + shares.block_cache + shares.proposals +
         shares.payloads + shares.log_kept / 2 + shares.background +
         shares.producers;
}

TEST(MemorySharesTest, AllPartsTogetherLeaveRoomForTheProgram) {
  for (const uint64_t memory : {kMemoryBytesMin, kGiB, 2 * kGiB, 64 * kGiB}) {
    EXPECT_LE(SumOf(ShareOutMemory(memory)), memory / 16 * 13) << memory;
  }
}

TEST(MemorySharesTest, TheLeastLetsTheLargestRequestThrough) {
  const MemoryShares shares = ShareOutMemory(kMemoryBytesMin);
  EXPECT_GE(shares.puts, kRequestBytesMax);
  EXPECT_GE(shares.reads, kGetRecordsBytesMax);
  EXPECT_GE(shares.grpc_buffers, 2 * kRequestBytesMax);
  EXPECT_GE(shares.http_bodies, kBodyBytesMax);
  EXPECT_GE(shares.proposals, kPutRecordsBytesMax);
}

TEST(MemorySharesTest, MoreMemoryIsMoreOfEverythingUpToWhatHelps) {
  const MemoryShares small = ShareOutMemory(kGiB);
  const MemoryShares large = ShareOutMemory(16 * kGiB);
  EXPECT_GE(large.puts, 16 * small.puts);
  EXPECT_GE(large.tails, 16 * small.tails);
  EXPECT_GE(large.block_cache, 16 * small.block_cache);
  EXPECT_EQ(large.memtables, StateMachineOptions().memtable_bytes_max);
  const GroupLoopOptions loop;
  EXPECT_EQ(large.proposals, loop.waiting_bytes_max);
  EXPECT_EQ(large.applying, loop.apply_bytes_max);
  EXPECT_EQ(large.payloads, loop.cached_payload_bytes);
  EXPECT_EQ(large.group_uncommitted, loop.uncommitted_bytes_max);
  EXPECT_EQ(large.group_inflight, loop.inflight_bytes_max);
  EXPECT_EQ(large.log_kept, loop.log_bytes_kept);
}

}  // namespace
}  // namespace trireme
