#include "server/streams/reading/shard_backlog.h"

#include <algorithm>
#include <random>
#include <vector>

#include "gtest/gtest.h"

namespace trireme {
namespace {

// A shard's log, and its backlog counted the slow way.
struct ModelLog {
  void Append(std::mt19937& random) {
    const Counter first = MakeCounter(blocks.size() + 1, 0);
    const uint64_t records = 1 + random() % 5;
    const size_t bytes = random() % 8 == 0 ? 100'000 : 1 + random() % 9'000;
    now_ms += static_cast<int64_t>(random() % 3);
    blocks.push_back({first, first + records, records, bytes, now_ms, now_ms});
  }
  std::vector<BlockSpan> From(Counter from, size_t bytes_max) const {
    std::vector<BlockSpan> found;
    size_t bytes = 0;
    for (const BlockSpan& block : blocks) {
      if (block.end <= from || block.last_arrival_ms < horizon_ms) continue;
      bytes += block.bytes;
      if (!found.empty() && bytes > bytes_max) break;
      found.push_back(block);
    }
    return found;
  }

  std::vector<BlockSpan> blocks;
  int64_t now_ms = 0;
  int64_t horizon_ms = 0;
};

void CheckAgainstModel(uint32_t seed) {
  std::mt19937 random(seed);
  ModelLog log;
  ShardBacklog backlog;
  size_t head = 0;
  const auto read = [&log](Counter from, size_t bytes_max) {
    return absl::StatusOr<std::vector<BlockSpan>>(log.From(from, bytes_max));
  };
  for (int step = 0; step < 200; ++step) {
    for (uint64_t i = random() % 6; i < 6; ++i) log.Append(random);
    head = std::min<size_t>(head + random() % 5, log.blocks.size() - 1);
    // Within a block, the position may also move back.
    const BlockSpan& at = log.blocks[head];
    const Counter position = at.first + random() % (at.records + 1);
    log.horizon_ms += static_cast<int64_t>(random() % 5);
    log.horizon_ms = std::min(log.horizon_ms, log.now_ms);
    ASSERT_TRUE(backlog.Trim(position, log.horizon_ms, read).ok());
    while (*backlog.Extend(50'000, read) > 0) {
    }
    const std::vector<BlockSpan> left = log.From(position, SIZE_MAX);
    uint64_t records = 0;
    for (const BlockSpan& block : left)
      records += block.end - std::max(block.first, position);
    ASSERT_EQ(backlog.records(), records) << "step " << step;
    ASSERT_EQ(backlog.oldest_arrival_ms().value_or(-1),
              left.empty() ? -1 : left.front().first_arrival_ms);
  }
}

TEST(ShardBacklogTest, TheCountIsExactWhileRecordsComeGoAndExpire) {
  for (uint32_t seed = 1; seed <= 50; ++seed) {
    SCOPED_TRACE(seed);
    CheckAgainstModel(seed);
  }
}

}  // namespace
}  // namespace trireme
