#include "server/base/api/upgrade.h"

#include <utility>

#include "trireme/internal/command.pb.h"

namespace trireme {
namespace {

constexpr absl::Duration kReportPause = absl::Milliseconds(20);

}  // namespace

Proposal ProposalToRaise(uint32_t format_level, absl::Duration timeout,
                         ProposalDone done) {
  v1::Command command;
  command.mutable_raise_format_level()->set_level(format_level);
  Proposal proposal = ProposalOfCommand(kMetaGroup, command.SerializeAsString(),
                                        timeout, std::move(done));
  proposal.raises_format_level = true;
  return proposal;
}

absl::Status Upgrade::CheckNodes() const {
  return gate_->Check("use the features of this release", kFormatLevel);
}

void Upgrade::Finish(absl::Duration timeout,
                     absl::AnyInvocable<void(absl::Status)> done) {
  if (absl::Status may = CheckNodes(); !may.ok()) return done(std::move(may));
  replicas_->Propose(ProposalToRaise(
      kFormatLevel, timeout,
      [done = std::move(done)](const ProposalOutcome& outcome) mutable {
        done(outcome.status);
      }));
}

void Upgrade::Start(Timers* timers) {
  timers_ = timers;
  timers_->After(kSilenceMax, [this] { expects_reports_ = false; });
}

void Upgrade::FinishIfPossible(absl::Duration timeout,
                               absl::AnyInvocable<void(absl::Status)> done) {
  if (timers_ == nullptr || gate_->HasReached(kFormatLevel))
    return done(absl::OkStatus());
  if (expects_reports_ && timeout > kReportPause && !gate_->HaveAllReported()) {
    return timers_->After(
        kReportPause, [this, timeout, done = std::move(done)]() mutable {
          FinishIfPossible(timeout - kReportPause, std::move(done));
        });
  }
  if (!CheckNodes().ok()) return done(absl::OkStatus());
  Finish(timeout,
         [this, timeout, done = std::move(done)](absl::Status raised) mutable {
           if (!raised.ok()) return done(std::move(raised));
           // The leader may respond before this node's catalog has the level.
           replicas_->ReadBarrier({kMetaGroup, timeout, std::move(done)});
         });
}

}  // namespace trireme
