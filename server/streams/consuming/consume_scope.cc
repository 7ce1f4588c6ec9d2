#include "server/streams/consuming/consume_scope.h"

#include <algorithm>
#include <string>

#include "server/base/api/timers.h"
#include "server/base/api/type_names.h"
#include "server/streams/consuming/position_text.h"
#include "storage/base/hash_key.h"
#include "storage/base/shard_id.h"

namespace trireme {
namespace {

constexpr absl::Duration kProgressIntervalMin = absl::Milliseconds(50);
constexpr int kProgressMessagesPerLease = 5;

}  // namespace

absl::Time TimeOfMessage(const google::protobuf::Timestamp& message) {
  return absl::FromUnixSeconds(message.seconds()) +
         absl::Nanoseconds(message.nanos());
}

void SetTime(absl::Time time, google::protobuf::Timestamp* message) {
  const timespec split = absl::ToTimespec(time);
  message->set_seconds(split.tv_sec);
  message->set_nanos(static_cast<int32_t>(split.tv_nsec));
}

StartingPosition StartOf(const v1::ConsumeOpen& open) {
  const v1::StartingPosition& message = open.settings().starting_position();
  StartingPosition start{
      ShardIteratorTypeNamed(v1::ShardIteratorType_Name(message.type())),
      message.sequence_number(), std::nullopt};
  if (message.has_timestamp())
    start.timestamp = TimeOfMessage(message.timestamp());
  return start;
}

ConsumeScope::ConsumeScope(const ConsumeParts& parts, v1::ConsumeOpen open,
                           Caller caller, std::shared_ptr<Strand> strand)
    : parts_(parts),
      open_(std::move(open)),
      access_(&parts_, &open_, std::move(caller)),
      strand_(std::move(strand)) {}

Task<> ConsumeScope::Sleep(absl::Duration delay) {
  co_await parts_.timers->Sleep(delay);
  co_await strand_->Enter();
}

void ConsumeScope::Spawn(std::shared_ptr<void> owner, Task<absl::Status> task) {
  Start(Run(std::move(owner), std::move(task)));
}

Task<> ConsumeScope::Run(std::shared_ptr<void> /*owner*/,
                         Task<absl::Status> task) {
  // As a local variable, it is destroyed before its owner.
  Task<absl::Status> running = std::move(task);
  absl::Status status = co_await running;
  if (!status.ok()) End(std::move(status));
}

absl::Duration ConsumeScope::checkpoint_interval() const {
  const int64_t ms = open_.checkpoint_interval_ms();
  return ms == 0 ? absl::Seconds(1) : absl::Milliseconds(ms);
}

v1::ConsumeOpened& ConsumeScope::TellOpened(
    const ConsumerGroupSettings& settings) {
  progress_interval_ =
      std::clamp(std::min(absl::Milliseconds(settings.lease_ms) /
                              kProgressMessagesPerLease,
                          checkpoint_interval()),
                 kProgressIntervalMin, progress_interval_);
  v1::ConsumeOpened& opened = *Tell().mutable_opened();
  opened.set_progress_interval_ms(
      absl::ToInt64Milliseconds(progress_interval_));
  opened.mutable_settings()->set_lease_duration_ms(settings.lease_ms);
  opened.mutable_settings()->set_hand_off_timeout_ms(settings.hand_off_ms);
  if (open_.until_end())
    SetTime(until_, opened.mutable_state()->mutable_until());
  return opened;
}

v1::ShardAssigned& ConsumeScope::TellAssigned(const Stream& stream,
                                              const Shard& shard,
                                              uint64_t counter,
                                              const LeasePosition& start) {
  v1::ShardAssigned& assigned = *Tell().mutable_assigned();
  assigned.set_shard_id(ShardIdToString(shard.index));
  assigned.set_lease_counter(counter);
  assigned.set_position(PositionText(start, shard));
  if (stream.distribution == RecordDistribution::kUserPartitionKey) {
    v1::HashKeyRange& range = *assigned.mutable_hash_key_range();
    range.set_starting_hash_key(HashKeyToString(shard.range.start));
    range.set_ending_hash_key(HashKeyToString(shard.range.end));
  }
  return assigned;
}

void ConsumeScope::TellLost(absl::string_view shard_id,
                            absl::string_view reason) {
  v1::ShardLost& lost = *Tell().mutable_lost();
  lost.set_shard_id(std::string(shard_id));
  lost.set_reason(std::string(reason));
}

void ConsumeScope::TellStalled(ShardIndex shard, absl::string_view message) {
  v1::ShardStalled& stalled = *Tell().mutable_stalled();
  stalled.set_shard_id(ShardIdToString(shard));
  stalled.set_message(std::string(message));
}

v1::ConsumeConfirmed& ConsumeScope::Confirm() {
  confirms_ = true;
  return confirmed_;
}

std::optional<v1::ConsumeResponse> ConsumeScope::TakeResponse() {
  if (responses_.empty()) {
    if (!std::exchange(confirms_, false)) return std::nullopt;
    *Tell().mutable_confirmed() = confirmed_;
    confirmed_.clear_valid_until_ms();
  }
  v1::ConsumeResponse response = std::move(responses_.front());
  responses_.pop_front();
  return response;
}

void ConsumeScope::End(absl::Status status) {
  if (!ending_.has_value()) ending_ = std::move(status);
}

}  // namespace trireme
