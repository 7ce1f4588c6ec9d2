#include "replication/raft_group.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "storage/base/entry_payload.h"
#include "storage/base/errors.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

// What an entry takes in the log besides its payload, roughly.
constexpr uint64_t kEntryOverheadBytes = 64;

ProposalOutcome OutcomeOf(absl::Status status) {
  ProposalOutcome outcome;
  outcome.status = std::move(status);
  return outcome;
}

}  // namespace

RaftGroup::RaftGroup(GroupId id, const raft::Config& config,
                     raft::Restored restored, SegmentLog* log, int64_t stamp_ms)
    : id_(id),
      log_(log),
      uncommitted_bytes_max_(config.uncommitted_bytes_max),
      core_(config, restored),
      stamp_ms_(stamp_ms),
      handed_(restored.applied),
      evicted_(restored.base_index),
      counted_(restored.base_index) {}

std::optional<LogIndex> RaftGroup::HeldBy(NodeId node) const {
  for (const raft::PeerStatus& peer : core_.peers()) {
    if (peer.node != node) continue;
    const bool is_well =
        peer.recently_active && !peer.recovering && !peer.needs_snapshot;
    return is_well ? std::make_optional(peer.match) : std::nullopt;
  }
  return std::nullopt;
}

void RaftGroup::Enqueue(PendingProposal proposal) {
  waiting_.Add(std::move(proposal));
}

absl::Status RaftGroup::ProposeWaiting(int64_t now_ms, uint64_t entry_bytes_max,
                                       uint64_t bytes_max,
                                       EntryPacker* packer) {
  const uint64_t waiting_before = waiting_.bytes();
  while (!waiting_.empty() && core_.role() == raft::Role::kLeader &&
         !core_.is_transferring() &&
         core_.uncommitted_bytes() + packing_.size() * entry_bytes_max <
             uncommitted_bytes_max_ &&
         waiting_before - waiting_.bytes() < bytes_max &&
         packing_.size() < packer->width()) {
    RETURN_IF_ERROR(RaiseStamp(now_ms));
    std::vector<PendingProposal> proposals =
        waiting_.TakeEntry(entry_bytes_max);
    EntryPacker::Bodies bodies;
    bodies.reserve(proposals.size());
    for (const PendingProposal& proposal : proposals)
      bodies.push_back(proposal.body);
    packing_.push_back({core_.term(), stamp_ms_, std::move(proposals),
                        packer->Pack(std::move(bodies), stamp_ms_)});
    if (!ProposePacked()) break;
  }
  return absl::OkStatus();
}

bool RaftGroup::ProposePacked() {
  while (!packing_.empty() && packing_.front().packed->is_done) {
    PackedEntry& packed = *packing_.front().packed;
    // After an election, the log may have a later stamp than this entry.
    const absl::StatusOr<LogIndex> index =
        packing_.front().term == core_.term()
            ? core_.Propose(MakePayload(std::move(packed.payload)), packed.crc)
            : absl::AbortedError("the term has changed");
    if (!index.ok()) {
      // As during a transfer of leadership. A later turn moves them or tries
      // again.
      AbandonPacking();
      return false;
    }
    AddWaiters(std::move(packing_.front()), *index);
    packing_.pop_front();
  }
  return true;
}

void RaftGroup::AbandonPacking() {
  for (; !packing_.empty(); packing_.pop_back())
    waiting_.PutBack(std::move(packing_.back().proposals));
}

void RaftGroup::AddWaiters(Packing packing, LogIndex index) {
  EntryWaiters& entry = entry_waiters_[{packing.term, index}];
  entry.stamp_ms = packing.stamp_ms;
  for (size_t i = 0; i < packing.proposals.size(); ++i) {
    entry.waiters.push_back({std::move(packing.packed->parts[i]),
                             std::move(packing.proposals[i].done),
                             packing.proposals[i].deadline});
  }
}

size_t RaftGroup::CountProposals(size_t enough) const {
  size_t count = waiting_.size();
  for (const Packing& packing : packing_) count += packing.proposals.size();
  for (const auto& [place, entry] : entry_waiters_) {
    if (count >= enough) break;
    count += entry.waiters.size();
  }
  return count;
}

absl::Status RaftGroup::RaiseStamp(int64_t now_ms) {
  // A new leader's stamps go on from the newest one in its log, which another
  // leader with another clock may have made
  // (docs/internals/architecture.md#time).
  for (LogIndex index = core_.last_index();
       stamp_term_ != core_.term() && index > core_.base_index(); --index) {
    const raft::Entry& entry = core_.EntryAt(index);
    if (entry.type != raft::EntryType::kData) continue;
    ASSIGN_OR_RETURN(const Payload payload, PayloadOf(entry));
    ASSIGN_OR_RETURN(const DecodedPayload decoded, DecodePayload(*payload));
    stamp_ms_ = std::max(stamp_ms_, decoded.stamp_ms);
    break;
  }
  stamp_term_ = core_.term();
  stamp_ms_ = std::max(stamp_ms_, now_ms);
  return absl::OkStatus();
}

std::vector<PendingProposal> RaftGroup::TakeWaiting() {
  AbandonPacking();
  return waiting_.TakeAll();
}

absl::StatusOr<std::vector<ApplyWork>> RaftGroup::TakeCommitted(
    uint64_t bytes_max) {
  std::vector<ApplyWork> work;
  uint64_t bytes = 0;
  while (!installing && handed_ < core_.commit_index() && bytes < bytes_max) {
    const raft::Entry& entry = core_.EntryAt(handed_ + 1);
    ApplyEntry apply;
    apply.entry = {id_, entry.index, entry.term,
                   entry.type == raft::EntryType::kData, nullptr};
    if (apply.entry.has_payload) {
      ASSIGN_OR_RETURN(apply.entry.payload, PayloadOf(entry));
    }
    if (entry.type == raft::EntryType::kConfig) {
      apply.entry.membership = entry.payload;
    }
    EntryWaiters waiters = TakeWaitersUpTo(entry);
    apply.waiters = std::move(waiters.waiters);
    apply.stamp_ms = waiters.stamp_ms;
    bytes += entry.payload_bytes;
    work.push_back(std::move(apply));
    ++handed_;
  }
  return work;
}

RaftGroup::EntryWaiters RaftGroup::TakeWaitersUpTo(const raft::Entry& entry) {
  EntryWaiters taken;
  const std::pair place(entry.term, entry.index);
  while (!entry_waiters_.empty() && entry_waiters_.begin()->first <= place) {
    auto first = entry_waiters_.extract(entry_waiters_.begin());
    if (first.key() == place) {
      taken = std::move(first.mapped());
      continue;
    }
    // The terms of a log never fall: what an earlier leader put in this place,
    // or behind it, will not be committed any more.
    for (EntryWaiter& waiter : first.mapped().waiters) {
      waiter.Answer(OutcomeOf(MakeError(
          ErrorReason::kNoLeader,
          absl::StrCat("the leader of group ", id_.value(),
                       " changed before the write was replicated; nothing "
                       "was written"))));
    }
  }
  return taken;
}

absl::StatusOr<Payload> RaftGroup::PayloadOf(const raft::Entry& entry) const {
  if (entry.payload != nullptr) return entry.payload;
  return log_->Read(id_, entry.index);
}

absl::Status RaftGroup::FillPayloads(raft::Message& message) const {
  for (raft::Entry& entry : message.entries) {
    if (entry.payload_bytes == 0) continue;
    ASSIGN_OR_RETURN(entry.payload, PayloadOf(entry));
  }
  return absl::OkStatus();
}

void RaftGroup::Expire(absl::Duration now) {
  for (PendingProposal& proposal : waiting_.TakeExpired(now)) {
    proposal.done(OutcomeOf(MakeError(
        ErrorReason::kNoLeader,
        absl::StrCat(
            "group ", id_.value(),
            " did not accept the write in time; nothing was written"))));
  }
  for (auto& [place, entry] : entry_waiters_) {
    for (EntryWaiter& waiter : entry.waiters) {
      if (waiter.deadline > now || !waiter.done) continue;
      waiter.Answer(OutcomeOf(
          MakeError(ErrorReason::kOutcomeUnknown,
                    absl::StrCat("the write to group ", id_.value(),
                                 " was not confirmed by a quorum in time; it "
                                 "may or may not be applied"))));
    }
  }
}

void RaftGroup::OnStateInstalled(const AppliedPosition& position) {
  installing = false;
  handed_ = std::max(handed_, position.index);
  stamp_ms_ = std::max(stamp_ms_, position.stamp_ms);
  while (!entry_waiters_.empty() &&
         entry_waiters_.begin()->first <=
             std::pair(position.term, position.index)) {
    for (EntryWaiter& waiter : entry_waiters_.begin()->second.waiters) {
      waiter.Answer(OutcomeOf(
          MakeError(ErrorReason::kOutcomeUnknown,
                    "this node fell behind before the write was confirmed; it "
                    "may or may not have been applied")));
    }
    entry_waiters_.erase(entry_waiters_.begin());
  }
  // A log that was dropped is counted anew; one that was kept goes on.
  if (core_.base_index() < counted_) return;
  evicted_ = counted_ = core_.base_index();
  cached_bytes_ = log_bytes_ = 0;
}

uint64_t RaftGroup::BytesOf(LogIndex index) const {
  return core_.EntryAt(index).payload_bytes + kEntryOverheadBytes;
}

// Only committed entries are counted: they are never truncated. They are on our
// own disk as well, so those that wait for a slow applier, or for one that
// waits for space, need not stay in memory.
void RaftGroup::TakeStock() {
  for (; counted_ < core_.commit_index(); ++counted_) {
    cached_bytes_ += BytesOf(counted_ + 1);
    log_bytes_ += BytesOf(counted_ + 1);
  }
  // Memory that is used again soon is in the processor's cache, and needs no
  // new pages. The tick's delay is for a follower that is handed the lead.
  Evict(needless_, cached_bytes_);
  needless_ = handed_;
  for (const raft::PeerStatus& peer : core_.peers())
    needless_ = std::min(needless_, peer.match);
}

void RaftGroup::Evict(LogIndex index, uint64_t bytes_max) {
  while ((evicted_ < index || cached_bytes_ > bytes_max) && evicted_ < counted_)
    cached_bytes_ -= BytesOf(++evicted_);
  core_.EvictPayloads(evicted_);
}

LogIndex RaftGroup::Bound(LogIndex durable, uint64_t cached_bytes_max,
                          uint64_t log_bytes_max, LogIndex excess) {
  excess = std::min(excess, durable);
  Evict(excess, cached_bytes_max);
  const LogIndex trim_max = std::min(durable, evicted_);
  LogIndex trim = core_.base_index();
  while ((log_bytes_ > log_bytes_max || trim < excess) && trim < trim_max) {
    log_bytes_ -= BytesOf(++trim);
  }
  if (trim > core_.base_index()) core_.TrimLog(trim);
  return trim;
}

}  // namespace trireme
