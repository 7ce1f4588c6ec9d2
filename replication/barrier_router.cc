#include "replication/barrier_router.h"

#include <limits>
#include <utility>

namespace trireme {
namespace {

void DeliverReadIndex(ReadBarriers& barriers, uint64_t question,
                      const absl::StatusOr<LogIndex>& index) {
  if (!index.ok()) return barriers.OnFailed(question);
  barriers.OnIndex(question, *index);
}

}  // namespace

BarrierRouter::BarrierRouter(const GroupLoopOptions& options,
                             const Clock* clock, GroupTable* groups,
                             Outbox* outbox)
    : self_(options.self),
      ask_again_(options.tick * options.election_ticks),
      clock_(clock),
      groups_(groups),
      outbox_(outbox),
      next_read_(options.seed) {
  for (uint32_t i = 0; i < kGroupCountMax; ++i)
    local_.emplace_back(GroupId(i), ask_again_);
}

void BarrierRouter::Add(PendingBarrier barrier) {
  const GroupId id = barrier.group;
  if (groups_->HasGroup(id)) return local(id).Add(std::move(barrier));
  remote_.try_emplace(id, id, ask_again_).first->second.Add(std::move(barrier));
}

void BarrierRouter::AskLocal(RaftGroup& group) {
  Ask(group.id(), group.core().leader(), local(group.id()));
}

void BarrierRouter::AskRemote() {
  for (auto at = remote_.begin(); at != remote_.end();) {
    auto& [id, barriers] = *at;
    // Nothing of it is applied here.
    for (PendingBarrier& barrier :
         barriers.TakeReleased(std::numeric_limits<LogIndex>::max())) {
      // This node has taken the group over meanwhile, so the caller is about
      // to read the local replica.
      if (groups_->HasGroup(id)) {
        Add(std::move(barrier));
      } else {
        barrier.done(absl::OkStatus());
      }
    }
    Ask(id, groups_->RemoteTargetOf(id).leader, barriers);
    at = barriers.empty() ? remote_.erase(at) : std::next(at);
  }
}

void BarrierRouter::ExpireRemote(absl::Duration now) {
  for (auto& [id, barriers] : remote_) barriers.Expire(now);
}

void BarrierRouter::Ask(GroupId id, NodeId leader, ReadBarriers& barriers) {
  if (leader == NodeId()) return;
  const std::optional<uint64_t> question =
      barriers.TakeQuestion(clock_->MonotonicNow(), next_read_);
  if (!question.has_value()) return;
  ++next_read_;
  if (leader == self_)
    return RequestRead(*groups_->Find(id), *question, {self_, *question});
  (*outbox_)[leader].reads.push_back({*question, id});
}

void BarrierRouter::RequestRead(RaftGroup& group, uint64_t context,
                                ReadOrigin origin) {
  reads_[context] = origin;
  const absl::Status status = group.core().RequestRead(context);
  if (!status.ok()) Answer(group, context, status);
}

void BarrierRouter::Answer(RaftGroup& group, uint64_t context,
                           absl::StatusOr<LogIndex> index) {
  const auto it = reads_.find(context);
  if (it == reads_.end()) return;
  const ReadOrigin origin = it->second;
  reads_.erase(it);
  if (origin.node == self_)
    return DeliverReadIndex(local(group.id()), origin.question, index);
  if (index.ok()) group.core().TellCommit(origin.node, *index);
  (*outbox_)[origin.node].read_indexes.push_back(
      {origin.question, group.id(), std::move(index)});
}

void BarrierRouter::OnEnvelope(const Envelope& envelope) {
  for (const ForwardedRead& read : envelope.reads) {
    if (RaftGroup* const group = groups_->Find(read.group))
      RequestRead(*group, next_read_++, {envelope.from, read.request});
  }
  for (const ForwardedReadIndex& answer : envelope.read_indexes)
    OnReadIndex(envelope.from, answer);
}

// A node that takes a group over may have asked before it had all of it.
void BarrierRouter::OnReadIndex(NodeId from, const ForwardedReadIndex& answer) {
  const auto& [question, id, index] = answer;
  const bool is_local = groups_->Find(id) != nullptr;
  const bool is_remote = remote_.contains(id);
  if (is_local) DeliverReadIndex(local(id), question, index);
  if (is_remote) DeliverReadIndex(remote_.at(id), question, index);
  if (!index.ok() && (is_local || is_remote)) groups_->OnNotLeading(id, from);
}

}  // namespace trireme
