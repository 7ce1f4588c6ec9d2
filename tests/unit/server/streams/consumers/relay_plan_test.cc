#include "server/streams/consumers/relay_plan.h"

#include <random>
#include <vector>

#include "gtest/gtest.h"
#include "server/base/limits/limits.h"
#include "storage/consumer_groups/consumer_group_commands.h"

namespace trireme {
namespace {

TEST(RelayPlanTest, TheSourcesOfTwoFullRoundsFitIntoAPendingState) {
  std::seed_seq seed = {1};
  std::mt19937_64 random(seed);
  std::vector<OutputSource> sources;
  LogIndex index = uint64_t{1} << 32U;
  while (sources.size() < kBatchedRecordsMax) {
    index += 1 + (random() % 100'000);
    sources.push_back(
        {MakeCounter(index, static_cast<uint32_t>(random() % 500)),
         random() % 100, 0});
  }
  const std::string encoded = EncodeOutputSources(sources);
  EXPECT_LT(2 * encoded.size(), kPendingStateBytesMax);
  EXPECT_EQ(DecodeOutputSources(encoded).value(), sources);
}

TEST(RelayPlanTest, AProgramsOwnStateIsNoPlan) {
  v1::RelayPlan plan;
  plan.add_outputs()->set_first_number(7);
  EXPECT_EQ(ParseRelayPlan(plan.SerializeAsString()), std::nullopt);
  EXPECT_EQ(
      ParseRelayPlan(EncodeRelayPlan(plan)).value().outputs(0).first_number(),
      7);
}

TEST(RelayPlanTest, RejectsSourcesThatAreEmptyOrUneven) {
  v1::OutputSources message;
  EXPECT_FALSE(DecodeOutputSources(message.SerializeAsString()).ok());
  message.add_counters(1);
  message.add_indexes(0);
  EXPECT_FALSE(DecodeOutputSources(message.SerializeAsString()).ok());
}

}  // namespace
}  // namespace trireme
