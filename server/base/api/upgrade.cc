#include "server/base/api/upgrade.h"

#include <utility>

#include "server/base/api/replica_tasks.h"
#include "trireme/internal/command.pb.h"

namespace trireme {
namespace {

constexpr absl::Duration kReportPause = absl::Milliseconds(20);

}  // namespace

Task<absl::Status> RaiseFormatLevel(Replicas* replicas, uint32_t format_level,
                                    RequestContext context) {
  v1::Command command;
  command.mutable_raise_format_level()->set_level(format_level);
  Proposal proposal = ProposalOfCommand(kMetaGroup, command.SerializeAsString(),
                                        context.TimeLeft(), nullptr);
  proposal.raises_format_level = true;
  const ProposalOutcome outcome =
      co_await Propose(replicas, std::move(proposal));
  co_return outcome.status;
}

absl::Status Upgrade::CheckNodes() const {
  return gate_->Check("use the features of this release", kFormatLevel);
}

Task<absl::Status> Upgrade::Finish(RequestContext context) {
  CO_RETURN_IF_ERROR(CheckNodes());
  co_return co_await RaiseFormatLevel(replicas_, kFormatLevel, context);
}

void Upgrade::Start(Timers* timers) {
  timers_ = timers;
  timers_->After(kSilenceMax, [this] { expects_reports_ = false; });
}

Task<absl::Status> Upgrade::FinishIfPossible(RequestContext context) {
  if (timers_ == nullptr) co_return absl::OkStatus();
  while (!gate_->HasReached(kFormatLevel) && expects_reports_ &&
         context.TimeLeft() > kReportPause && !gate_->HaveAllReported())
    co_await timers_->Sleep(kReportPause);
  if (gate_->HasReached(kFormatLevel) || !CheckNodes().ok())
    co_return absl::OkStatus();
  CO_RETURN_IF_ERROR(co_await Finish(context));
  // The leader may respond before this node's catalog has the level.
  co_return co_await PassBarrier(replicas_, kMetaGroup, context);
}

}  // namespace trireme
