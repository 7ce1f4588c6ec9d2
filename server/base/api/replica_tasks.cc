#include "server/base/api/replica_tasks.h"

#include <utility>
#include <vector>

#include "server/base/api/when_all.h"
#include "trireme/internal/command.pb.h"

namespace trireme {

Task<ProposalOutcome> Propose(Replicas* replicas, Proposal proposal) {
  const auto begin = [&](Resume<ProposalOutcome> resume) {
    proposal.done = std::move(resume);
    replicas->Propose(std::move(proposal));
  };
  co_return co_await Suspend<ProposalOutcome>(begin);
}

Task<ProposalOutcome> ProposeCommand(Replicas* replicas, GroupId group,
                                     v1::Command command,
                                     RequestContext context) {
  // The command is freed here, instead of on a thread of the replication layer.
  Proposal proposal = ProposalOfCommand(
      group, v1::Command(std::move(command)).SerializeAsString(),
      context.TimeLeft(), nullptr);
  co_return co_await Propose(replicas, std::move(proposal));
}

Task<absl::Status> PassBarrier(Replicas* replicas, GroupId group,
                               RequestContext context) {
  const auto begin = [&](Resume<absl::Status> resume) {
    replicas->ReadBarrier({group, context.TimeLeft(), std::move(resume)});
  };
  co_return co_await Suspend<absl::Status>(begin);
}

Task<absl::Status> PassBarriers(Replicas* replicas, std::set<GroupId> groups,
                                RequestContext context) {
  if (groups.size() == 1)
    co_return co_await PassBarrier(replicas, *groups.begin(), context);
  std::vector<Task<absl::Status>> barriers;
  barriers.reserve(groups.size());
  for (const GroupId group : groups)
    barriers.push_back(PassBarrier(replicas, group, context));
  co_return co_await WhenAllOk(std::move(barriers));
}

}  // namespace trireme
