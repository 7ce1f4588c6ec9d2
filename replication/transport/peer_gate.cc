#include "replication/transport/peer_gate.h"

#include <algorithm>
#include <cstdint>
#include <optional>

#include "absl/algorithm/container.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "proto/common/text/printable_ascii.h"
#include "storage/base/logging.h"
#include "storage/base/status_macros.h"
#include "storage/catalog/account_settings.h"

namespace trireme {
namespace {

constexpr char kClusterKey[] = "trireme-cluster";
constexpr char kNodeKey[] = "trireme-node";
constexpr char kClusterIdKey[] = "trireme-cluster-id";
constexpr char kIncarnationKey[] = "trireme-incarnation";
constexpr char kFormatLevelKey[] = "trireme-format-level";  // Since level 5.
// Sent between nodes, at the start of a rejection's message.
constexpr absl::string_view kRetired = "retired: ";
// Whoever knocks under ever new names is not told of for ever.
constexpr size_t kToldMax = 100;

std::optional<std::string> Named(const grpc::ServerContextBase& context,
                                 const char* key) {
  const auto found = context.client_metadata().find(key);
  if (found == context.client_metadata().end()) return std::nullopt;
  return ToPrintableAscii({found->second.data(), found->second.size()});
}

absl::Status BelowFloor(absl::string_view node) {
  return absl::PermissionDeniedError(absl::StrCat(
      node,
      " runs a release before 0.4, which cannot be in one cluster with this "
      "release; stop it, upgrade it, and start it with the same data "
      "directory"));
}

}  // namespace

void PeerCaller::AddTo(grpc::ClientContext* context) const {
  context->AddMetadata(kClusterKey, ToPrintableAscii(cluster));
  context->AddMetadata(kNodeKey, absl::StrCat(node.value()));
  context->AddMetadata(kFormatLevelKey, absl::StrCat(kFormatLevel));
  if (formation == nullptr) return;
  const Identity self = formation->Describe();
  context->AddMetadata(kClusterIdKey, ClusterIdOf(self));
  context->AddMetadata(kIncarnationKey, absl::StrCat(self.incarnation));
}

std::optional<std::string> RetirementIn(const absl::Status& rejection) {
  absl::string_view why = rejection.message();
  if (!absl::IsPermissionDenied(rejection) ||
      !absl::ConsumePrefix(&why, kRetired))
    return std::nullopt;
  return std::string(why);
}

absl::Status PeerGate::Check(const grpc::ServerContextBase& context) {
  ASSIGN_OR_RETURN(const NodeId caller, Identify(context));
  return CheckLevelOf(caller);
}

absl::Status PeerGate::CheckExchange(const grpc::ServerContextBase& context) {
  return Identify(context).status();
}

absl::StatusOr<NodeId> PeerGate::Identify(
    const grpc::ServerContextBase& context) {
  const Identity self = formation_->Describe();
  const std::string cluster = Named(context, kClusterKey).value_or("");
  if (cluster != ToPrintableAscii(self.cluster)) {
    return Refuse(absl::StrCat("a node of cluster '", cluster, "'"),
                  absl::StrCat("belongs to cluster '", self.cluster, "'"));
  }
  RETURN_IF_ERROR(
      CheckClusterId(self, Named(context, kClusterIdKey).value_or("")));
  const std::optional<std::string> node = Named(context, kNodeKey);
  // Release 0.1 does not name the caller.
  if (!node.has_value()) return LogOnce("a node", BelowFloor("the caller"));
  uint32_t id = 0;
  uint64_t incarnation = 0;
  if (!absl::SimpleAtoi(*node, &id) ||
      !absl::SimpleAtoi(Named(context, kIncarnationKey).value_or("0"),
                        &incarnation)) {
    return absl::PermissionDeniedError(
        "the caller's node ID or incarnation is not a number");
  }
  // Before the certificate, which names no peer once its node has been
  // replaced.
  RETURN_IF_ERROR(CheckNode(NodeId(id), incarnation));
  RETURN_IF_ERROR(CheckCertificate(context, absl::StrCat("node ", id)));
  uint32_t level = 0;
  if (absl::SimpleAtoi(Named(context, kFormatLevelKey).value_or(""), &level))
    NoteLevel(NodeId(id), {incarnation, level});
  return NodeId(id);
}

void PeerGate::NoteReport(NodeId sender, uint64_t incarnation,
                          const NodeReport& report) {
  NoteLevel(sender, {incarnation, report.format_level});
  if (report.format_level >= kFormatLevelFloor) return;
  LogOnce(absl::StrCat("a node of version ", ToPrintableAscii(report.version)),
          CheckLevelOf(sender))
      .IgnoreError();
}

void PeerGate::NoteLevel(NodeId node, StatedLevel stated) {
  absl::MutexLock lock(&mu_);
  StatedLevel& known = levels_[node];
  // A caller without a disk has no incarnation.
  if (stated.incarnation >= known.incarnation) known = stated;
}

absl::Status PeerGate::CheckLevelOf(NodeId node) const {
  const absl::ReaderMutexLock lock(&mu_);
  const auto stated = levels_.find(node);
  const auto newest = incarnations_.find(node);
  if (stated == levels_.end() ||
      (newest != incarnations_.end() &&
       newest->second > stated->second.incarnation)) {
    return absl::UnavailableError(absl::StrCat(
        "node ", node.value(), " has not reported its version yet"));
  }
  if (stated->second.level >= kFormatLevelFloor) return absl::OkStatus();
  return BelowFloor(absl::StrCat("node ", node.value()));
}

// A caller that sends no ID is no node of a salvaged cluster.
absl::Status PeerGate::CheckClusterId(const Identity& self,
                                      const std::string& id) {
  const std::string caller = "a node of an earlier cluster of this name";
  if (!id.empty() && id == self.replaced_cluster_id) {
    return Retire(
        caller,
        "its cluster was salvaged and has been replaced by a new one (this "
        "disk may have records that the new cluster lacks; --salvage to a new "
        "location saves them)");
  }
  const bool differs = id.empty() ? !self.replaced_cluster_id.empty()
                                  : self.formed && id != ClusterIdOf(self);
  if (!differs) return absl::OkStatus();
  return Refuse(caller, "belongs to another cluster of the same name");
}

absl::Status PeerGate::CheckSender(NodeId sender, uint64_t incarnation) {
  RETURN_IF_ERROR(CheckNode(sender, incarnation));
  absl::MutexLock lock(&mu_);
  uint64_t& newest = incarnations_[sender];
  newest = std::max(newest, incarnation);
  return absl::OkStatus();
}

absl::Status PeerGate::CheckNode(NodeId caller, uint64_t incarnation) {
  if (!peers_->Of(caller).empty()) {
    if (incarnation == 0 || incarnation >= NewestIncarnationOf(caller))
      return absl::OkStatus();
    return Retire(absl::StrCat("a former machine of node ", caller.value()),
                  absl::StrCat("another machine has replaced it as node ",
                               caller.value()));
  }
  const std::string name = absl::StrCat("node ", caller.value());
  if (formation_->IsGone(caller)) return Retire(name, "its cell was removed");
  const auto id = [](std::string* out, const auto& peer) {
    absl::StrAppend(out, peer.first.value());
  };
  return Refuse(name, absl::StrCat("does not know node ", caller.value(),
                                   "; its peers are the nodes ",
                                   absl::StrJoin(peers_->All(), ", ", id)));
}

absl::Status PeerGate::CheckCertificate(const grpc::ServerContextBase& context,
                                        const std::string& caller) {
  if (is_certified_ == nullptr ||
      absl::c_any_of(peers_->All(), [&](const auto& peer) {
        return is_certified_(context, peer.second);
      }))
    return absl::OkStatus();
  return Refuse(caller,
                "rejects the caller's certificate, which names the host of "
                "none of its peers; if the caller is a replacement machine, "
                "run `trireme cluster replace`");
}

absl::Status PeerGate::CheckApplicant(const grpc::ServerContextBase& context,
                                      NodeId node, const std::string& address) {
  const std::string name = absl::StrCat("the new node ", node.value());
  // Such a node cannot be told from one below the floor until it has joined.
  if (!Named(context, kFormatLevelKey).has_value()) {
    return Refuse(name,
                  "adds only nodes of release 0.5 or later; upgrade the new "
                  "node");
  }
  if (is_certified_ == nullptr || is_certified_(context, address))
    return absl::OkStatus();
  return Refuse(
      name,
      absl::StrCat("requires the new node's certificate to name the host of ",
                   address));
}

uint64_t PeerGate::NewestIncarnationOf(NodeId node) const {
  const absl::ReaderMutexLock lock(&mu_);
  const auto found = incarnations_.find(node);
  return found == incarnations_.end() ? 0 : found->second;
}

absl::Status PeerGate::Refuse(const std::string& caller,
                              const std::string& why) {
  return LogOnce(caller,
                 absl::PermissionDeniedError(absl::StrCat(
                     "node ", formation_->Describe().node.value(), " ", why)));
}

absl::Status PeerGate::Retire(const std::string& caller,
                              const std::string& why) {
  return LogOnce(caller,
                 absl::PermissionDeniedError(absl::StrCat(kRetired, why)));
}

absl::Status PeerGate::LogOnce(const std::string& caller,
                               absl::Status rejection) {
  const std::string line =
      absl::StrCat("rejected ", caller, ": ", rejection.message());
  absl::MutexLock lock(&mu_);
  if (told_.size() < kToldMax && told_.insert(line).second) LogWarning(line);
  return rejection;
}

}  // namespace trireme
