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
    TestNode::Answer<FoundQueue> answer;
    node_.broker.queues().Create({"q", {"s", ""}}, TestNode::kTimeout,
                                 answer.Callback());
    return node_.Take(answer);
  }
  void Remove(const Queue& queue, std::vector<std::string> keys = {}) {
    table_.Remove(queue, std::move(keys), TestNode::kTimeout,
                  [](const absl::Status& removed) { EXPECT_OK(removed); });
    node_.Settle();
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
  node_.broker.tables().ChangeOwn(
      kQueueKind.table,
      [&](const FoundTable&) {
        return std::vector<TableWrite>{
            {0, key, std::nullopt, WriteAction::kPut, "\xff"}};
      },
      TestNode::kTimeout, [](const absl::Status& put) { EXPECT_OK(put); });
  node_.Settle();
  absl::Status updated;
  table_.Update(
      queue.id, [](auto* /*row*/) { return absl::OkStatus(); },
      TestNode::kTimeout,
      [&](const absl::Status& status) { updated = status; });
  node_.Settle();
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
  TestNode::Answer<std::vector<QueueRecord>> answer;
  node_.broker.queues().Receive({arn}, answer.Callback());
  EXPECT_EQ(ReasonOf(node_.Take(answer).status()), ErrorReason::kDiskFull);
}

TEST(AwaitTest, ACallbackThatIsDroppedEndsTheWait) {
  WorkPool stopped("stopped", 0, 1);
  stopped.Stop();
  const auto status = Await<absl::Status>([&](auto done) {
    stopped.Schedule(
        [done = std::move(done)]() mutable { done(absl::OkStatus()); });
  });
  EXPECT_TRUE(absl::IsUnavailable(status));
}

}  // namespace
}  // namespace trireme
