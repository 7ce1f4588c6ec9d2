#include "server/aws/firehose/firehose_call.h"

#include <cstddef>
#include <optional>
#include <string>

#include "storage/base/errors.h"
#include "storage/base/validation.h"

namespace trireme {

AccessTarget FirehoseCall::Target() const {
  AccessTarget target;
  target.outlet = name();
  if (const std::optional<MessageView> source =
          input().Structure("KinesisStreamSourceConfiguration"))
    target.stream.arn = source->String("KinesisStreamARN");
  for (const MessageView& tag : input().Structures("Tags"))
    target.values.tags[std::string(tag.String("Key"))] =
        std::string(tag.String("Value"));
  for (const absl::string_view key : input().Strings("TagKeys"))
    target.values.removed_tag_keys.emplace_back(key);
  return target;
}

void FirehoseCall::Respond(const absl::Status& status) {
  if (!status.ok())
    return aws_->Fail(FirehoseErrorOf(status, aws_->request_id()));
  writer_.EndMap();
  aws_->Respond(absl::Cord(writer_.Take()));
}

AwsError FirehoseErrorOf(const absl::Status& status,
                         absl::string_view request_id) {
  const std::string message(status.message());
  switch (ReasonOf(status)) {
    case ErrorReason::kProvisionedThroughputExceeded:
      return {503, "ServiceUnavailableException", message};
    case ErrorReason::kKmsNotFound:
      return {400, "InvalidKMSResourceException", message};
    case ErrorReason::kNone:
      if (absl::IsAborted(status))
        return {400, "ConcurrentModificationException", message};
      [[fallthrough]];
    default:
      return ToAwsError(status, request_id);
  }
}

Shape DeliveryStreamNameShape() {
  return String().Matching(kResourceNamePattern).Length(1, 64);
}

Shape OfDeliveryStream(std::vector<ShapeMember> members) {
  members.push_back(
      {"DeliveryStreamName", DeliveryStreamNameShape().Required()});
  return Structure(std::move(members));
}

Shape TagListShape() {
  return List(Structure({{"Key", String().Required().Length(1, 128)},
                         {"Value", String().Length(0, 256)}}))
      .Length(1, 50);
}

}  // namespace trireme
