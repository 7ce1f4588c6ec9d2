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

Task<absl::Status> RunStartEncryption(KinesisCall& call) {
  co_return co_await call.broker().settings().StartStreamEncryption(
      RequestOf(call), call.context());
}

Task<absl::Status> RunStopEncryption(KinesisCall& call) {
  co_return co_await call.broker().settings().StopStreamEncryption(
      RequestOf(call), call.context());
}

Shape EncryptionInput() {
  return OfStream(
      {{"EncryptionType", String().Required().OneOf({"NONE", "KMS"})},
       {"KeyId", String().Required().Length(1, kKeyIdCharactersMax)}});
}

}  // namespace

KinesisOperation StartStreamEncryptionOperation() {
  return {"StartStreamEncryption", EncryptionInput(), RunStartEncryption};
}

KinesisOperation StopStreamEncryptionOperation() {
  return {"StopStreamEncryption", EncryptionInput(), RunStopEncryption};
}

}  // namespace trireme
