#include "server/aws/kinesis/descriptions.h"
#include "server/aws/kinesis/operations.h"
#include "server/aws/kinesis/shapes.h"
#include "server/streams/admin/stream_operations.h"

namespace trireme {
namespace {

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

KinesisOperation ListStreamsOperation() {
  return {"ListStreams",
          Structure({{"Limit", ListLimitShape()},
                     {"ExclusiveStartStreamName", ResourceNameShape()},
                     {"NextToken", NextTokenShape()}}),
          RunListStreams};
}

}  // namespace trireme
