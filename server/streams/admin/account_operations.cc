#include "server/streams/admin/account_operations.h"

#include <utility>

#include "server/base/api/replica_tasks.h"
#include "trireme/internal/command.pb.h"

namespace trireme {

Task<absl::StatusOr<AccountSettings>> AccountOperations::Describe(
    RequestContext context) {
  CO_RETURN_IF_ERROR(co_await parts_.meter->Enter(
      Operation::kDescribeAccountSettings, context));
  CO_RETURN_IF_ERROR(co_await parts_.router->Refresh(context));
  AccountSettings account = parts_.router->catalog().account();
  account.commitment = AsOf(account.commitment, parts_.clock->WallNow());
  co_return account;
}

Task<absl::StatusOr<AccountSettings>> AccountOperations::Update(
    UpdateAccountRequest request, RequestContext context) {
  CO_RETURN_IF_ERROR(
      co_await parts_.meter->Enter(Operation::kUpdateAccountSettings, context));
  v1::Command command;
  command.mutable_update_account_settings()->set_commitment(request.commitment);
  const ProposalOutcome outcome = co_await ProposeCommand(
      parts_.replicas, kMetaGroup, std::move(command), context);
  CO_RETURN_IF_ERROR(outcome.status);
  co_return DecodeAccount(outcome.reply);
}

}  // namespace trireme
