#include "server/aws/firehose/stream_encryption_settings.h"

#include "absl/strings/match.h"
#include "server/base/encryption/master_keys.h"
#include "storage/base/errors.h"

namespace trireme {

Shape EncryptionInputShape() {
  return Structure(
      {{"KeyARN", String().Length(1, 512)},
       {"KeyType",
        String().Required().OneOf({"AWS_OWNED_CMK", "CUSTOMER_MANAGED_CMK"})}});
}

absl::StatusOr<std::string> KeyIdOf(const std::optional<MessageView>& input) {
  if (!input) return std::string(kDefaultKmsKeyId);
  const absl::string_view arn = input->String("KeyARN");
  if (input->String("KeyType") == "AWS_OWNED_CMK") {
    if (arn.empty()) return std::string(kDefaultKmsKeyId);
    return MakeError(ErrorReason::kInvalidArgument,
                     "KeyARN needs the KeyType CUSTOMER_MANAGED_CMK");
  }
  if (absl::StartsWith(arn, "arn:") && absl::StrContains(arn, ":kms:"))
    return std::string(arn);
  return MakeError(ErrorReason::kInvalidArgument,
                   "the KeyType CUSTOMER_MANAGED_CMK needs a KeyARN of the "
                   "form arn:aws:kms:REGION:ACCOUNT:key/ID");
}

void WriteEncryption(absl::string_view key_id, bool is_changing,
                     MessageWriter* writer) {
  writer->BeginMap();
  if (is_changing) {
    writer->Key("Status").String(key_id.empty() ? "DISABLING" : "ENABLING");
  } else {
    writer->Key("Status").String(key_id.empty() ? "DISABLED" : "ENABLED");
  }
  if (key_id == kDefaultKmsKeyId) {
    writer->Key("KeyType").String("AWS_OWNED_CMK");
  } else if (!key_id.empty()) {
    writer->Key("KeyType").String("CUSTOMER_MANAGED_CMK");
    writer->Key("KeyARN").String(key_id);
  }
  writer->EndMap();
}

}  // namespace trireme
