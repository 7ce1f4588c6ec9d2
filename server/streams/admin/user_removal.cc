#include "server/streams/admin/user_removal.h"

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "server/access/resource_policy.h"
#include "server/base/api/replica_tasks.h"
#include "server/streams/tables/outlet_table.h"
#include "trireme/internal/command.pb.h"

namespace trireme {

// Each round changes one policy, and the last one deletes the user.
Task<absl::Status> UserRemoval::Delete(absl::string_view name,
                                       RequestContext context) const {
  while (true) {
    CO_RETURN_IF_ERROR(co_await tables_->Refresh(context));
    // A deletion that would be rejected must revoke nothing.
    CO_RETURN_IF_ERROR(access_->CheckDeleteUser(name));
    if (const auto command = PlanRevocation(name)) {
      const ProposalOutcome outcome =
          co_await ProposeCommand(replicas_, kMetaGroup, *command, context);
      CO_RETURN_IF_ERROR(outcome.status);
    } else if (const auto queue = FindGranting<Queue>(name)) {
      CO_RETURN_IF_ERROR(co_await RevokeInOutlet<Queue>(*queue, name, context));
    } else if (const auto channel = FindGranting<Channel>(name)) {
      CO_RETURN_IF_ERROR(
          co_await RevokeInOutlet<Channel>(*channel, name, context));
    } else {
      co_return co_await access_->DeleteUser(name, context);
    }
  }
}

std::optional<v1::Command> UserRemoval::PlanRevocation(
    absl::string_view name) const {
  const auto revoke =
      [&](const Stream& stream, uint32_t consumer,
          const std::string& policy) -> std::optional<v1::Command> {
    std::optional<std::string> revoked =
        WithoutGrants(policy, tables_->account(), name);
    if (!revoked.has_value()) return std::nullopt;
    v1::Command command;
    v1::SetPolicyCommand& set = *command.mutable_set_policy();
    set.set_stream_id(stream.id.value());
    set.set_consumer(consumer);
    set.set_policy(*std::move(revoked));
    set.set_replaced_policy(policy);
    return command;
  };
  const Catalog& catalog = tables_->router().catalog();
  for (const StreamPtr& stream : catalog.List("", catalog.stream_count())) {
    if (stream->status == StreamStatus::kDeleting) continue;
    if (auto command = revoke(*stream, 0, stream->policy)) return command;
    for (const auto& [consumer_name, consumer] : stream->consumers.by_name) {
      if (auto command = revoke(*stream, consumer.number, consumer.policy))
        return command;
    }
  }
  return std::nullopt;
}

template <typename Outlet>
std::optional<std::string> UserRemoval::FindGranting(
    absl::string_view name) const {
  for (const Outlet& outlet : OutletTable<Outlet>(tables_).List()) {
    if (WithoutGrants(outlet.row.policy(), tables_->account(), name))
      return outlet.id;
  }
  return std::nullopt;
}

template <typename Outlet>
Task<absl::Status> UserRemoval::RevokeInOutlet(std::string id,
                                               absl::string_view name,
                                               RequestContext context) const {
  const auto revoke = [&](decltype(Outlet::row)* row) {
    if (auto revoked = WithoutGrants(row->policy(), tables_->account(), name))
      row->set_policy(*std::move(revoked));
    return absl::OkStatus();
  };
  const OutletTable<Outlet> table(tables_);
  co_return co_await table.Update(std::move(id), revoke, context);
}

}  // namespace trireme
