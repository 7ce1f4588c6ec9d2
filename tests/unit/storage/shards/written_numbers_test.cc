#include "storage/shards/written_numbers.h"

#include <map>
#include <random>
#include <vector>

#include "gtest/gtest.h"

namespace trireme {
namespace {

TEST(WrittenNumbersTest, KnowsWhatAMapWouldInWhateverOrderNumbersCome) {
  constexpr uint64_t kWindow = 60;
  std::mt19937_64 random(1);
  WrittenNumbers numbers;
  std::map<uint64_t, WrittenNumbers::Place> known;
  uint64_t oldest = 0;
  for (LogIndex index = 1; index <= 2'000; ++index) {
    const ProducerRowId row = {index, 0};
    const size_t before = known.size();
    const bool ascends = random() % 2 == 0;
    std::vector<NumberedRecord> records(random() % 6);
    for (uint32_t i = 0; i < records.size(); ++i) {
      const uint64_t number =
          ascends ? numbers.highest() + 1 + i : oldest + random() % kWindow;
      records[i] = {number, i};
      known.try_emplace(number, WrittenNumbers::Place{number, row, i});
    }
    ASSERT_EQ(numbers.Add(row, records), known.size() - before);
    for (uint64_t number = oldest; number < oldest + 2 * kWindow; ++number) {
      const WrittenNumbers::Place* const place = numbers.Find(number);
      ASSERT_EQ(place != nullptr, known.contains(number)) << number;
      ASSERT_TRUE(place == nullptr || *place == known.at(number)) << number;
    }
    oldest += random() % 50 == 0 ? 2 * kWindow : random() % 4;
    numbers.ForgetLowest(numbers.Below(oldest).size());
    known.erase(known.begin(), known.lower_bound(oldest));
    ASSERT_EQ(numbers.size(), known.size());
  }
}

}  // namespace
}  // namespace trireme
