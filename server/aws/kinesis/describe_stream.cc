#include "server/aws/kinesis/descriptions.h"
#include "server/aws/kinesis/operations.h"
#include "server/aws/kinesis/shapes.h"
#include "server/streams/admin/stream_operations.h"

namespace trireme {
namespace {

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

}  // namespace

KinesisOperation DescribeStreamOperation() {
  return {"DescribeStream",
          OfStream({{"Limit", ListLimitShape()},
                    {"ExclusiveStartShardId", ResourceNameShape()}}),
          RunDescribeStream};
}

}  // namespace trireme
