// Creating, naming and serving queues, through the Broker.
#include <string>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "server/base/api/await.h"
#include "server/queues/kept_queues.h"
#include "server/queues/queue_operations.h"
#include "tests/unit/server/broker/broker_fixture.h"

namespace trireme {
namespace {

class OutletTest : public ::testing::Test {
 protected:
  OutletTest() : table_(&node_.broker.tables()) { node_.CreateActive("s", 1); }

  absl::StatusOr<FoundQueue> Create() {
    return node_.Run(
        node_.broker.queues().Create({"q", {"s", ""}}, node_.Context()));
  }
  void Remove(const Queue& queue, const std::vector<std::string>& keys = {}) {
    EXPECT_OK(node_.Run(table_.Remove(queue, keys, node_.Context())));
  }

  TestNode node_;
  QueueTable table_;
};

TEST_F(OutletTest, ALateRemovalLeavesTheNameToItsNewOwner) {
  const Queue first = Create()->outlet;
  Remove(first);
  const Queue second = Create()->outlet;
  Remove(first);
  const auto table = node_.broker.tables().Find(kQueueKind.table);
  const auto name = node_.broker.tables().Get(table->number, "name/q");
  ASSERT_TRUE(name.has_value());
  EXPECT_EQ(*name->bytes, second.id);
}

TEST_F(OutletTest, AQueueWhoseNameWasRemovedByTheLastReleaseStillHasIt) {
  const Queue queue = Create()->outlet;
  Remove({"another", {}}, {"name/q"});
  ASSERT_TRUE(table_.FindNamed("q").has_value());
  EXPECT_EQ(table_.FindNamed("q")->id, queue.id);
  EXPECT_EQ(ReasonOf(Create().status()), ErrorReason::kResourceInUse);
}

TEST_F(OutletTest, ACorruptRowIsReportedInsteadOfOverwritten) {
  const Queue queue = Create()->outlet;
  const std::string key = absl::StrCat(kQueueKind.resource, queue.id);
  const auto corrupt = [&](const FoundTable&) {
    return std::vector<TableWrite>{
        {0, key, std::nullopt, WriteAction::kPut, "\xff"}};
  };
  EXPECT_OK(node_.Run(node_.broker.tables().ChangeOwn(kQueueKind.table, corrupt,
                                                      node_.Context())));
  const auto keep = [](auto* /*row*/) { return absl::OkStatus(); };
  const absl::Status updated =
      node_.Run(table_.Update(queue.id, keep, node_.Context()));
  EXPECT_EQ(updated.code(), absl::StatusCode::kDataLoss);
}

TEST_F(OutletTest, ANewQueueStartsAfterTheRecordsThatWereThereAtItsCreation) {
  const auto before = node_.Put("s", "k", "before");
  ASSERT_OK(before);
  const v1::StartPositions start = Create()->outlet.row.start_positions();
  ASSERT_EQ(start.counters_size(), 1);
  EXPECT_EQ(start.counters(0), before->sequence_number.counter + 1);
}

TEST_F(OutletTest, OnFullDisksAQueueWritesNothingAndSaysWhy) {
  const Queue queue = Create()->outlet;
  node_.replicas.is_out_of_space = true;
  const size_t proposals = node_.replicas.proposals.size();
  node_.broker.kept_queues().Start();
  for (int i = 0; i < 100; ++i) node_.Advance(absl::Milliseconds(100));
  EXPECT_EQ(node_.replicas.proposals.size(), proposals);
  EXPECT_EQ(node_.broker.kept_queues().Unserved(),
            std::vector<std::string>{queue.id});
  const std::string arn = OutletArn(kQueueKind, Account(), queue.id);
  const auto received = node_.Run(node_.broker.queues().Receive({arn}));
  EXPECT_EQ(ReasonOf(received.status()), ErrorReason::kDiskFull);
}

Task<absl::Status> SucceedOn(WorkPool* pool) {
  co_await pool->Enter();
  co_return absl::OkStatus();
}

TEST(AwaitTest, ATaskThatIsDroppedEndsTheWait) {
  WorkPool stopped("stopped", 0, 1);
  stopped.Stop();
  EXPECT_TRUE(absl::IsUnavailable(Await(SucceedOn(&stopped))));
}

}  // namespace
}  // namespace trireme
