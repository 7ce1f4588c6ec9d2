// TestCall is a Consume call on a TestNode, and keeps all that the node sends.
#ifndef TRIREME_TESTS_UNIT_SERVER_STREAMS_CONSUMING_TEST_CALL_H_
#define TRIREME_TESTS_UNIT_SERVER_STREAMS_CONSUMING_TEST_CALL_H_

#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "server/streams/consuming/consume_operations.h"
#include "server/streams/consuming/consume_session.h"
#include "tests/unit/server/broker/broker_fixture.h"

namespace trireme {

class TestCall : public ConsumeSink {
 public:
  // The node must outlive it.
  TestCall(TestNode* node, v1::ConsumeOpen open, Caller caller = {})
      : node_(*node),
        session_(node->broker.consumes().Add(std::move(caller), this).value()) {
    session_->Begin();
    v1::ConsumeRequest request;
    request.set_clock_ms(ClockMs());
    *request.mutable_open() = std::move(open);
    SendRequest(std::move(request));
  }
  ~TestCall() override {
    session_->Stop(absl::CancelledError("the call was canceled"));
    node_.Settle();
    CHECK(status.has_value(), "a canceled call has not finished");
  }

  int64_t ClockMs() const {
    return absl::ToInt64Milliseconds(node_.clock.MonotonicNow());
  }
  void SendRequest(v1::ConsumeRequest request) {
    requests_.push_back(
        std::make_shared<v1::ConsumeRequest>(std::move(request)));
    PassRequest();
    node_.Settle();
  }
  // Returns the number that it has given the message.
  uint64_t Send(v1::ConsumeProgress progress = {}) {
    progress.set_number(++number);
    progress.set_received(batches.size());
    v1::ConsumeRequest request;
    request.set_clock_ms(ClockMs());
    *request.mutable_progress() = std::move(progress);
    SendRequest(std::move(request));
    return number;
  }
  uint64_t Report(v1::ShardProgress shard) {
    v1::ConsumeProgress progress;
    *progress.add_shards() = std::move(shard);
    progress.set_commit(true);
    return Send(std::move(progress));
  }
  void EndRequests() {
    session_->OnRequestsEnd();
    node_.Settle();
  }
  // A report of the newest assignment.
  v1::ShardProgress At(const std::string& position) const {
    v1::ShardProgress shard;
    shard.set_shard_id(assigned.at(assigned.size() - 1).shard_id());
    shard.set_lease_counter(assigned.back().lease_counter());
    shard.set_position(position);
    return shard;
  }
  v1::ShardProgress AtLastBatch() const {
    return At(batches.at(batches.size() - 1).position());
  }
  std::vector<std::string> Data() const {
    std::vector<std::string> data;
    data.reserve(records.size());
    for (const v1::UnpackedRecord& record : records)
      data.push_back(record.data());
    return data;
  }

  // ConsumeSink
  void Read() override {
    is_reading_ = true;
    node_.read_pool.Schedule([this] { PassRequest(); });
  }
  void Write(v1::ConsumeResponse response, RecordRun /*records*/) override {
    CHECK(!status.has_value());
    if (response.has_opened()) opened = response.opened();
    if (response.has_assigned()) assigned.push_back(response.assigned());
    if (response.has_revoked()) revoked.push_back(response.revoked());
    if (response.has_lost()) lost.push_back(response.lost());
    if (response.has_stalled()) stalled.push_back(response.stalled());
    if (response.has_confirmed()) confirmed.MergeFrom(response.confirmed());
    if (response.has_caught_up()) caught_up = response.caught_up();
    has_reached_end |= response.end();
    if (response.has_batch()) {
      batches.push_back(response.batch());
      for (const v1::UnpackedRecord& record : response.batch().user_records())
        records.push_back(record);
    }
    node_.read_pool.Schedule([this] { session_->OnWritten(true); });
  }
  void Finish(absl::Status finished) override { status = std::move(finished); }
  void Abandon() override {}

  uint64_t number = 0;  // Of the last progress.
  v1::ConsumeOpened opened;
  std::vector<v1::ShardAssigned> assigned;
  std::vector<v1::ShardRevoked> revoked;
  std::vector<v1::ShardLost> lost;
  std::vector<v1::ShardStalled> stalled;
  std::vector<v1::ConsumeBatch> batches;
  std::vector<v1::UnpackedRecord> records;
  v1::ConsumeConfirmed confirmed;
  uint64_t caught_up = 0;
  bool has_reached_end = false;
  std::optional<absl::Status> status;

 private:
  void PassRequest() {
    if (!is_reading_ || requests_.empty()) return;
    is_reading_ = false;
    ConsumeRequestPtr request = std::move(requests_.front());
    requests_.pop_front();
    session_->OnRequest(std::move(request));
  }

  TestNode& node_;
  const std::shared_ptr<ConsumeSession> session_;
  std::deque<ConsumeRequestPtr> requests_;
  bool is_reading_ = false;
};

}  // namespace trireme

#endif  // TRIREME_TESTS_UNIT_SERVER_STREAMS_CONSUMING_TEST_CALL_H_
