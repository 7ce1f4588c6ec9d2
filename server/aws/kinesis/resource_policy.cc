#include <vector>

#include "absl/strings/str_cat.h"
#include "server/access/authorizer.h"
#include "server/aws/kinesis/operations.h"
#include "server/aws/kinesis/shapes.h"
#include "server/streams/admin/resource_operations.h"
#include "storage/base/logging.h"

namespace trireme {
namespace {

Task<absl::Status> Put(KinesisCall& call) {
  const absl::string_view policy = call.input().String("Policy");
  // AWS's response has no field for warnings.
  for (const std::string& warning :
       call.broker().authorizer().ResourcePolicyWarnings(call.Stream(), policy))
    LogWarning(absl::StrCat("the policy from PutResourcePolicy (request ",
                            call.aws().request_id(),
                            ") may be wrong: ", warning));
  const PutPolicyRequest request{call.Stream(), policy};
  co_return co_await call.broker().resources().PutPolicy(request,
                                                         call.context());
}

void WritePolicy(const std::string& policy, KinesisCall& /*call*/,
                 MessageWriter* writer) {
  writer->Key("Policy").String(policy);
}

Task<absl::Status> Get(KinesisCall& call) {
  co_return co_await call.ReplyWith(
      call.broker().resources().GetPolicy(call.Stream(), call.context()),
      WritePolicy);
}

Task<absl::Status> Delete(KinesisCall& call) {
  co_return co_await call.broker().resources().DeletePolicy(call.Stream(),
                                                            call.context());
}

}  // namespace

std::vector<KinesisOperation> KinesisPolicyOperations() {
  return {
      {"PutResourcePolicy", OfResource({{"Policy", String().Required()}}), Put},
      {"GetResourcePolicy", OfResource(), Get},
      {"DeleteResourcePolicy", OfResource(), Delete}};
}

}  // namespace trireme
