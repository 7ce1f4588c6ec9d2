#include "server/cluster/upgrade.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "storage/base/logging.h"
#include "trireme/internal/command.pb.h"

namespace trireme {
namespace {

constexpr absl::Duration kUpgradePeriod = absl::Seconds(1);
constexpr absl::Duration kUpgradeTimeout = absl::Seconds(10);

}  // namespace

void Upgrade::Finish(absl::Duration timeout,
                     absl::AnyInvocable<void(absl::Status)> done) {
  if (absl::Status may =
          gate_->Check("use the features of this release", kFormatLevel);
      !may.ok())
    return done(std::move(may));
  v1::Command command;
  command.mutable_raise_format_level()->set_level(kFormatLevel);
  replicas_->Propose(ProposalOfCommand(
      kMetaGroup, command.SerializeAsString(), timeout,
      [done = std::move(done)](const ProposalOutcome& outcome) mutable {
        done(outcome.status);
      }));
}

void Upgrade::FinishSoon(Timers* timers) {
  timers->After(kUpgradePeriod, [this, timers] {
    if (gate_->HasReached(kFormatLevel)) return;
    if (replicas_->LeaderOf(kMetaGroup) == replicas_->self()) {
      Finish(kUpgradeTimeout, [](const absl::Status& finished) {
        // It is tried again.
        LogDebug(absl::StrCat("enabling the features of this release: ",
                              finished.ToString()));
      });
    }
    FinishSoon(timers);
  });
}

}  // namespace trireme
