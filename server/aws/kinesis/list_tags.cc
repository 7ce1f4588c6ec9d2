#include "server/aws/kinesis/descriptions.h"
#include "server/aws/kinesis/operations.h"
#include "server/aws/kinesis/shapes.h"
#include "server/base/limits/limits.h"
#include "server/streams/admin/resource_operations.h"

namespace trireme {
namespace {

void WritePage(const ListTagsResponse& found, KinesisCall& /*call*/,
               MessageWriter* writer) {
  WriteTags(found.tags, writer);
  writer->Key("HasMoreTags").Boolean(found.has_more_tags);
}

void WriteAll(const ListTagsResponse& found, KinesisCall& /*call*/,
              MessageWriter* writer) {
  WriteTags(found.tags, writer);
}

void ListOfTheStream(KinesisCallPtr call) {
  const MessageView in = call->input();
  call->broker().resources().ListTags(
      {call->Stream(), in.String("ExclusiveStartTagKey"),
       in.Integer("Limit").value_or(0)},
      kKinesisCallTimeout, ReplyWith(call, WritePage));
}

void ListOfTheResource(KinesisCallPtr call) {
  call->broker().resources().ListTags(
      {call->Stream(), "", 0}, kKinesisCallTimeout, ReplyWith(call, WriteAll));
}

}  // namespace

KinesisOperation ListTagsForStreamOperation() {
  return {"ListTagsForStream",
          OfStream({{"Limit", Integer().Range(1, kTagsMax)},
                    {"ExclusiveStartTagKey",
                     String().Length(1, kTagKeyCharactersMax)}}),
          ListOfTheStream};
}

KinesisOperation ListTagsForResourceOperation() {
  return {"ListTagsForResource", OfResource(), ListOfTheResource};
}

}  // namespace trireme
