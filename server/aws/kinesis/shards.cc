// The operations that list and change shards, and that get their iterators.
#include <vector>

#include "server/aws/kinesis/descriptions.h"
#include "server/aws/kinesis/operations.h"
#include "server/aws/kinesis/shapes.h"
#include "server/aws/kinesis/starting_position.h"
#include "server/base/api/type_names.h"
#include "server/streams/admin/reshard_operations.h"
#include "server/streams/admin/stream_operations.h"
#include "server/streams/reading/read_operations.h"

namespace trireme {
namespace {

ShardFilter FilterOf(const MessageView& in) {
  const auto filter = in.Structure("ShardFilter");
  if (!filter) return {};
  return {ShardFilterTypeNamed(filter->String("Type")),
          filter->String("ShardId"), filter->Time("Timestamp")};
}

void WriteListShards(const ListShardsResponse& found, KinesisCall& /*call*/,
                     MessageWriter* writer) {
  WriteShards(found.shards, writer);
  WriteNextToken(found.next_token, writer);
}

Task<absl::Status> RunListShards(KinesisCall& call) {
  const MessageView in = call.input();
  const ListShardsRequest request{call.Stream(),
                                  in.String("NextToken"),
                                  in.Integer("MaxResults").value_or(0),
                                  in.String("ExclusiveStartShardId"),
                                  FilterOf(in),
                                  in.Time("StreamCreationTimestamp")};
  co_return co_await call.ReplyWith(
      call.broker().streams().ListShards(request, call.context()),
      WriteListShards);
}

Shape FilterShape() {
  return Structure({{"Type", String().Required().OneOf(kShardFilterTypes)},
                    {"ShardId", ResourceNameShape()},
                    {"Timestamp", Time()}});
}

void WriteGetShardIterator(const GetShardIteratorResponse& found,
                           KinesisCall& /*call*/, MessageWriter* writer) {
  writer->Key("ShardIterator").String(found.shard_iterator);
}

Task<absl::Status> RunGetShardIterator(KinesisCall& call) {
  const MessageView in = call.input();
  const GetShardIteratorRequest request{
      call.Stream(), in.String("ShardId"),
      PositionOf(in.String("ShardIteratorType"),
                 in.String("StartingSequenceNumber"), in.Time("Timestamp")),
      in.Boolean("DryRun")};
  co_return co_await call.ReplyWith(
      call.broker().reads().GetShardIterator(request, call.context()),
      WriteGetShardIterator);
}

Task<absl::Status> RunSplitShard(KinesisCall& call) {
  const MessageView in = call.input();
  const SplitShardRequest request{call.Stream(), in.String("ShardToSplit"),
                                  in.String("NewStartingHashKey")};
  co_return co_await call.broker().reshards().SplitShard(request,
                                                         call.context());
}

Task<absl::Status> RunMergeShards(KinesisCall& call) {
  const MessageView in = call.input();
  const MergeShardsRequest request{call.Stream(), in.String("ShardToMerge"),
                                   in.String("AdjacentShardToMerge")};
  co_return co_await call.broker().reshards().MergeShards(request,
                                                          call.context());
}

void WriteUpdateShardCount(const UpdateShardCountResponse& update,
                           KinesisCall& call, MessageWriter* writer) {
  WriteNames(*update.stream, call.account(), writer);
  writer->Key("CurrentShardCount")
      .Integer(static_cast<int64_t>(update.stream->open.size()));
  writer->Key("TargetShardCount").Integer(update.target_shard_count);
}

Task<absl::Status> RunUpdateShardCount(KinesisCall& call) {
  const UpdateShardCountRequest request{
      call.Stream(), *call.input().Integer("TargetShardCount")};
  co_return co_await call.ReplyWith(
      call.broker().reshards().UpdateShardCount(request, call.context()),
      WriteUpdateShardCount);
}

}  // namespace

std::vector<KinesisOperation> KinesisShardOperations() {
  return {
      {"ListShards",
       OfStream({{"ExclusiveStartShardId", ResourceNameShape()},
                 {"MaxResults", ListLimitShape()},
                 {"NextToken", NextTokenShape()},
                 {"StreamCreationTimestamp", Time()},
                 {"ShardFilter", FilterShape()}}),
       RunListShards},
      {"GetShardIterator",
       OfStream({{"ShardId", ResourceNameShape().Required()},
                 {"ShardIteratorType", IteratorTypeShape()},
                 {"StartingSequenceNumber", SequenceNumberShape()},
                 {"Timestamp", Time()},
                 {"DryRun", Boolean()}}),
       RunGetShardIterator},
      {"SplitShard",
       // In the order in which the service tells what is wrong.
       Structure({{"NewStartingHashKey", HashKeyShape().Required()},
                  {"StreamName", ResourceNameShape()},
                  {"ShardToSplit", ResourceNameShape().Required()},
                  {"StreamARN", ArnShape()},
                  {"StreamId", StreamIdShape()}}),
       RunSplitShard},
      {"MergeShards",
       OfStream({{"ShardToMerge", ResourceNameShape().Required()},
                 {"AdjacentShardToMerge", ResourceNameShape().Required()}}),
       RunMergeShards},
      {"UpdateShardCount",
       OfStream(
           {{"TargetShardCount", Integer().Required().Range(1, kIntegerMax)},
            {"ScalingType", String().Required().OneOf({"UNIFORM_SCALING"})}}),
       RunUpdateShardCount}};
}

}  // namespace trireme
