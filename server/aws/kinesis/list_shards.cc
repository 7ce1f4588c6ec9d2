#include "server/aws/kinesis/descriptions.h"
#include "server/aws/kinesis/operations.h"
#include "server/aws/kinesis/shapes.h"
#include "server/base/api/type_names.h"
#include "server/streams/admin/stream_operations.h"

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

}  // namespace

KinesisOperation ListShardsOperation() {
  return {"ListShards",
          OfStream({{"ExclusiveStartShardId", ResourceNameShape()},
                    {"MaxResults", ListLimitShape()},
                    {"NextToken", NextTokenShape()},
                    {"StreamCreationTimestamp", Time()},
                    {"ShardFilter", FilterShape()}}),
          RunListShards};
}

}  // namespace trireme
