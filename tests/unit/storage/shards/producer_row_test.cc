#include "storage/shards/producer_row.h"

#include "gtest/gtest.h"
#include "trireme/internal/producers.pb.h"

namespace trireme {
namespace {

v1::ProducerRow MessageOfRow(const ProducerRow& row) {
  v1::ProducerRow message;
  EXPECT_TRUE(message.ParseFromString(EncodeProducerRow(row)));
  return message;
}

// A node at format level 4 would ignore `following_count`.
TEST(ProducerRowTest, OnlyARowOfFormatLevel5CountsItsLastRecords) {
  for (const bool is_level_5 : {false, true}) {
    // The numbers are consecutive, but a duplicate took position 2.
    const ProducerRow row{.producer = "p",
                          .records = {{5, 0}, {6, 1}, {7, 3}, {8, 4}, {9, 5}},
                          .is_of_one_epoch = is_level_5};
    EXPECT_EQ(MessageOfRow(row).following_count(), is_level_5 ? 2U : 0U);
    EXPECT_EQ(DecodeProducerRow(EncodeProducerRow(row)).value(), row);
  }
}

TEST(ProducerRowTest, ACountBeyondTheEndOfAnEntryIsDataLoss) {
  v1::ProducerRow message =
      MessageOfRow({.producer = "p", .records = {{5, 1}}});
  const auto decode = [&](uint32_t count) {
    message.set_following_count(count);
    return DecodeProducerRow(message.SerializeAsString());
  };
  EXPECT_EQ(decode(kEntryPositionsMax - 2).value().records.back().position,
            kEntryPositionsMax - 1);
  EXPECT_TRUE(absl::IsDataLoss(decode(kEntryPositionsMax - 1).status()));
  EXPECT_TRUE(absl::IsDataLoss(decode(UINT32_MAX).status()));
}

}  // namespace
}  // namespace trireme
