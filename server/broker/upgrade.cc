#include "server/broker/upgrade.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "storage/base/errors.h"
#include "storage/base/logging.h"
#include "trireme/internal/command.pb.h"

namespace trireme {
namespace {

constexpr absl::Duration kPeriod = absl::Seconds(1);
constexpr absl::Duration kTimeout = absl::Seconds(10);

uint32_t FormatLevelOf(const NodeReport& report) {
  return report.reads_encrypted ? std::max(report.format_level, 2u) : 1;
}

}  // namespace

absl::Status Upgrade::Check(absl::string_view do_what, uint32_t level) const {
  if (has_reached(level)) return absl::OkStatus();
  const std::vector<KnownNode> nodes = replicas_->KnownNodes();
  for (const ClusterMember& member : members_->All()) {
    const auto node =
        std::find_if(nodes.begin(), nodes.end(), [&](const KnownNode& known) {
          return known.report.node == member.node;
        });
    if (node == nodes.end()) {
      return MakeError(
          ErrorReason::kResourceInUse,
          absl::StrCat("node ", member.node.value(),
                       " has not answered yet: it may run a version that "
                       "cannot ",
                       do_what));
    }
    if (FormatLevelOf(node->report) >= level) continue;
    return MakeError(
        ErrorReason::kResourceInUse,
        absl::StrCat("node ", member.node.value(), " runs version ",
                     node->report.version, ", which cannot ", do_what,
                     ": upgrade it first"));
  }
  return absl::OkStatus();
}

bool Upgrade::AllUseMasterKey(absl::string_view id) const {
  const std::vector<KnownNode> nodes = replicas_->KnownNodes();
  return absl::c_all_of(members_->All(), [&](const ClusterMember& member) {
    return absl::c_any_of(nodes, [&](const KnownNode& known) {
      return known.report.node == member.node &&
             known.report.keys.master_key_id == id;
    });
  });
}

void Upgrade::Finish(absl::Duration timeout,
                     absl::AnyInvocable<void(absl::Status)> done) {
  if (absl::Status may = Check("read what this one writes", kFormatLevel);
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
  timers->After(kPeriod, [this, timers] {
    if (has_reached(kFormatLevel)) return;
    if (replicas_->LeaderOf(kMetaGroup) == replicas_->self()) {
      Finish(kTimeout, [](const absl::Status& finished) {
        // It is tried again.
        LogDebug(
            absl::StrCat("formats of this release: ", finished.ToString()));
      });
    }
    FinishSoon(timers);
  });
}

}  // namespace trireme
