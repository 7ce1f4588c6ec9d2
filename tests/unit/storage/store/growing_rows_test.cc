#include "storage/store/growing_rows.h"

#include <string>
#include <vector>

#include "gtest/gtest.h"
#include "storage/store/block_rows.h"

namespace trireme {
namespace {

Key KeyInShard(uint32_t shard, LogIndex index) {
  return BlockKey(
      {GroupId(1), {StreamId(1), ShardIndex(shard)}, MakeCounter(index, 0)});
}

TEST(GrowingRowsTest, ManyLogsShareTheMemoryAndStillFillRows) {
  constexpr size_t kBytesMax = 1 << 20;
  GrowingRows rows(kBytesMax);
  rocksdb::WriteBatch batch;
  const std::string records(100, 'r');
  for (LogIndex index = 1; index <= 100; ++index) {
    for (uint32_t shard = 0; shard < 1'000; ++shard) {
      rows.Add({nullptr, {KeyInShard(shard, index), {}, records, nullptr}},
               batch);
      ASSERT_LT(rows.bytes(), kBytesMax / 4 * 5);
    }
  }
  EXPECT_GT(batch.Count(), 0U);
  EXPECT_LT(batch.Count(), 10'000U);
}

TEST(BlockRowsTest, ARowThatIsNotWholeCountsAsOneBlock) {
  std::string row;
  JoinBlock(MakeCounter(1, 0), {"a", "b"}, &row);
  EXPECT_EQ(WithoutNeedlessJoin(row), "ab");
  JoinBlock(MakeCounter(2, 0), {"c"}, &row);
  EXPECT_EQ(row, std::string("\2\0\0\0\3"
                             "\0\0\1\0\0\0\0\0\2\0\0\0ab"
                             "\0\0\2\0\0\0\0\0\1\0\0\0c",
                             32));
  std::vector<RowBlock> blocks;
  SplitRow(KeyInShard(0, 2).view(), row, &blocks);
  ASSERT_EQ(blocks.size(), 2U);
  EXPECT_EQ(blocks[0].key, KeyInShard(0, 1));
  EXPECT_EQ(blocks[1].value, "c");

  SplitRow(KeyInShard(0, 3).view(), row, &blocks);
  EXPECT_EQ(blocks.size(), 1U);
  for (size_t size = 0; size < row.size(); ++size) {
    const absl::string_view cut = absl::string_view(row).substr(0, size);
    SplitRow(KeyInShard(0, size == 19 ? 1 : 2).view(), cut, &blocks);
    ASSERT_EQ(blocks.size(), 1U);
    EXPECT_EQ(blocks[0].value, cut);
  }
}

}  // namespace
}  // namespace trireme
