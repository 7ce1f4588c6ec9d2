#include <utility>
#include <vector>

#include "server/aws/kinesis/descriptions.h"
#include "server/aws/kinesis/operations.h"
#include "server/aws/kinesis/shapes.h"
#include "server/base/limits/limits.h"
#include "server/streams/admin/resource_operations.h"

namespace trireme {
namespace {

Task<absl::Status> RunAddTags(KinesisCall& call) {
  const MessageView in = call.input();
  AddTagsRequest request{call.Stream(), in.StringMap<Tags>("Tags")};
  co_return co_await call.broker().resources().AddTags(std::move(request),
                                                       call.context());
}

Task<absl::Status> RemoveTags(KinesisCall& call) {
  RemoveTagsRequest request{call.Stream(),
                            call.target().values.removed_tag_keys};
  co_return co_await call.broker().resources().RemoveTags(std::move(request),
                                                          call.context());
}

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

std::vector<KinesisOperation> KinesisTagOperations() {
  return {{"AddTagsToStream", OfStream({{"Tags", TagMapShape().Required()}}),
           RunAddTags},
          {"TagResource", OfResource({{"Tags", TagMapShape().Required()}}),
           RunAddTags},
          {"RemoveTagsFromStream",
           OfStream({{"TagKeys", TagKeysShape().Required()}}), RemoveTags},
          {"UntagResource",
           OfResource({{"TagKeys", TagKeysShape().Required()}}), RemoveTags},
          {"ListTagsForStream",
           OfStream({{"Limit", Integer().Range(1, kTagsMax)},
                     {"ExclusiveStartTagKey",
                      String().Length(1, kTagKeyCharactersMax)}}),
           ListOfTheStream},
          {"ListTagsForResource", OfResource(), ListOfTheResource}};
}

}  // namespace trireme
