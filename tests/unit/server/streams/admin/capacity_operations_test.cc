#include "server/streams/admin/capacity_operations.h"

#include "gmock/gmock.h"
#include "server/streams/admin/account_operations.h"
#include "server/streams/admin/reshard_operations.h"
#include "server/streams/admin/settings_operations.h"
#include "server/streams/admin/stream_operations.h"
#include "tests/unit/server/broker/broker_fixture.h"

namespace trireme {
namespace {

using ::testing::HasSubstr;

class CapacityOperationsTest : public ::testing::Test {
 protected:
  absl::Status Create(const CreateStreamRequest& request) {
    return node_.Run(
        node_.broker.streams().CreateStream(request, node_.Context()));
  }
  absl::Status CreateOnDemand(std::optional<int32_t> warm = std::nullopt) {
    CreateStreamRequest request;
    request.stream_name = "s";
    request.mode = StreamMode::kOnDemand;
    request.warm_mibps = warm;
    return Create(request);
  }
  absl::Status SetMode(StreamMode mode,
                       std::optional<int32_t> warm = std::nullopt) {
    return node_.Run(node_.broker.capacity().UpdateStreamMode(
        {{"s"}, mode, warm}, node_.Context()));
  }
  absl::StatusOr<UpdateWarmThroughputResponse> SetWarm(int32_t mibps) {
    return node_.Run(node_.broker.capacity().UpdateWarmThroughput(
        {{"s"}, mibps}, node_.Context()));
  }
  absl::Status SetDistribution(RecordDistribution distribution) {
    return node_.Run(node_.broker.capacity().UpdateRecordDistribution(
        {{"s"}, distribution}, node_.Context()));
  }
  void Commit() {
    ASSERT_OK(node_.Run(
        node_.broker.account_settings().Update({true}, node_.Context())));
  }
  StreamPtr stream() { return node_.replica.state().catalog().Find("s"); }

  TestNode node_;
};

TEST_F(CapacityOperationsTest, AnOnDemandStreamBeginsWithFourShards) {
  ASSERT_OK(CreateOnDemand());
  EXPECT_EQ(stream()->status, StreamStatus::kActive);
  EXPECT_EQ(stream()->mode, StreamMode::kOnDemand);
  EXPECT_EQ(stream()->open.size(), 4u);
  EXPECT_EQ(stream()->distribution, RecordDistribution::kUserPartitionKey);
}

TEST_F(CapacityOperationsTest, ItsShardsAreTheServices) {
  ASSERT_OK(CreateOnDemand());
  const absl::Status split = node_.Split("s", "0", "1000");
  EXPECT_EQ(ReasonOf(split), ErrorReason::kValidation);
  EXPECT_EQ(split.message(),
            "Request is invalid. Stream s under account 000000000000 is in "
            "On-Demand mode.");
  EXPECT_EQ(ReasonOf(node_.Run(node_.broker.reshards().MergeShards(
                {{"s"}, "0", "1"}, node_.Context()))),
            ErrorReason::kValidation);
  const auto updated = node_.Run(
      node_.broker.reshards().UpdateShardCount({{"s"}, 8}, node_.Context()));
  EXPECT_EQ(ReasonOf(updated.status()), ErrorReason::kValidation);
  // Provisioned, it keeps its shards, and they are the user's again.
  ASSERT_OK(SetMode(StreamMode::kProvisioned));
  EXPECT_EQ(stream()->open.size(), 4u);
  EXPECT_OK(node_.Split("s", "0", "1000"));
}

TEST_F(CapacityOperationsTest, AModeIsDrivenOnByTheNextLeader) {
  node_.CreateActive("s", 2);
  node_.replicas.leader = NodeId(2);  // Nothing drives the stream here.
  ASSERT_OK(SetMode(StreamMode::kOnDemand));
  EXPECT_EQ(stream()->status, StreamStatus::kUpdating);
  EXPECT_EQ(ReasonOf(SetMode(StreamMode::kProvisioned)),
            ErrorReason::kResourceInUse);
  EXPECT_OK(node_.Put("s", "k", "puts go on"));
  node_.replicas.leader = NodeId(1);
  node_.lifecycle.RunOnce();
  node_.Settle();
  EXPECT_EQ(stream()->status, StreamStatus::kActive);
  EXPECT_EQ(stream()->mode, StreamMode::kOnDemand);
  EXPECT_EQ(stream()->open.size(), 2u);
}

TEST_F(CapacityOperationsTest, WarmThroughputNeedsModeAndCommitment) {
  EXPECT_EQ(ReasonOf(CreateOnDemand(100)), ErrorReason::kInvalidArgument);
  node_.CreateActive("s", 1);
  EXPECT_EQ(ReasonOf(SetWarm(10).status()), ErrorReason::kValidation);
  const absl::Status uncommitted = SetMode(StreamMode::kOnDemand, 10);
  EXPECT_EQ(ReasonOf(uncommitted), ErrorReason::kInvalidArgument);
  EXPECT_THAT(std::string(uncommitted.message()),
              HasSubstr("UpdateAccountSettings"));
  Commit();
  ASSERT_OK(SetMode(StreamMode::kOnDemand, 10));
  EXPECT_EQ(stream()->warm, (WarmThroughput{10, 1}));
  const auto update = SetWarm(20);
  ASSERT_OK(update);
  EXPECT_EQ(update->warm, (WarmThroughput{20, 1}));
  EXPECT_EQ(stream()->warm, (WarmThroughput{20, 1}));
  for (const int32_t mibps : {-1, 10'241}) {
    EXPECT_EQ(ReasonOf(SetWarm(mibps).status()), ErrorReason::kValidation);
  }
  EXPECT_EQ(ReasonOf(SetMode(StreamMode::kProvisioned, 10)),
            ErrorReason::kInvalidArgument);
}

TEST_F(CapacityOperationsTest, ACommittedAccountCreatesWarmStreams) {
  Commit();
  ASSERT_OK(CreateOnDemand(100));
  EXPECT_EQ(stream()->warm, (WarmThroughput{100, 4}));
}

TEST_F(CapacityOperationsTest, AutoIsForOnDemandStreamsAlone) {
  CreateStreamRequest request;
  request.stream_name = "s";
  request.shard_count = 1;
  request.distribution = RecordDistribution::kAuto;
  EXPECT_EQ(ReasonOf(Create(request)), ErrorReason::kInvalidArgument);
  node_.CreateActive("s", 1);
  EXPECT_EQ(ReasonOf(SetDistribution(RecordDistribution::kAuto)),
            ErrorReason::kInvalidArgument);
  ASSERT_OK(SetMode(StreamMode::kOnDemand));
  // From the next put on.
  EXPECT_FALSE(node_.Put("s", "", "no key").ok());
  ASSERT_OK(SetDistribution(RecordDistribution::kAuto));
  EXPECT_EQ(stream()->status, StreamStatus::kActive);
  EXPECT_OK(node_.Put("s", "", "no key"));
  const absl::Status back = SetMode(StreamMode::kProvisioned);
  EXPECT_EQ(ReasonOf(back), ErrorReason::kInvalidArgument);
  EXPECT_THAT(std::string(back.message()),
              HasSubstr("change that to USER_PARTITION_KEY first"));
  ASSERT_OK(SetDistribution(RecordDistribution::kUserPartitionKey));
  EXPECT_OK(SetMode(StreamMode::kProvisioned));
}

TEST_F(CapacityOperationsTest, LimitsCountTheOnDemandStreams) {
  ASSERT_OK(CreateOnDemand());
  node_.CreateActive("t", 1);
  const auto limits =
      node_.Run(node_.broker.settings().DescribeLimits(node_.Context()));
  EXPECT_EQ(limits->on_demand_stream_count, 1u);
}

}  // namespace
}  // namespace trireme
