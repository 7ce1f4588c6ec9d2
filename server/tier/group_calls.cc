#include "server/tier/group_calls.h"

#include <memory>
#include <utility>

namespace trireme {
namespace {

constexpr absl::Duration kGroupCallTimeout = absl::Seconds(10);
constexpr absl::Duration kGroupCallStopPeriod = absl::Milliseconds(50);

}  // namespace

struct GroupCalls::Call {
  void End(absl::Status outcome) {
    status = std::move(outcome);
    has_ended.Set();
  }

  absl::Status status;
  MonotonicEvent has_ended;
};

absl::Status GroupCalls::CatchUp(GroupId group) const {
  const auto call = std::make_shared<Call>();
  replicas_->ReadBarrier(
      {group, kGroupCallTimeout,
       [call](absl::Status status) { call->End(std::move(status)); }});
  return Wait(*call);
}

absl::Status GroupCalls::Propose(GroupId group,
                                 const std::string& command) const {
  const auto call = std::make_shared<Call>();
  replicas_->Propose(ProposalOfCommand(
      group, command, kGroupCallTimeout,
      [call](const ProposalOutcome& outcome) { call->End(outcome.status); }));
  return Wait(*call);
}

absl::Status GroupCalls::Wait(Call& call) const {
  while (!call.has_ended.WaitFor(kGroupCallStopPeriod)) {
    if (stop_->WaitFor(absl::ZeroDuration()))
      return absl::CancelledError("this node is shutting down");
  }
  return call.status;
}

}  // namespace trireme
