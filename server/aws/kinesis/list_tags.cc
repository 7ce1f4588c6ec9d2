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

Task<absl::Status> ListOfTheStream(KinesisCall& call) {
  const MessageView in = call.input();
  const ListTagsRequest request{call.Stream(),
                                in.String("ExclusiveStartTagKey"),
                                in.Integer("Limit").value_or(0)};
  co_return co_await call.ReplyWith(
      call.broker().resources().ListTags(request, call.context()), WritePage);
}

Task<absl::Status> ListOfTheResource(KinesisCall& call) {
  const ListTagsRequest request{call.Stream(), "", 0};
  co_return co_await call.ReplyWith(
      call.broker().resources().ListTags(request, call.context()), WriteAll);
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
