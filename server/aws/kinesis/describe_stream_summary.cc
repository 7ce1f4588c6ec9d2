#include "server/aws/kinesis/descriptions.h"
#include "server/aws/kinesis/operations.h"
#include "server/aws/kinesis/shapes.h"
#include "server/delivery/channels/channel_operations.h"
#include "server/queues/queue_operations.h"
#include "server/streams/admin/stream_operations.h"

namespace trireme {
namespace {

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

}  // namespace

KinesisOperation DescribeStreamSummaryOperation() {
  return {"DescribeStreamSummary", OfStream(), RunDescribeStreamSummary};
}

}  // namespace trireme
