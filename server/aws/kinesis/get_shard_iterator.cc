#include "server/aws/kinesis/operations.h"
#include "server/aws/kinesis/shapes.h"
#include "server/aws/kinesis/starting_position.h"
#include "server/streams/reading/read_operations.h"

namespace trireme {
namespace {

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

}  // namespace

KinesisOperation GetShardIteratorOperation() {
  return {"GetShardIterator",
          OfStream({{"ShardId", ResourceNameShape().Required()},
                    {"ShardIteratorType", IteratorTypeShape()},
                    {"StartingSequenceNumber", SequenceNumberShape()},
                    {"Timestamp", Time()},
                    {"DryRun", Boolean()}}),
          RunGetShardIterator};
}

}  // namespace trireme
