#include "server/base/api/feature_gate.h"

#include <algorithm>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "storage/base/errors.h"

namespace trireme {
namespace {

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
    if (node->report.format_level >= level) continue;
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

// A node that is down must not block new streams. Their keys are wrapped all
// the same, and the status reports it if that node returns without the key.
absl::Status FeatureGate::CheckCanEncrypt(const MasterKeys& own) const {
  const auto has_none = [](NodeId node) {
    return MakeError(
        ErrorReason::kKmsNotFound,
        absl::StrCat("cannot encrypt the stream: node ", node.value(),
                     " has no master key; set `master_keys` to the same file "
                     "on all nodes, and restart them one at a time (`openssl "
                     "rand -base64 32` generates a key)"));
  };
  const NodeId self = replicas_->self();
  if (own.current_id().empty()) return has_none(self);
  for (const KnownNode& node : replicas_->KnownNodes()) {
    const NodeReport& report = node.report;
    if (report.node == self || node.age > kSilenceMax) continue;
    if (report.keys.master_key_id.empty()) return has_none(report.node);
    if (own.Has(report.keys.master_key_id)) continue;
    return MakeError(
        ErrorReason::kKmsNotFound,
        absl::StrCat("cannot encrypt the stream: node ", report.node.value(),
                     " uses master key ", report.keys.master_key_id,
                     ", which node ", self.value(),
                     " lacks; give all nodes the same `master_keys`, and send "
                     "SIGHUP"));
  }
  return absl::OkStatus();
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
