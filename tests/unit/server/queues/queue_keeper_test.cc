#include "server/queues/queue_keeper.h"

#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "absl/synchronization/notification.h"
#include "absl/time/clock.h"
#include "gmock/gmock.h"
#include "server/base/api/await.h"
#include "server/queues/queue_steps.h"
#include "server/streams/admin/stream_operations.h"
#include "server/streams/tables/outlet_table.h"
#include "tests/unit/server/broker/broker_fixture.h"
#include "tests/unit/server/broker/encoded_headers.h"

namespace trireme {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

// Keepers of one queue over a stream of two shards.
class QueueKeeperTest : public ::testing::Test {
 protected:
  QueueKeeperTest()
      : node_(/*threads=*/2),
        queues_(&node_.broker.tables()),
        logs_(&node_.replica.state(), &node_.replicas, nullptr),
        reader_(&logs_, &node_.tails, &node_.clock),
        subscriptions_(
            {&node_.replica.state().catalog(), &reader_, &node_.tails,
             &node_.read_pool, &node_.read_pool, &node_.timers, &node_.clock,
             /*replicas=*/nullptr, /*rates=*/nullptr, /*traffic=*/nullptr,
             &room_},
            100) {
    EXPECT_OK(
        Await(node_.broker.streams().CreateStream({"s", 2}, node_.Context())));
    node_.lifecycle.RunOnce();
    stream_ = node_.replica.state().catalog().Find("s");
    v1::QueueRow row;
    row.set_name("q");
    row.set_stream_id(stream_->id.value());
    row.mutable_settings()->set_visibility_timeout_s(30);
    row.mutable_settings()->set_receives_max(2);
    const auto allow = [](const auto&) { return absl::OkStatus(); };
    EXPECT_OK(Await(queues_.Add({"id", row}, allow, node_.Context())));
  }
  ~QueueKeeperTest() override {
    if (keeper_ != nullptr) keeper_->Stop();
    node_.timers.Stop();
    node_.read_pool.Stop();  // Its jobs use the members below `node_`.
  }

  // Another node, as far as the journal knows.
  std::shared_ptr<QueueKeeper> TakeOver(absl::Duration takes = {}) {
    const Queue queue = *queues_.Find("id");
    QueueSteps steps(queue.id, &queues_, &node_.replicas, &logs_, &node_.clock);
    auto kept = TakeQueueOver(&steps, &node_.replicas, queue.row,
                              {GroupId(1), 48, node_.clock.WallNow()}, [] {
                                return absl::StatusOr<QueueState>(QueueState());
                              });
    EXPECT_OK(kept);
    node_.clock.Advance(takes);
    auto keeper = std::make_shared<QueueKeeper>(
        QueueKeeperParts{&node_.replica.state().catalog(), &subscriptions_,
                         &reader_, &node_.read_pool, &node_.timers,
                         &node_.clock, &node_.replicas, &node_.read_pool},
        queue.row, *std::move(kept));
    keeper->Tend(queue.row.settings());
    return keeper;
  }
  static v1::QueueReply Wait(Task<v1::QueueReply> task) {
    v1::QueueReply reply;
    absl::Notification is_done;
    Start(std::move(task), [&](v1::QueueReply answer) {
      reply = std::move(answer);
      is_done.Notify();
    });
    is_done.WaitForNotification();
    return reply;
  }
  // What there is now, unless it is to wait for the first record.
  v1::QueueReply Receive(bool dead = false, int64_t wait_ms = 0,
                         uint32_t records_max = 10) {
    v1::ReceiveCall call;
    call.set_dead(dead);
    call.set_records_max(records_max);
    call.set_wait_ms(wait_ms);
    return Wait(keeper_->Receive(call));
  }
  v1::QueueReply ReceiveFirst() {
    return Receive(/*dead=*/false, /*wait_ms=*/10'000, /*records_max=*/1);
  }
  v1::QueueReply Settle(const v1::QueueReply& received,
                        v1::DeliveriesCall::Kind kind, bool dead = false) {
    v1::DeliveriesCall call;
    call.set_kind(kind);
    call.set_dead(dead);
    for (const v1::ReceivedRecord& record : received.records())
      *call.add_deliveries() = record.delivery();
    return Wait(keeper_->Settle(call));
  }
  static std::vector<std::string> DataIn(const v1::QueueReply& reply) {
    EXPECT_EQ(reply.error().reason(), 0u) << reply.error().message();
    std::vector<std::string> data;
    for (const v1::ReceivedRecord& record : reply.records())
      data.push_back(record.data());
    return data;
  }

  static constexpr absl::Duration kTimeout = absl::Seconds(10);

  EventRoom room_{BrokerOptions().event_bytes_total_max};
  TestNode node_;
  QueueTable queues_;
  ShardLogs logs_;
  ShardReader reader_;
  Subscriptions subscriptions_;
  StreamPtr stream_;
  std::shared_ptr<QueueKeeper> keeper_;
};

TEST_F(QueueKeeperTest, ARecordIsGivenUntilItIsAcknowledged) {
  keeper_ = TakeOver();
  EXPECT_THAT(DataIn(Receive()), IsEmpty());
  ASSERT_OK(node_.Put("s", "k", "one"));
  const v1::QueueReply received = ReceiveFirst();
  EXPECT_THAT(DataIn(received), ElementsAre("one"));
  EXPECT_EQ(received.records(0).delivery().receive(), 1u);
  EXPECT_THAT(DataIn(Receive()), IsEmpty());

  node_.clock.Advance(absl::Seconds(30));
  const v1::QueueReply again = Receive();
  EXPECT_THAT(DataIn(again), ElementsAre("one"));
  EXPECT_EQ(again.records(0).delivery().receive(), 2u);
  Settle(again, v1::DeliveriesCall::KIND_ACKNOWLEDGE);
  node_.clock.Advance(absl::Seconds(30));
  EXPECT_THAT(DataIn(Receive()), IsEmpty());
  EXPECT_THAT(DataIn(Receive(/*dead=*/true)), IsEmpty());
}

TEST_F(QueueKeeperTest, OneReceiveHidesARecordForTwelveHoursAtMost) {
  keeper_ = TakeOver();
  ASSERT_OK(node_.Put("s", "k", "one"));
  v1::QueueReply received = ReceiveFirst();
  const auto hide_for = [&](uint32_t seconds) {
    received.mutable_records(0)->mutable_delivery()->set_visibility_timeout_s(
        seconds);
    return Settle(received, v1::DeliveriesCall::KIND_SET_VISIBILITY)
        .outcomes(0)
        .message();
  };
  EXPECT_EQ(hide_for(43'200), "");
  node_.clock.Advance(absl::Hours(11));
  std::exchange(keeper_, TakeOver())->Stop();
  EXPECT_THAT(hide_for(3'601), ::testing::HasSubstr("is 43200 seconds"));
  EXPECT_EQ(hide_for(3'600), "");
  node_.clock.Advance(absl::Hours(1));
  EXPECT_THAT(DataIn(Receive()), ElementsAre("one"));
}

TEST_F(QueueKeeperTest, ALoweredReceiveLimitAppliesToEarlierReceives) {
  keeper_ = TakeOver();
  for (const char* data : {"visible", "in flight"})
    ASSERT_OK(node_.Put("s", "k", data));
  const v1::QueueReply first = ReceiveFirst();
  ReceiveFirst();
  Settle(first, v1::DeliveriesCall::KIND_SET_VISIBILITY);
  v1::QueueSettings lowered = queues_.Find("id")->row.settings();
  lowered.set_receives_max(1);
  keeper_->Tend(lowered);
  EXPECT_THAT(DataIn(Receive()), IsEmpty());
  EXPECT_THAT(DataIn(Receive(/*dead=*/true)), ElementsAre("visible"));

  // The next keeper has the old limit, which revives no dead letter.
  std::exchange(keeper_, TakeOver())->Stop();
  node_.clock.Advance(absl::Seconds(30));
  EXPECT_THAT(DataIn(Receive()), ElementsAre("in flight"));
  EXPECT_THAT(DataIn(Receive(/*dead=*/true)), ElementsAre("visible"));
}

TEST_F(QueueKeeperTest, NothingIsReadForNobody) {
  keeper_ = TakeOver();
  for (const char* data : {"one", "two"}) ASSERT_OK(node_.Put("s", "k", data));
  EXPECT_THAT(DataIn(ReceiveFirst()), ElementsAre("one"));
  EXPECT_EQ(subscriptions_.count(), 2u);
  node_.clock.Advance(absl::Seconds(11));
  keeper_->Tend(queues_.Find("id")->row.settings());
  // The thread that replied may still have the turn, and then runs Tend.
  const absl::Time deadline = absl::Now() + kTimeout;
  while (subscriptions_.count() > 0 && absl::Now() < deadline)
    std::this_thread::yield();
  EXPECT_EQ(subscriptions_.count(), 0u);
  EXPECT_THAT(DataIn(ReceiveFirst()), ElementsAre("two"));
}

TEST_F(QueueKeeperTest, TheNextKeeperGoesOn) {
  keeper_ = TakeOver();
  for (const char* data : {"one", "two", "three"})
    ASSERT_OK(node_.Put("s", "k", data));
  Settle(ReceiveFirst(), v1::DeliveriesCall::KIND_ACKNOWLEDGE);
  EXPECT_THAT(DataIn(ReceiveFirst()), ElementsAre("two"));

  std::shared_ptr<QueueKeeper> former = std::move(keeper_);
  keeper_ = TakeOver();
  EXPECT_THAT(DataIn(ReceiveFirst()), ElementsAre("three"));
  node_.clock.Advance(absl::Seconds(30));
  EXPECT_THAT(DataIn(ReceiveFirst()), ElementsAre("two"));

  // Who kept it before cannot give anything any more.
  keeper_.swap(former);
  const v1::QueueReply refused = ReceiveFirst();
  keeper_.swap(former);
  EXPECT_THAT(refused.records(), IsEmpty());
  EXPECT_NE(refused.error().reason(), 0u);
  EXPECT_TRUE(former->has_ended());
}

TEST_F(QueueKeeperTest, ASlowTakeoverDoesNotShortenVisibilityTimeouts) {
  keeper_ = TakeOver(/*takes=*/absl::Seconds(20));
  ASSERT_OK(node_.Put("s", "k", "a"));
  ASSERT_EQ(ReceiveFirst().records_size(), 1);
  keeper_->Stop();
  keeper_ = TakeOver();
  node_.clock.Advance(absl::Seconds(29));
  EXPECT_EQ(Receive().records_size(), 0);
  node_.clock.Advance(absl::Seconds(1));
  EXPECT_EQ(ReceiveFirst().records_size(), 1);
}

TEST_F(QueueKeeperTest, DeadLettersAreRestored) {
  keeper_ = TakeOver();
  ASSERT_OK(node_.Put("s", "k", "one"));
  v1::QueueReply received;
  for (int receive = 0; receive < 2; ++receive) {
    received = ReceiveFirst();
    EXPECT_THAT(DataIn(received), ElementsAre("one"));
    node_.clock.Advance(absl::Seconds(30));
  }
  EXPECT_THAT(DataIn(Receive()), IsEmpty());
  const v1::QueueReply dead = Receive(/*dead=*/true);
  EXPECT_THAT(DataIn(dead), ElementsAre("one"));
  Settle(dead, v1::DeliveriesCall::KIND_RESTORE, /*dead=*/true);
  EXPECT_THAT(DataIn(Receive()), ElementsAre("one"));

  // A repeated restore succeeds, and leaves the record with its receiver.
  const v1::QueueReply repeated =
      Settle(dead, v1::DeliveriesCall::KIND_RESTORE, /*dead=*/true);
  EXPECT_EQ(repeated.outcomes(0).code(), 0u);
  EXPECT_THAT(DataIn(Receive()), IsEmpty());
  const v1::QueueReply discarded =
      Settle(dead, v1::DeliveriesCall::KIND_ACKNOWLEDGE, /*dead=*/true);
  EXPECT_NE(discarded.outcomes(0).code(), 0u);
}

TEST_F(QueueKeeperTest, ALateAcknowledgementOfTheLastAttemptCounts) {
  keeper_ = TakeOver();
  ASSERT_OK(node_.Put("s", "k", "one"));
  v1::QueueReply received;
  for (int receive = 0; receive < 2; ++receive) {
    received = ReceiveFirst();
    node_.clock.Advance(absl::Seconds(30));
  }
  const v1::QueueReply late =
      Settle(received, v1::DeliveriesCall::KIND_ACKNOWLEDGE);
  EXPECT_EQ(late.outcomes(0).code(), 0u);
  keeper_->Stop();
  keeper_ = TakeOver();
  EXPECT_THAT(DataIn(Receive(/*dead=*/true)), IsEmpty());
}

TEST_F(QueueKeeperTest, TheLastAttemptOfARecordIsNotSharedWithOthers) {
  keeper_ = TakeOver();
  for (const char* data : {"one", "two"}) {
    ASSERT_OK(node_.Put("s", "k", data));
    ReceiveFirst();
  }
  node_.clock.Advance(absl::Seconds(30));
  EXPECT_THAT(DataIn(Receive()), ElementsAre("one"));
  EXPECT_THAT(DataIn(Receive()), ElementsAre("two"));
  node_.clock.Advance(absl::Seconds(30));
  EXPECT_THAT(DataIn(Receive(/*dead=*/true)), ElementsAre("one", "two"));
}

TEST_F(QueueKeeperTest, ARecordThatWasReceivedLateExpiresWithItsStream) {
  for (const char* data : {"one", "two"}) ASSERT_OK(node_.Put("s", "k", data));
  node_.clock.Advance(absl::Hours(23));
  keeper_ = TakeOver();
  for (const char* data : {"one", "two"})
    EXPECT_THAT(DataIn(ReceiveFirst()), ElementsAre(data));
  node_.clock.Advance(absl::Hours(2));
  keeper_->Tend(queues_.Find("id")->row.settings());
  const auto open = [this] {
    const auto progress = Await(keeper_->Inspect());
    return progress.counts.in_flight + progress.counts.to_give_again;
  };
  const absl::Time deadline = absl::Now() + kTimeout;
  while (open() > 0 && absl::Now() < deadline) std::this_thread::yield();
  EXPECT_EQ(open(), 0u);
}

TEST_F(QueueKeeperTest, EveryDeliveryHasTheHeaders) {
  keeper_ = TakeOver();
  const std::string headers = EncodedHeaderList({{"a", "\xFF"}, {"a", ""}});
  PutRecordRequest put;
  put.stream.name = "s";
  put.record = {"one", "k", ""};
  put.record.headers = headers;
  ASSERT_OK(Await(node_.broker.puts().PutRecord(put, node_.Context())));
  const auto expect_headers = [&](const v1::QueueReply& reply) {
    ASSERT_THAT(DataIn(reply), ElementsAre("one"));
    EXPECT_EQ(reply.records(0).headers(), headers);
    node_.clock.Advance(absl::Seconds(30));
  };
  expect_headers(ReceiveFirst());
  expect_headers(Receive());
  expect_headers(Receive(/*dead=*/true));
}

}  // namespace
}  // namespace trireme
