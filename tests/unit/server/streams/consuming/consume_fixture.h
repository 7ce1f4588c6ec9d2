// What the tests of Consume share: a node at format level 4 with the stream
// "s" of one shard, and calls that report regularly while time passes.
#ifndef TRIREME_TESTS_UNIT_SERVER_STREAMS_CONSUMING_CONSUME_FIXTURE_H_
#define TRIREME_TESTS_UNIT_SERVER_STREAMS_CONSUMING_CONSUME_FIXTURE_H_

#include <deque>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "server/streams/consumers/consumer_group_operations.h"
#include "server/streams/leader/lease_assigner.h"
#include "server/streams/tables/access_operations.h"
#include "tests/unit/server/streams/consuming/test_call.h"

namespace trireme {

class ConsumeFixture : public ::testing::Test {
 protected:
  static constexpr absl::Duration kLease = absl::Seconds(2);
  static constexpr char kShard[] = "shardId-000000000000";

  explicit ConsumeFixture(const BrokerOptions& options = TestNode::Options())
      : node_(0, 64U << 20U, options),
        assigner_(&node_.replica.state().leases(), &node_.replicas,
                  &node_.timers, &node_.clock) {
    node_.CreateActive("s", 1);
    assigner_.Start();
  }

  static v1::ConsumeOpen Reader() {
    v1::ConsumeOpen open;
    open.set_stream_name("s");
    open.mutable_settings()->mutable_starting_position()->set_type(
        v1::TRIM_HORIZON);
    return open;
  }
  v1::ConsumeOpen Worker(const std::string& id) {
    v1::ConsumeOpen open = Reader();
    open.set_group_name("g");
    open.set_worker_id(id);
    open.set_instance(++instances_);
    open.mutable_settings()->set_lease_duration_ms(
        absl::ToInt64Milliseconds(kLease));
    return open;
  }
  // The next call of the worker that has opened `call` with `open`.
  static v1::ConsumeOpen Resumed(v1::ConsumeOpen open, const TestCall& call,
                                 v1::ShardProgress held) {
    *open.mutable_state() = call.opened.state();
    held.clear_outputs();
    *open.add_shards() = std::move(held);
    return open;
  }
  static std::string After(const v1::UnpackedRecord& record) {
    return record.sequence_number() + "/0000000";
  }

  // Waits until the call has had time for its leases and first batches.
  TestCall& Open(v1::ConsumeOpen open, const Caller& caller = {}) {
    TestCall& call = calls_.emplace_back(&node_, std::move(open), caller);
    Pass(absl::Milliseconds(600));
    return call;
  }
  // The node keeps the call, but the client sends nothing more.
  void Silence(const TestCall& call) { silent_.insert(&call); }
  void Pass(absl::Duration duration) {
    constexpr absl::Duration kStep = absl::Milliseconds(100);
    for (; duration > absl::ZeroDuration(); duration -= kStep) {
      node_.Advance(kStep);
      for (TestCall& call : calls_) {
        if (!silent_.contains(&call) && !call.status.has_value()) call.Send();
      }
    }
  }
  void Leave(TestCall& call) {
    v1::ConsumeProgress progress;
    progress.set_leave(true);
    call.Send(progress);
    EXPECT_EQ(call.status, absl::OkStatus());
  }

  void Put(const std::vector<std::string>& records) {
    for (const std::string& data : records)
      ASSERT_OK(node_.Put("s", "k", data));
  }
  ConsumerGroup Group() {
    ConsumerGroup group;
    node_.replica.state().leases().Read([&](const ConsumerGroups& groups) {
      if (!groups.empty()) group = groups.begin()->second;
    });
    return group;
  }
  Lease FirstLease() { return Group().leases.at(ShardIndex(0)); }
  void HandOffTo(const std::string& worker) {
    ASSERT_OK(node_.Run(node_.broker.consumer_groups().Assign(
        {{"s"}, "g"}, {{kShard, worker}}, node_.Context())));
  }
  absl::Status Skip(const v1::UnpackedRecord& record) {
    return node_
        .Run(node_.broker.consumer_groups().SkipRecord(
            {{{"s"}, "g"}, record.sequence_number(), {}}, node_.Context()))
        .status();
  }
  // Creates the user "app", or replaces its policy.
  void Allow(const std::vector<std::pair<std::string, std::string>>& rights) {
    std::string statements;
    for (const auto& [actions, stream] : rights) {
      absl::StrAppend(&statements, statements.empty() ? "" : ",",
                      R"({"Effect": "Allow", "Action": [)", actions,
                      R"(], "Resource": "arn:aws:kinesis:*:*:stream/)", stream,
                      R"("})");
    }
    const std::string policy = R"({"Statement": [)" + statements + "]}";
    ASSERT_OK(node_.Run(
        node_.broker.access().PutUser("app", policy, node_.Context())));
  }
  Caller NewKey() {
    return {
        .access_key_id =
            node_.Run(node_.broker.access().CreateKey("app", node_.Context()))
                .value()
                .id};
  }

  static constexpr char kWorkerActions[] =
      R"("kinesis:SubscribeToShard", "trireme:JoinConsumerGroup",
         "trireme:Heartbeat", "trireme:Checkpoint", "trireme:ReleaseLeases",
         "trireme:LeaveConsumerGroup")";

  TestNode node_;
  LeaseAssigner assigner_;
  std::deque<TestCall> calls_;
  std::set<const TestCall*> silent_;
  uint64_t instances_ = 0;
};

// The reason of the error with which the call has ended.
inline std::optional<ErrorReason> EndOf(const TestCall& call) {
  if (!call.status.has_value()) return std::nullopt;
  return ReasonOf(*call.status);
}

inline bool IsUnavailable(const TestCall& call) {
  return call.status.has_value() && absl::IsUnavailable(*call.status);
}

}  // namespace trireme

#endif  // TRIREME_TESTS_UNIT_SERVER_STREAMS_CONSUMING_CONSUME_FIXTURE_H_
