#include "server/tier/group_calls.h"

#include <memory>
#include <utility>

#include "server/base/api/replica_tasks.h"
#include "storage/base/machine.h"
#include "trireme/internal/command.pb.h"

namespace trireme {
namespace {

constexpr absl::Duration kGroupCallTimeout = absl::Seconds(10);
constexpr absl::Duration kGroupCallStopPeriod = absl::Milliseconds(50);

RequestContext GroupCallContext() {
  return {Machine::Current().clock(), kGroupCallTimeout};
}

Task<absl::Status> ProposeForStatus(Replicas* replicas, GroupId group,
                                    v1::Command command) {
  const ProposalOutcome outcome = co_await ProposeCommand(
      replicas, group, std::move(command), GroupCallContext());
  co_return outcome.status;
}

}  // namespace

absl::Status GroupCalls::CatchUp(GroupId group) const {
  return Wait(PassBarrier(replicas_, group, GroupCallContext()));
}

absl::Status GroupCalls::Propose(GroupId group,
                                 const v1::Command& command) const {
  return Wait(ProposeForStatus(replicas_, group, command));
}

absl::Status GroupCalls::Wait(Task<absl::Status> task) const {
  struct Call {
    absl::Status status;
    MonotonicEvent has_ended;
  };
  const auto call = std::make_shared<Call>();
  Start(std::move(task), [call](absl::Status status) {
    call->status = std::move(status);
    call->has_ended.Set();
  });
  while (!call->has_ended.WaitFor(kGroupCallStopPeriod)) {
    if (stop_->WaitFor(absl::ZeroDuration()))
      return absl::CancelledError("this node is shutting down");
  }
  return call->status;
}

}  // namespace trireme
