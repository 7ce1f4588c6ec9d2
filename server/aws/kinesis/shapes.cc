#include "server/aws/kinesis/shapes.h"

#include <utility>

#include "server/base/limits/limits.h"
#include "storage/base/validation.h"

namespace trireme {
namespace {

constexpr size_t kStreamIdCharactersMax = 24;

Shape Plus(std::vector<ShapeMember> members, std::vector<ShapeMember> more) {
  for (ShapeMember& member : more) members.push_back(std::move(member));
  return Structure(std::move(members));
}

}  // namespace

Shape ResourceNameShape() {
  return String().Matching(kResourceNamePattern).Length(1, kNameCharactersMax);
}

Shape ArnShape() { return String().Length(1, kArnCharactersMax); }

Shape StreamIdShape() { return String().Length(1, kStreamIdCharactersMax); }

Shape HashKeyShape() { return String().Matching(kHashKeyPattern); }

Shape SequenceNumberShape() {
  return String().Matching(kSequenceNumberPattern);
}

Shape ListLimitShape() { return Integer().Range(1, kListLimitMax); }

Shape NextTokenShape() { return String().Length(1, kNextTokenCharactersMax); }

Shape TagMapShape() {
  return Map(String())
      .Of(String().Length(0, kTagValueCharactersMax), /*told_together=*/true)
      .Length(1, kTagsOfRequestMax)
      .KeyLength(1, kTagKeyCharactersMax);
}

Shape TagKeysShape() {
  return List(String())
      .Of(String().Length(1, kTagKeyCharactersMax), /*told_together=*/true)
      .Length(1, kTagKeysOfRequestMax);
}

Shape VisibilityTimeoutShape() {
  return Integer().Range(0, kQueueVisibilitySecondsMax);
}

Shape StreamModeDetailsShape() {
  return Structure({{"StreamMode",
                     String().Required().OneOf({"PROVISIONED", "ON_DEMAND"})}});
}

Shape RecordDistributionShape() {
  return String().OneOf({"AUTO", "USER_PARTITION_KEY"});
}

Shape BytesOfRecordShape() {
  return Bytes().Required().Length(0, kDataBytesMax);
}

Shape PartitionKeyShape() {
  return String().Length(1, kPartitionKeyCharactersMax);
}

Shape OfStream(std::vector<ShapeMember> members) {
  return Plus(std::move(members), {{"StreamName", ResourceNameShape()},
                                   {"StreamARN", ArnShape()},
                                   {"StreamId", StreamIdShape()}});
}

Shape OfStreamArn(std::vector<ShapeMember> members) {
  return Plus(std::move(members), {{"StreamARN", ArnShape().Required()},
                                   {"StreamId", StreamIdShape()}});
}

Shape OfResource(std::vector<ShapeMember> members) {
  return Plus(std::move(members), {{"ResourceARN", ArnShape().Required()},
                                   {"StreamId", StreamIdShape()}});
}

}  // namespace trireme
