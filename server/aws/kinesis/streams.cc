// The operations that create, delete, describe and list streams.
#include <utility>
#include <vector>

#include "server/aws/kinesis/descriptions.h"
#include "server/aws/kinesis/operations.h"
#include "server/aws/kinesis/shapes.h"
#include "server/base/limits/limits.h"
#include "server/delivery/channels/channel_operations.h"
#include "server/queues/queue_operations.h"
#include "server/streams/admin/stream_operations.h"

namespace trireme {
namespace {

// Without a word on its capacity a stream is on demand.
StreamMode ModeOf(const MessageView& in) {
  if (const auto mode = in.Structure("StreamModeDetails")) {
    return StreamModeNamed(mode->String("StreamMode"));
  }
  return in.Has("ShardCount") ? StreamMode::kProvisioned
                              : StreamMode::kOnDemand;
}

// A stream whose capacity is its shards needs their number.
bool LacksShardCount(const MessageView& in) {
  return !in.Has("ShardCount") && ModeOf(in) == StreamMode::kProvisioned;
}

void CheckCreateInput(const nlohmann::json& message, Violations* violations) {
  if (LacksShardCount(MessageView(message))) violations->AddNull("shardCount");
}

Task<absl::Status> RunCreateStream(KinesisCall& call) {
  const MessageView in = call.input();
  CreateStreamRequest request;
  request.stream_name = in.String("StreamName");
  request.shard_count = in.Integer("ShardCount").value_or(0);
  request.max_record_size_in_kib = in.Integer("MaxRecordSizeInKiB").value_or(0);
  request.tags = in.StringMap<Tags>("Tags");
  request.mode = ModeOf(in);
  request.warm_mibps = in.Integer("WarmThroughputMiBps");
  request.distribution =
      RecordDistributionNamed(in.String("RecordDistributionStrategy"));
  co_return co_await call.broker().streams().CreateStream(std::move(request),
                                                          call.context());
}

Task<absl::Status> RunDeleteStream(KinesisCall& call) {
  const DeleteStreamRequest request{
      call.Stream(), call.input().Boolean("EnforceConsumerDeletion")};
  co_return co_await call.broker().streams().DeleteStream(request,
                                                          call.context());
}

void WriteDescribeStream(const DescribeStreamResponse& found, KinesisCall& call,
                         MessageWriter* writer) {
  writer->Key("StreamDescription").BeginMap();
  WriteSummary(*found.stream, call.account(), writer);
  WriteSettings(*found.stream, writer);
  WriteShards(found.shards, writer);
  writer->Key("HasMoreShards").Boolean(found.has_more_shards);
  writer->EndMap();
}

Task<absl::Status> RunDescribeStream(KinesisCall& call) {
  const MessageView in = call.input();
  const DescribeStreamRequest request{call.Stream(),
                                      in.Integer("Limit").value_or(0),
                                      in.String("ExclusiveStartShardId")};
  co_return co_await call.ReplyWith(
      call.broker().streams().DescribeStream(request, call.context()),
      WriteDescribeStream);
}

// StreamId stays untold: it is "reserved for future use", and an SDK that is
// given one (KCL 3.5 hands it on) goes to a host of AWS made of it, whatever
// endpoint it was pointed to.
void WriteDescribeStreamSummary(const StreamPtr& found, KinesisCall& call,
                                MessageWriter* writer) {
  const Stream& stream = *found;
  writer->Key("StreamDescriptionSummary").BeginMap();
  WriteSummary(stream, call.account(), writer);
  WriteSettings(stream, writer);
  writer->Key("OpenShardCount")
      .Integer(static_cast<int64_t>(stream.open.size()));
  writer->Key("ConsumerCount")
      .Integer(static_cast<int64_t>(stream.consumers.by_name.size()));
  const auto write_count = [&](absl::string_view name, size_t count) {
    writer->Key(name).Integer(static_cast<int64_t>(count));
  };
  write_count("QueueCount", call.broker().queues().NamesOn(stream.id).size());
  write_count("ChannelCount",
              call.broker().channels().NamesOn(stream.id).size());
  writer->Key("MaxRecordSizeInKiB")
      .Integer(static_cast<int64_t>(stream.record_bytes_max / 1024));
  if (stream.warm) WriteWarmThroughput(*stream.warm, writer);
  if (stream.mode == StreamMode::kOnDemand) {
    writer->Key("RecordDistributionStrategy")
        .String(stream.distribution == RecordDistribution::kAuto
                    ? "AUTO"
                    : "USER_PARTITION_KEY");
  }
  writer->EndMap();
}

Task<absl::Status> RunDescribeStreamSummary(KinesisCall& call) {
  co_return co_await call.ReplyWith(
      call.broker().streams().DescribeStreamSummary(call.Stream(),
                                                    call.context()),
      WriteDescribeStreamSummary);
}

void WriteListStreams(const ListStreamsResponse& found, KinesisCall& call,
                      MessageWriter* writer) {
  writer->Key("StreamNames").BeginList();
  for (const StreamPtr& stream : found.streams) writer->String(stream->name);
  writer->EndList();
  writer->Key("HasMoreStreams").Boolean(found.has_more_streams);
  WriteNextToken(found.next_token, writer);
  writer->Key("StreamSummaries").BeginList();
  for (const StreamPtr& stream : found.streams) {
    writer->BeginMap();
    WriteSummary(*stream, call.account(), writer);
    writer->EndMap();
  }
  writer->EndList();
}

Task<absl::Status> RunListStreams(KinesisCall& call) {
  const MessageView in = call.input();
  const ListStreamsRequest request{in.Integer("Limit").value_or(0),
                                   in.String("ExclusiveStartStreamName"),
                                   in.String("NextToken")};
  co_return co_await call.ReplyWith(
      call.broker().streams().ListStreams(request, call.context()),
      WriteListStreams);
}

}  // namespace

std::vector<KinesisOperation> KinesisStreamOperations() {
  return {{"CreateStream",
           Structure({
               {"ShardCount", Integer().Range(1, 100'000)},
               {"StreamName", ResourceNameShape().Required()},
               {"StreamModeDetails", StreamModeDetailsShape()},
               {"Tags", TagMapShape()},
               {"WarmThroughputMiBps", Integer().Range(0, kWarmMibpsMax)},
               {"MaxRecordSizeInKiB", Integer().Range(kStreamRecordKibMaxLow,
                                                      kStreamRecordKibMaxHigh)},
               {"RecordDistributionStrategy", RecordDistributionShape()},
           }),
           RunCreateStream, CheckCreateInput},
          {"DeleteStream", OfStream({{"EnforceConsumerDeletion", Boolean()}}),
           RunDeleteStream},
          {"DescribeStream",
           OfStream({{"Limit", ListLimitShape()},
                     {"ExclusiveStartShardId", ResourceNameShape()}}),
           RunDescribeStream},
          {"DescribeStreamSummary", OfStream(), RunDescribeStreamSummary},
          {"ListStreams",
           Structure({{"Limit", ListLimitShape()},
                      {"ExclusiveStartStreamName", ResourceNameShape()},
                      {"NextToken", NextTokenShape()}}),
           RunListStreams}};
}

}  // namespace trireme
