#include "server/aws/kinesis/operations.h"
#include "server/aws/kinesis/shapes.h"
#include "server/base/limits/limits.h"
#include "server/streams/admin/settings_operations.h"

namespace trireme {
namespace {

EncryptionRequest RequestOf(KinesisCall& call) {
  const MessageView in = call.input();
  return {call.Stream(), in.String("EncryptionType") == "KMS",
          in.String("KeyId")};
}

void Start(KinesisCallPtr call) {
  call->broker().settings().StartStreamEncryption(
      RequestOf(*call), kKinesisCallTimeout, Acknowledge(call));
}

void Stop(KinesisCallPtr call) {
  call->broker().settings().StopStreamEncryption(
      RequestOf(*call), kKinesisCallTimeout, Acknowledge(call));
}

Shape EncryptionInput() {
  return OfStream(
      {{"EncryptionType", String().Required().OneOf({"NONE", "KMS"})},
       {"KeyId", String().Required().Length(1, kKeyIdCharactersMax)}});
}

}  // namespace

KinesisOperation StartStreamEncryptionOperation() {
  return {"StartStreamEncryption", EncryptionInput(), Start};
}

KinesisOperation StopStreamEncryptionOperation() {
  return {"StopStreamEncryption", EncryptionInput(), Stop};
}

}  // namespace trireme
