#include "server/cluster/replica_verifier.h"

#include <algorithm>
#include <map>
#include <utility>

#include "absl/strings/str_cat.h"
#include "proto/common/text/quantity.h"
#include "server/base/api/await.h"
#include "server/base/api/replica_tasks.h"
#include "storage/base/error_context.h"
#include "storage/base/errors.h"
#include "storage/base/logging.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

constexpr absl::Duration kBarrierTimeout = absl::Seconds(5);
constexpr absl::Duration kTellPeriod = absl::Seconds(1);
// How soon a replica that lags is asked again.
constexpr absl::Duration kAskAgain = absl::Milliseconds(20);

absl::Status OfNode(NodeId node, const absl::Status& status) {
  if (absl::IsUnimplemented(status)) {
    return absl::UnimplementedError(
        absl::StrCat("node ", node.value(),
                     " runs an older version that cannot compare replicas; "
                     "upgrade it first"));
  }
  return WithContext(absl::StrCat("node ", node.value()), status);
}

absl::Duration TimeFor(uint64_t bytes, uint64_t bytes_per_second) {
  return absl::Seconds(1) *
         (static_cast<double>(bytes) / static_cast<double>(bytes_per_second));
}

absl::Status NobodyListens() {
  return absl::CancelledError("the client canceled the verification");
}

std::string DescribeDifference(const GroupVerification& group) {
  const StateDifference& first = group.differences.front();
  return absl::StrCat("group ", group.group.value(),
                      " differs from both other replicas in ",
                      Quantity(group.difference_count, "part"),
                      "; the first is ", DigestKindName(first.part.kind),
                      " of stream ", first.part.shard.stream.value(),
                      ", shard ", first.part.shard.shard.value());
}

}  // namespace

// Who is told, and whether he still listens.
class ReplicaVerifier::Audience {
 public:
  Audience(Listener listener, Clock* clock, MonotonicEvent* stop)
      : listener_(listener), clock_(clock), stop_(stop) {}

  void Tell(const VerifyNews& news) { left_ = left_ || !listener_(news); }
  // Now and then.
  void TellProgress(uint64_t bytes_read) {
    progress.bytes_read = bytes_read;
    const absl::Duration now = clock_->MonotonicNow();
    if (now < next_) return;
    next_ = now + kTellPeriod;
    Tell(progress);
  }
  bool has_left() const {
    return left_ || stop_->WaitFor(absl::ZeroDuration());
  }
  // False: nobody listens any more.
  bool Pause(absl::Duration pause) const {
    return !stop_->WaitFor(std::max(pause, absl::ZeroDuration())) && !left_;
  }

  VerifyProgress progress;

 private:
  const Listener listener_;
  Clock* const clock_;
  MonotonicEvent* const stop_;
  absl::Duration next_ = absl::ZeroDuration();
  bool left_ = false;
};

ReplicaVerifier::ReplicaVerifier(ReplicaVerifierOptions options,
                                 ReplicaVerifierParts parts)
    : options_(options), parts_(parts) {}

absl::Status ReplicaVerifier::Verify(const VerifyRequest& request,
                                     Listener listener) {
  for (const GroupId group : request.groups) {
    if (group.value() < parts_.catalog->group_count()) continue;
    return MakeError(
        ErrorReason::kResourceNotFound,
        absl::StrCat("replication group ", group.value(),
                     " does not exist; the highest group number is ",
                     parts_.catalog->group_count() - 1));
  }
  if (request.repair && !request.groups.empty()) {
    return MakeError(ErrorReason::kInvalidArgument,
                     "cannot repair selected groups, because a repair replaces "
                     "all of a node's state; omit the groups (--group)");
  }
  if (busy_.exchange(true)) {
    return MakeError(ErrorReason::kResourceInUse,
                     "another verification is running on this node; try again "
                     "when it has finished");
  }
  Audience audience(listener, parts_.clock, &stop_);
  VerifyAll(request, &audience);
  busy_ = false;
  return audience.has_left() ? NobodyListens() : absl::OkStatus();
}

void ReplicaVerifier::VerifyAll(const VerifyRequest& request,
                                Audience* audience) {
  std::vector<GroupId> groups = request.groups;
  if (groups.empty()) {
    // Those of a removed cell have no replicas.
    const Cells cells = parts_.catalog->cells();
    for (uint32_t i = 0; i < cells.group_count(); ++i) {
      if (!cells.NodesOf(GroupId(i)).empty()) groups.emplace_back(i);
    }
  }
  std::vector<GroupVerification> found;
  for (const GroupId group : groups) {
    audience->progress = {group, 0, found.size(), groups.size()};
    absl::StatusOr<GroupVerification> compared = Compare(group, audience);
    if (audience->has_left()) return;
    if (compared.ok()) {
      NameStreams(&*compared);
      found.push_back(*std::move(compared));
    } else {
      GroupVerification& failed = found.emplace_back();
      failed.group = group;
      failed.reason = std::string(compared.status().message());
    }
    audience->Tell(found.back());
  }
  if (request.repair) audience->Tell(Repair(found));
}

absl::StatusOr<GroupVerification> ReplicaVerifier::Compare(GroupId group,
                                                           Audience* audience) {
  RETURN_IF_ERROR(CheckNodes(group));
  ASSIGN_OR_RETURN(std::vector<Reading> readings, Open(group));
  // Some replica has applied it already, so all others will.
  LogIndex index = 0;
  for (const Reading& reading : readings)
    index = std::max(index, reading.source->first());
  DigestRange range{.index = index};
  if (group != kMetaGroup) {
    ASSIGN_OR_RETURN(range.horizons_ms, ListHorizons());
  }
  for (const Reading& reading : readings) reading.source->Choose(range);
  ASSIGN_OR_RETURN(const auto digests,
                   ReadAll(std::move(readings), index, audience));
  return Judge(group, index, digests);
}

std::vector<NodeId> ReplicaVerifier::NodesOf(GroupId group) const {
  return parts_.catalog->cells().NodesOf(group);
}

absl::Status ReplicaVerifier::CheckNodes(GroupId group) const {
  const std::vector<KnownNode> known = parts_.replicas->KnownNodes();
  for (const NodeId node : NodesOf(group)) {
    const auto found = std::find_if(
        known.begin(), known.end(),
        [node](const KnownNode& k) { return k.report.node == node; });
    if (found == known.end()) {
      return absl::UnavailableError(absl::StrCat(
          "node ", node.value(),
          " is down: it has not been seen since this node started"));
    }
    if (found->age > kSilenceMax) {
      return absl::UnavailableError(
          absl::StrCat("node ", node.value(), " is down: last seen ",
                       absl::ToInt64Seconds(found->age), " s ago"));
    }
    for (const GroupReport& report : found->report.groups) {
      if (report.group != group || !report.recovering) continue;
      return absl::UnavailableError(
          absl::StrCat("node ", node.value(), " is recovering group ",
                       group.value(), "; try again when it has caught up"));
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<std::vector<ReplicaVerifier::Reading>> ReplicaVerifier::Open(
    GroupId group) const {
  std::vector<Reading> readings;
  for (const NodeId node : NodesOf(group)) {
    absl::StatusOr<std::unique_ptr<DigestSource>> source =
        node == parts_.replicas->self()
            ? parts_.state->OpenDigest(group)
            : parts_.transport->OpenDigest(node, group);
    if (!source.ok()) return OfNode(node, source.status());
    readings.push_back({node, *std::move(source)});
  }
  return readings;
}

// What a retention keeps everywhere is known once the states are held that are
// going to be read, and the catalogue has all that came before.
absl::StatusOr<ReplicaVerifier::Horizons> ReplicaVerifier::ListHorizons()
    const {
  const RequestContext context(parts_.clock, kBarrierTimeout);
  RETURN_IF_ERROR(
      AwaitFor(PassBarrier(parts_.replicas, kMetaGroup, context),
               2 * kBarrierTimeout)
          .value_or(absl::UnavailableError("this node is shutting down")));
  Horizons horizons_ms;
  const ExpiryTime now = parts_.clock->ExpiryNow();
  for (const auto& stream :
       parts_.catalog->List("", parts_.catalog->stream_count())) {
    horizons_ms[stream->id] = stream->TrimHorizonMs(now);
  }
  return horizons_ms;
}

absl::StatusOr<std::map<NodeId, StateDigest>> ReplicaVerifier::ReadAll(
    std::vector<Reading> readings, LogIndex index, Audience* audience) {
  std::map<NodeId, StateDigest> digests;
  const absl::Duration deadline =
      parts_.clock->MonotonicNow() + options_.patience;
  uint64_t bytes = 0;
  while (true) {
    const absl::Duration started = parts_.clock->MonotonicNow();
    absl::Duration due = kAskAgain;  // When the next steps may begin.
    uint64_t most_bytes = 0;
    for (Reading& reading : readings) {
      if (reading.source == nullptr) continue;
      absl::StatusOr<DigestStep> step = reading.source->Next();
      if (!step.ok()) return OfNode(reading.node, step.status());
      if (step->waits && parts_.clock->MonotonicNow() >= deadline) {
        return absl::DeadlineExceededError(absl::StrCat(
            "node ", reading.node.value(), " has not applied entry ", index,
            " within ", absl::FormatDuration(options_.patience)));
      }
      most_bytes = std::max(most_bytes, step->bytes);
      if (!step->digest.has_value()) continue;
      digests[reading.node] = *std::move(step->digest);
      reading.source.reset();
    }
    if (digests.size() == readings.size()) return digests;
    bytes += most_bytes;
    audience->TellProgress(bytes);
    if (most_bytes > 0) due = TimeFor(most_bytes, options_.bytes_per_second);
    if (!audience->Pause(started + due - parts_.clock->MonotonicNow())) {
      return NobodyListens();
    }
  }
}

void ReplicaVerifier::NameStreams(GroupVerification* found) const {
  for (StateDifference& difference : found->differences) {
    const auto stream = parts_.catalog->Find(difference.part.shard.stream);
    if (stream == nullptr) continue;
    difference.stream_name = stream->name;
    // For people, whose log it is.
    ShardIndex& log = difference.part.shard.shard;
    if (const Shard* const shard = stream->FindLog(log)) log = shard->index;
  }
}

// --- repair ---

absl::StatusOr<NodeId> ReplicaVerifier::FindRepairable(
    const std::vector<GroupVerification>& groups) const {
  NodeId node;
  for (const GroupVerification& group : groups) {
    // What a replica pulls, it pulls of all groups: none may be in doubt.
    if (group.result == VerificationResult::kNotCompared) {
      return absl::FailedPreconditionError(absl::StrCat(
          "group ", group.group.value(), " was not compared: ", group.reason));
    }
    if (group.result == VerificationResult::kAllDiffer) {
      return absl::FailedPreconditionError(
          absl::StrCat("all three replicas of group ", group.group.value(),
                       " differ, so there is no majority to repair from"));
    }
    if (group.result == VerificationResult::kSame) continue;
    if (node != NodeId() && node != group.differing) {
      return absl::FailedPreconditionError(absl::StrCat(
          "node ", node.value(), " differs in one group and node ",
          group.differing.value(), " in group ", group.group.value(),
          ", so each could copy corrupt data from the other"));
    }
    node = group.differing;
  }
  if (node == NodeId()) {
    return absl::FailedPreconditionError("all replicas are identical");
  }
  for (const GroupVerification& group : groups)
    RETURN_IF_ERROR(CheckNodes(group.group));
  return node;
}

RepairOutcome ReplicaVerifier::Repair(
    const std::vector<GroupVerification>& groups) {
  const absl::StatusOr<NodeId> node = FindRepairable(groups);
  if (!node.ok()) {
    return {NodeId(),
            absl::StrCat("nothing was repaired: ", node.status().message())};
  }
  const auto differing = std::find_if(
      groups.begin(), groups.end(), [](const GroupVerification& group) {
        return group.result == VerificationResult::kOneDiffers;
      });
  const std::string why = DescribeDifference(*differing);
  LogWarning(absl::StrCat("asking node ", node->value(),
                          " to replace its state: ", why));
  const absl::Status told = *node == parts_.replicas->self()
                                ? parts_.state->Distrust(why)
                                : parts_.transport->Distrust(*node, why);
  if (!told.ok()) {
    return {NodeId(), absl::StrCat("nothing was repaired: ",
                                   OfNode(*node, told).message())};
  }
  return {*node,
          absl::StrCat("node ", node->value(),
                       " will rename its store to store.damaged and exit once "
                       "its disk has space for a second store; restart it, and "
                       "it copies its state from the other nodes")};
}

}  // namespace trireme
