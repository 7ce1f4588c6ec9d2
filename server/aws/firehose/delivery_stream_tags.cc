// The tags of a delivery stream are those of its channel.
#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "server/aws/firehose/firehose_call.h"
#include "server/streams/admin/resource_operations.h"

namespace trireme {
namespace {

Task<absl::Status> ChangeDeliveryStreamTags(FirehoseCall& call,
                                            const Channel& channel) {
  const std::string arn =
      OutletArn(kChannelKind, call.broker().account(), channel.id);
  const StreamAddress address{"", arn, /*is_resource=*/true};
  const RequestValues values = call.Target().values;
  const ResourceOperations& resources = call.broker().resources();
  if (values.tags.empty()) {
    RemoveTagsRequest request{address, values.removed_tag_keys};
    co_return co_await resources.RemoveTags(std::move(request), call.context());
  }
  AddTagsRequest request{address, values.tags};
  co_return co_await resources.AddTags(std::move(request), call.context());
}

Task<absl::Status> OnListDeliveryStreamTags(FirehoseCall& call,
                                            const Channel& channel) {
  const Tags tags(channel.row.tags().begin(), channel.row.tags().end());
  auto tag = tags.upper_bound(
      std::string(call.input().String("ExclusiveStartTagKey")));
  MessageWriter* const writer = call.writer();
  writer->Key("Tags").BeginList();
  for (int32_t left = call.input().Integer("Limit").value_or(50);
       tag != tags.end() && left > 0; ++tag, --left) {
    writer->BeginMap();
    writer->Key("Key").String(tag->first);
    writer->Key("Value").String(tag->second);
    writer->EndMap();
  }
  writer->EndList();
  writer->Key("HasMoreTags").Boolean(tag != tags.end());
  co_return absl::OkStatus();
}

}  // namespace

std::vector<FirehoseOperation> DeliveryStreamTagCalls() {
  const Shape key = String().Length(1, 128);
  return {{"TagDeliveryStream",
           OfDeliveryStream({{"Tags", TagListShape().Required()}}),
           ChangeDeliveryStreamTags},
          {"UntagDeliveryStream",
           OfDeliveryStream({{"TagKeys", List(key).Required().Length(1, 50)}}),
           ChangeDeliveryStreamTags},
          {"ListTagsForDeliveryStream",
           OfDeliveryStream({{"ExclusiveStartTagKey", key},
                             {"Limit", Integer().Range(1, 50)}}),
           OnListDeliveryStreamTags}};
}

}  // namespace trireme
