#include "server/base/api/feature_gate.h"

#include <algorithm>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "storage/base/errors.h"

namespace trireme {
namespace {

uint32_t FormatLevelOf(const NodeReport& report) {
  return report.reads_encrypted ? std::max(report.format_level, 2u) : 1;
}

template <typename Predicate>
bool AllHaveReported(const std::vector<ClusterMember>& members,
                     const std::vector<KnownNode>& nodes, Predicate accepts) {
  return absl::c_all_of(members, [&](const ClusterMember& member) {
    return absl::c_any_of(nodes, [&](const KnownNode& known) {
      return known.report.node == member.node && accepts(known.report);
    });
  });
}

}  // namespace

absl::Status FeatureGate::Check(absl::string_view do_what,
                                uint32_t level) const {
  if (HasReached(level)) return absl::OkStatus();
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
                       " has not reported its version, so it may be unable to ",
                       do_what, "; make sure that it is running, then retry"));
    }
    if (FormatLevelOf(node->report) >= level) continue;
    return MakeError(
        ErrorReason::kResourceInUse,
        absl::StrCat("node ", member.node.value(), " runs version ",
                     node->report.version, ", which cannot ", do_what,
                     "; upgrade that node first"));
  }
  return absl::OkStatus();
}

bool FeatureGate::HaveAllReported() const {
  return AllHaveReported(members_->All(), replicas_->KnownNodes(),
                         [](const NodeReport&) { return true; });
}

bool FeatureGate::AllUseMasterKey(absl::string_view id) const {
  return AllHaveReported(members_->All(), replicas_->KnownNodes(),
                         [id](const NodeReport& report) {
                           return report.keys.master_key_id == id;
                         });
}

absl::Status FeatureGate::CheckNoOtherMasterKey(absl::string_view id) const {
  for (const KnownNode& node : replicas_->KnownNodes()) {
    const std::string& other = node.report.keys.master_key_id;
    if (node.age > kSilenceMax || other.empty() || other == id) continue;
    return MakeError(
        ErrorReason::kResourceInUse,
        absl::StrCat("cannot rewrap the keys: node ", node.report.node.value(),
                     " uses master key ", other, ", but node ",
                     replicas_->self().value(), " uses ",
                     id.empty() ? "none" : id,
                     "; put the same key first in `master_keys` on all nodes, "
                     "and send SIGHUP"));
  }
  return absl::OkStatus();
}

}  // namespace trireme
