#include "absl/strings/str_cat.h"
#include "server/access/authorizer.h"
#include "server/aws/kinesis/operations.h"
#include "server/aws/kinesis/shapes.h"
#include "server/streams/admin/resource_operations.h"
#include "storage/base/logging.h"

namespace trireme {
namespace {

void Put(KinesisCallPtr call) {
  const absl::string_view policy = call->input().String("Policy");
  // AWS's response has no field for warnings.
  for (const std::string& warning :
       call->broker().authorizer().ResourcePolicyWarnings(call->Stream(),
                                                          policy))
    LogWarning(absl::StrCat("the policy from PutResourcePolicy (request ",
                            call->aws().request_id(),
                            ") may be wrong: ", warning));
  call->broker().resources().PutPolicy({call->Stream(), policy},
                                       kKinesisCallTimeout, Acknowledge(call));
}

void WritePolicy(const std::string& policy, KinesisCall& /*call*/,
                 MessageWriter* writer) {
  writer->Key("Policy").String(policy);
}

void Get(KinesisCallPtr call) {
  call->broker().resources().GetPolicy(call->Stream(), kKinesisCallTimeout,
                                       ReplyWith(call, WritePolicy));
}

void Delete(KinesisCallPtr call) {
  call->broker().resources().DeletePolicy(call->Stream(), kKinesisCallTimeout,
                                          Acknowledge(call));
}

}  // namespace

KinesisOperation PutResourcePolicyOperation() {
  return {"PutResourcePolicy", OfResource({{"Policy", String().Required()}}),
          Put};
}

KinesisOperation GetResourcePolicyOperation() {
  return {"GetResourcePolicy", OfResource(), Get};
}

KinesisOperation DeleteResourcePolicyOperation() {
  return {"DeleteResourcePolicy", OfResource(), Delete};
}

}  // namespace trireme
