#include "server/streams/consumers/consumer_group_reset.h"

#include "absl/strings/str_cat.h"
#include "server/streams/reading/read_checks.h"
#include "storage/base/errors.h"
#include "storage/base/sequence_number.h"
#include "storage/base/shard_id.h"
#include "storage/base/status_macros.h"
#include "storage/consumer_groups/consumer_group_rows.h"
#include "trireme/internal/group_commands.pb.h"

namespace trireme {
namespace {

constexpr PositionNames kResetShardNames = {
    "ResetConsumerGroupShard", "startingPosition.type",
    "startingPosition.sequenceNumber", "SequenceNumber"};

constexpr PositionNames kSkipRecordNames = {"SkipRecord", "sequenceNumber",
                                            "sequenceNumber", "SequenceNumber"};

absl::Status CheckRecordIsRetained(const SequenceNumber& number,
                                   const ShardPosition& tip,
                                   const ExpiryTime& now) {
  // The shard's starting sequence number is before all records, at any age.
  if (number.counter == 0) return absl::OkStatus();
  const auto reject = [&number](absl::string_view why) {
    return MakeError(
        ErrorReason::kInvalidArgument,
        absl::StrCat("cannot reset ", ShardIdToString(number.shard),
                     " to sequence number ", number.ToString(), ": ", why));
  };
  // A worker would skip the records that arrive until the shard gets there.
  if (number.counter >= tip.next) {
    return reject(
        "it is after the shard's newest record; use LATEST to skip all "
        "records");
  }
  const int64_t arrived_before_ms =
      static_cast<int64_t>(number.record_s + 1) * 1000;
  if (arrived_before_ms <= tip.stream->TrimHorizonMs(now)) {
    return reject(
        "that record has expired; use TRIM_HORIZON to start at the oldest "
        "retained record");
  }
  return absl::OkStatus();
}

absl::StatusOr<LeasePosition> CheckpointOfNumber(
    const ResetShardRequest& request, const ShardPosition& tip,
    const Account& account, const ExpiryTime& now) {
  ASSIGN_OR_RETURN(const Counter next,
                   PositionOfNumber(request.from, *tip.stream, *tip.shard,
                                    account, kResetShardNames));
  ASSIGN_OR_RETURN(const SequenceNumber number,
                   SequenceNumber::Parse(request.from.sequence_number));
  if (number.counter == kCounterMax && tip.shard->end.has_value()) {
    return LeasePosition{LeasePositionKind::kShardEnd};
  }
  RETURN_IF_ERROR(CheckRecordIsRetained(number, tip, now));
  if (!request.sub_sequence.has_value()) return CheckpointBefore(next);
  uint64_t last_processed = *request.sub_sequence;
  if (request.from.type == ShardIteratorType::kAtSequenceNumber) {
    if (last_processed == 0) return CheckpointBefore(next);
    --last_processed;
  }
  return LeasePosition{LeasePositionKind::kSequenceNumber, 0, number.counter,
                       last_processed, number.record_s};
}

}  // namespace

absl::StatusOr<std::string> ShardIdToReset(const ResetShardRequest& request,
                                           absl::Time now) {
  const bool has_number = !request.from.sequence_number.empty();
  if (!has_number && request.sub_sequence.has_value()) {
    return MakeError(
        ErrorReason::kInvalidArgument,
        "subSequenceNumber requires a sequence number in startingPosition");
  }
  std::string shard_id(request.shard_id);
  if (shard_id.empty()) {
    if (!has_number) {
      return MakeError(
          ErrorReason::kInvalidArgument,
          "shardId is required unless startingPosition has a sequence number; "
          "use ResetConsumerGroup to reset all shards");
    }
    ASSIGN_OR_RETURN(const SequenceNumber number,
                     SequenceNumber::Parse(request.from.sequence_number));
    shard_id = ShardIdToString(number.shard);
  }
  RETURN_IF_ERROR(CheckPosition({request.group.stream, shard_id, request.from},
                                kResetShardNames, now));
  return shard_id;
}

absl::StatusOr<LeasePosition> CheckpointOfReset(
    const ResetShardRequest& request, const ShardPosition& tip,
    const Account& account, const ExpiryTime& now) {
  switch (request.from.type) {
    case ShardIteratorType::kTrimHorizon:
      return LeasePosition{LeasePositionKind::kTrimHorizon};
    case ShardIteratorType::kAtTimestamp:
      return LeasePosition{LeasePositionKind::kAtTimestamp,
                           absl::ToUnixMillis(*request.from.timestamp)};
    case ShardIteratorType::kLatest:
      if (!tip.shard->end.has_value()) return CheckpointBefore(tip.next);
      return LeasePosition{LeasePositionKind::kShardEnd};
    default:
      return CheckpointOfNumber(request, tip, account, now);
  }
}

absl::StatusOr<LeasePosition> RecordToSkip(const SkipRecordRequest& request,
                                           const ShardPosition& tip,
                                           const Account& account) {
  const StartingPosition at{ShardIteratorType::kAtSequenceNumber,
                            request.sequence_number, std::nullopt};
  ASSIGN_OR_RETURN(
      const Counter counter,
      PositionOfNumber(at, *tip.stream, *tip.shard, account, kSkipRecordNames));
  if (counter >= tip.next) {
    return MakeError(
        ErrorReason::kInvalidArgument,
        absl::StrCat("cannot skip sequence number ", request.sequence_number,
                     ": it is after the shard's newest record"));
  }
  if (request.sub_sequence >= kWholeRecordSubSequence) {
    return MakeError(
        ErrorReason::kInvalidArgument,
        absl::StrCat("subSequenceNumber is ", *request.sub_sequence,
                     "; it must be below ", kWholeRecordSubSequence));
  }
  return LeasePosition{LeasePositionKind::kSequenceNumber, 0, counter,
                       request.sub_sequence.value_or(kWholeRecordSubSequence)};
}

absl::StatusOr<ResetShardResponse> ParseResetReply(const Shard& shard,
                                                   const std::string& reply) {
  v1::ResetLeaseReply message;
  const bool parsed = message.ParseFromString(reply);
  const auto checkpoint = ParsePosition(message.checkpoint());
  const auto previous = ParsePosition(message.previous());
  if (!parsed || !checkpoint.has_value() || !previous.has_value()) {
    return absl::DataLossError(
        "the meta group returned a malformed reply to a reset");
  }
  ResetShardResponse response{shard, *checkpoint, *previous, {}};
  for (const uint32_t child : message.children()) {
    response.children.push_back(ShardIndex(child));
  }
  return response;
}

}  // namespace trireme
