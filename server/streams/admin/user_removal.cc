#include "server/streams/admin/user_removal.h"

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "server/access/resource_policy.h"
#include "server/streams/tables/outlet_table.h"
#include "trireme/internal/command.pb.h"

namespace trireme {

struct UserRemoval::Call {
  std::string name;
  absl::Duration deadline;  // Monotonic.
  StatusDone done;
};

void UserRemoval::Delete(absl::string_view name, absl::Duration timeout,
                         StatusDone done) const {
  Continue(std::make_shared<Call>(Call{
               std::string(name), tables_->clock()->MonotonicNow() + timeout,
               std::move(done)}),
           absl::OkStatus());
}

absl::Duration UserRemoval::TimeLeft(const Call& call) const {
  return call.deadline - tables_->clock()->MonotonicNow();
}

void UserRemoval::Continue(const CallPtr& call,
                           const absl::Status& previous) const {
  if (!previous.ok()) return call->done(previous);
  tables_->Refresh(TimeLeft(*call), [this, call](absl::Status status) {
    // A deletion that would be rejected must revoke nothing.
    if (status.ok()) status = access_->CheckDeleteUser(call->name);
    if (!status.ok()) return call->done(std::move(status));
    Step(call);
  });
}

bool UserRemoval::RevokeInCatalog(const CallPtr& call) const {
  const auto revoke = [&](const Stream& stream, uint32_t consumer,
                          const std::string& policy) {
    std::optional<std::string> revoked =
        WithoutGrants(policy, tables_->account(), call->name);
    if (!revoked.has_value()) return false;
    v1::Command command;
    v1::SetPolicyCommand& set = *command.mutable_set_policy();
    set.set_stream_id(stream.id.value());
    set.set_consumer(consumer);
    set.set_policy(*std::move(revoked));
    set.set_replaced_policy(policy);
    replicas_->Propose(ProposalOfCommand(
        kMetaGroup, command.SerializeAsString(), TimeLeft(*call),
        [this, call](const ProposalOutcome& outcome) {
          Continue(call, outcome.status);
        }));
    return true;
  };
  const Catalog& catalog = tables_->router().catalog();
  for (const StreamPtr& stream : catalog.List("", catalog.stream_count())) {
    if (stream->status == StreamStatus::kDeleting) continue;
    if (revoke(*stream, 0, stream->policy)) return true;
    for (const auto& [name, consumer] : stream->consumers.by_name) {
      if (revoke(*stream, consumer.number, consumer.policy)) return true;
    }
  }
  return false;
}

template <typename Outlet>
bool UserRemoval::RevokeInOutlets(const CallPtr& call) const {
  const auto revoke = [this, call](decltype(Outlet::row)* row) {
    if (auto revoked =
            WithoutGrants(row->policy(), tables_->account(), call->name))
      row->set_policy(*std::move(revoked));
    return absl::OkStatus();
  };
  const OutletTable<Outlet> table(tables_);
  for (const Outlet& outlet : table.List()) {
    if (!WithoutGrants(outlet.row.policy(), tables_->account(), call->name))
      continue;
    table.Update(
        outlet.id, revoke, TimeLeft(*call),
        [this, call](const absl::Status& updated) { Continue(call, updated); });
    return true;
  }
  return false;
}

void UserRemoval::Step(const CallPtr& call) const {
  if (RevokeInCatalog(call) || RevokeInOutlets<Queue>(call) ||
      RevokeInOutlets<Channel>(call))
    return;
  access_->DeleteUser(call->name, TimeLeft(*call), std::move(call->done));
}

}  // namespace trireme
