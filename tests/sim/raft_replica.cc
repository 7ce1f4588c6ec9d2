#include "tests/sim/raft_replica.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "proto/common/check.h"

namespace trireme::sim {
namespace {

using raft::Entry;
using raft::HardState;
using raft::Message;
using raft::MessageType;
using raft::Ready;

}  // namespace

bool RaftDisk::Append(const HashedEntry& next) {
  const LogIndex index = next.entry.index;
  if (index <= trim) return true;
  if (!entries.empty() &&
      (index > last_index() + 1 || index < entries.front().entry.index)) {
    entries.clear();
  }
  while (!entries.empty() && last_index() >= index) entries.pop_back();
  const bool follows = entries.empty() ||
                       ChainHash(entries.back().hash, next.entry) == next.hash;
  entries.push_back(next);
  return follows;
}

void RaftDisk::Trim(LogIndex index) {
  trim = std::max(trim, index);
  while (!entries.empty() && entries.front().entry.index <= trim) {
    entries.pop_front();
  }
}

Term RaftDisk::TermAt(LogIndex index) const {
  if (entries.empty() || index < entries.front().entry.index ||
      index > last_index()) {
    return 0;
  }
  return entries[index - entries.front().entry.index].entry.term;
}

Term RaftDisk::last_term() const {
  return std::max(state.position.term,
                  entries.empty() ? 0 : entries.back().entry.term);
}

bool RaftDisk::Holds(LogIndex index, Term term) const {
  const AppliedPosition& applied = state.position;
  return index < applied.index ||
         (index == applied.index && term == applied.term) ||
         TermAt(index) == term;
}

ReplayedGroup RaftDisk::Replay() const {
  ReplayedGroup replayed;
  replayed.hard_state = {GroupId(0), hard_state.term, hard_state.vote,
                         hard_state.recovering};
  replayed.trim = trim;
  for (const auto& [entry, hash] : entries) {
    replayed.entries.push_back({entry.index, entry.term,
                                static_cast<uint8_t>(entry.type),
                                entry.payload_crc, entry.payload_bytes});
  }
  return replayed;
}

RaftReplica::RaftReplica(raft::Config config, RaftChecker* checker)
    : config_(std::move(config)), checker_(checker) {}

void RaftReplica::Start() {
  state_ = disk_.state;
  RestoredGroup restored = RestoreGroup(disk_.Replay(), state_.position);
  if (restored.damaged && whole()) {
    checker_->Fail(absl::StrCat("node ", node().value(),
                                " takes its whole disk for damaged"));
  }
  if (restored.obsolete) writes_.push_back({.drops_log = true});
  raft::Restored& found = restored.core;
  // The core itself reads memberships.
  for (Entry& entry : found.entries) {
    if (entry.type != raft::EntryType::kConfig) continue;
    const LogIndex first = disk_.entries.front().entry.index;
    entry.payload = disk_.entries[entry.index - first].entry.payload;
  }
  trim_ = found.base_index;
  const LogIndex applied = state_.position.index;
  hashes_.resize(found.base_index + 1);
  hashes_.back() =
      found.base_index == applied
          ? state_.hash
          : checker_->CommittedHash(node(), found.base_index, found.base_term);
  for (const Entry& entry : found.entries) {
    hashes_.push_back(ChainHash(hashes_.back(), entry));
    if (entry.index > applied) continue;
    checker_->OnCommitted(node(), entry.index, entry.term, hashes_.back(),
                          state_.position.term);
  }
  last_commit_ = applied;
  ++config_.seed;  // Another life, other dice.
  core_ = std::make_unique<raft::Raft>(config_, std::move(found));
  if (disk_.damaged) core_->StartRecovering();
  Observe();
}

void RaftReplica::Observe() {
  core_->CheckInvariants();
  const LogIndex commit = core_->commit_index();
  if (commit < last_commit_) {
    checker_->Fail(absl::StrCat("node ", node().value(), " commit index ",
                                last_commit_, " went back to ", commit));
  }
  last_commit_ = commit;
  if (core_->role() == raft::Role::kLeader) checker_->OnLeader(node(), *core_);
  while (!installing_ && applied() < commit) {
    Apply(core_->EntryAt(applied() + 1));
  }
}

void RaftReplica::Apply(const Entry& entry) {
  state_.position.index = entry.index;
  state_.position.term = entry.term;
  if (entry.type == raft::EntryType::kConfig) {
    state_.position.membership = entry.payload;
  }
  state_.hash = hashes_[entry.index];
  checker_->OnCommitted(node(), entry.index, entry.term, state_.hash,
                        core_->term());
}

Ready RaftReplica::TakeReady() {
  Ready ready = core_->TakeReady();
  std::vector<HashedEntry> entries;
  for (const Entry& entry : ready.entries) {
    if (entry.index <= last_commit_) {
      checker_->Fail(absl::StrCat("node ", node().value(), " replaces entry ",
                                  entry.index, ", which is committed"));
    }
    hashes_.resize(entry.index);
    hashes_.push_back(ChainHash(hashes_.back(), entry));
    checker_->OnAppended(node(), entry.index, entry.term, hashes_.back());
    entries.push_back({entry, hashes_.back()});
  }
  for (const Message& message : ready.messages) CheckLeaving(message);
  if (ready.hard_state || !ready.entries.empty() ||
      !ready.messages_after_persist.empty()) {
    Write& write = writes_.emplace_back();
    write.hard_state = ready.hard_state;
    write.entries = std::move(entries);
    write.messages = std::move(ready.messages_after_persist);
  }
  if (ready.snapshot) installing_ = true;
  return ready;
}

void RaftReplica::RecordHardState(const HardState& hard_state) {
  disk_.hard_state = hard_state;
  if (hard_state.recovering) disk_.damaged = false;
}

void RaftReplica::Append(const HashedEntry& entry) {
  if (disk_.Append(entry) || !check_messages_) return;
  checker_->Fail(absl::StrCat("node ", node().value(), " writes entry ",
                              entry.entry.index, " of term ", entry.entry.term,
                              " behind one that is not its predecessor"));
}

std::optional<HardState> RaftReplica::PersistHardState() {
  Write& write = writes_.front();
  if (!write.hard_state || write.hard_state_done) return std::nullopt;
  write.hard_state_done = true;
  RecordHardState(*write.hard_state);
  return write.hard_state;
}

RaftReplica::Persisted RaftReplica::PersistWrite() {
  Persisted persisted;
  persisted.hard_state = PersistHardState();
  Write write = std::move(writes_.front());
  writes_.pop_front();
  if (write.drops_log) disk_.entries.clear();
  for (const HashedEntry& entry : write.entries) Append(entry);
  if (!write.entries.empty()) {
    persisted.last_index = write.entries.back().entry.index;
    persisted.last_term = write.entries.back().entry.term;
  }
  for (const Message& message : write.messages) CheckLeaving(message);
  persisted.messages = std::move(write.messages);
  return persisted;
}

size_t RaftReplica::pending_steps() const {
  size_t steps = 0;
  for (const Write& write : writes_) {
    steps += write.entries.size() + (write.drops_log ? 1 : 0);
    steps += write.hard_state && !write.hard_state_done ? 1 : 0;
  }
  return steps;
}

void RaftReplica::Crash(size_t steps) {
  for (const Write& write : writes_) {
    if (write.hard_state && !write.hard_state_done && steps > 0) {
      --steps;
      RecordHardState(*write.hard_state);
    }
    if (write.drops_log && steps > 0) {
      --steps;
      disk_.entries.clear();
    }
    for (size_t i = 0; i < write.entries.size() && steps > 0; ++i, --steps) {
      Append(write.entries[i]);
    }
    if (steps == 0) break;
  }
  writes_.clear();
  installing_ = false;
  core_.reset();
}

void RaftReplica::Wipe() {
  CHECK(!up());
  disk_ = RaftDisk();
  disk_.hard_state.recovering = true;
  hashes_ = {0};
  ++config_.incarnation;
}

void RaftReplica::Damage(LogIndex index) {
  CHECK(!up());
  while (!disk_.entries.empty() && disk_.last_index() >= index) {
    disk_.entries.pop_back();
  }
  disk_.hard_state = HardState();
  disk_.damaged = true;
  ++config_.incarnation;
}

void RaftReplica::Trim(LogIndex index) {
  index = std::min({index, disk_.state.position.index, core_->commit_index()});
  if (index <= core_->base_index()) return;
  core_->TrimLog(index);
  trim_ = index;
}

bool RaftReplica::Pull(const RaftReplica& source) {
  if (!source.up() || source.applied() < applied()) return false;
  if (source.applied() > applied()) {
    state_ = source.state_;
    state_.position.installed = applied();
  }
  Flush();
  return true;
}

void RaftReplica::TellInstalled() {
  const AppliedPosition& position = state_.position;
  installing_ = false;
  core_->SnapshotInstalled(position.index, position.term,
                           MembershipOf(position));
  if (core_->base_index() == core_->last_index()) DropLog();
  trim_ = core_->base_index();
  hashes_.resize(std::max<size_t>(hashes_.size(), position.index + 1));
  hashes_[position.index] = state_.hash;
}

void RaftReplica::TellPullFailed() {
  installing_ = false;
  core_->SnapshotFailed();
}

// Nothing is left of the log: what was not begun to be written of it never
// will be, and what vouches for it does not leave.
void RaftReplica::DropLog() {
  for (Write& write : writes_) {
    if (write.begun) continue;
    write.entries.clear();
    write.messages.clear();
  }
  writes_.push_back({.drops_log = true});
}

// What a message claims must be on the disk of its sender when it leaves.
void RaftReplica::CheckLeaving(const Message& message) {
  if (!check_messages_) return;
  const HardState& durable = disk_.hard_state;
  const auto fail = [&](absl::string_view what) {
    checker_->Fail(
        absl::StrCat("node ", node().value(), " sent a message of type ",
                     static_cast<int>(message.type), " and term ", message.term,
                     ": ", what, " not durable (term ", durable.term, ", vote ",
                     durable.vote.value(), ")"));
  };
  const bool asked =
      message.type == MessageType::kPreVote ||
      (message.type == MessageType::kPreVoteReply && !message.reject);
  if (!asked && message.term > durable.term) return fail("the term is");
  // A later term is durable: the earlier one's vote and log may be gone.
  if (message.term < durable.term) return;
  switch (message.type) {
    case MessageType::kVote:
      if (durable.vote != node()) return fail("its vote is");
      [[fallthrough]];
    case MessageType::kPreVote:
      // With an entry of that term on disk the term has a leader: the request
      // is out of date, and the log it spoke of may be gone.
      if (disk_.last_term() >= message.term) break;
      if (!disk_.Holds(message.log_index, message.log_term)) {
        return fail("its position is");
      }
      break;
    case MessageType::kVoteReply:
      if (!message.reject && durable.vote != message.to) fail("its vote is");
      if (!message.reject && !whole()) fail("it is recovering; its vote is");
      break;
    case MessageType::kAppendReply:
      if (!message.reject && !disk_.Holds(message.match, message.log_term)) {
        fail(absl::StrCat("entry ", message.match, " is"));
      }
      break;
    default:
      break;
  }
}

}  // namespace trireme::sim
