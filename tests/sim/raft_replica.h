// RaftReplica is one replica under simulation: the real consensus core and the
// product's way to restore it, over a disk that is slow, finishes writes in
// order and keeps any prefix of what was pending in a crash; and a state
// machine that only counts and hashes.
//
// It owns its core as GroupTable and GroupLoop do: what they do, this replica
// must do too. Used by the scenario interpreter (every step by hand) and by the
// swarm (every step by dice). It checks what the disk alone can tell: that no
// message leaves before what it depends on is durable.
#ifndef TRIREME_TESTS_SIM_RAFT_REPLICA_H_
#define TRIREME_TESTS_SIM_RAFT_REPLICA_H_

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <vector>

#include "replication/raft/raft.h"
#include "replication/restore.h"
#include "storage/state/replicated_state.h"
#include "tests/sim/raft_checker.h"

namespace trireme::sim {

// The state machine: where it stands, and the hash of all that led there.
struct HashedState {
  AppliedPosition position;
  uint64_t hash = 0;
};

// An entry, and the hash of the log up to it as the core handed it out.
struct HashedEntry {
  raft::Entry entry;
  uint64_t hash = 0;
};

// What survives a crash: the log as a replay finds it, with the rules of
// storage/log/entry_index.h, and the state as of its last flush.
struct RaftDisk {
  raft::HardState hard_state;
  std::deque<HashedEntry> entries;  // Contiguous.
  LogIndex trim = 0;                // Nothing at or below is kept.
  HashedState state;
  // The log was found damaged and the core has not yet recorded so.
  bool damaged = false;

  // Cuts what is at or behind it; begins anew behind a gap. False when it was
  // handed out behind another entry than the one it stands behind now.
  bool Append(const HashedEntry& next);
  void Trim(LogIndex index);
  // 0 when the log has no such entry.
  Term TermAt(LogIndex index) const;
  LogIndex last_index() const {
    return entries.empty() ? trim : entries.back().entry.index;
  }
  Term last_term() const;
  // In the log, or part of the state.
  bool Holds(LogIndex index, Term term) const;
  ReplayedGroup Replay() const;
};

class RaftReplica {
 public:
  RaftReplica(raft::Config config, RaftChecker* checker);

  NodeId node() const { return config_.self; }
  bool up() const { return core_ != nullptr; }
  raft::Raft& core() { return *core_; }
  const raft::Raft& core() const { return *core_; }
  const RaftDisk& disk() const { return disk_; }
  LogIndex applied() const { return state_.position.index; }
  // False while it may not vouch for anything: its disk lost something.
  bool whole() const { return !disk_.hard_state.recovering && !disk_.damaged; }

  void Start();
  // After any input to the core: checks it and applies what is committed.
  void Observe();
  // Takes a Ready. Its writes are queued here, its immediate messages are
  // checked against the disk and returned with the rest.
  raft::Ready TakeReady();

  // --- the disk ---
  size_t pending_writes() const { return writes_.size(); }
  // The oldest write is on its way to the disk: nothing can be taken out of it.
  void BeginWrite() { writes_.front().begun = true; }
  // The oldest write's hard state becomes durable; its notice is the caller's
  // to deliver. Nothing when that write has none (left).
  std::optional<raft::HardState> PersistHardState();
  // The rest of the oldest write becomes durable.
  struct Persisted {
    std::optional<raft::HardState> hard_state;
    LogIndex last_index = 0;  // 0: the write had no entries.
    Term last_term = 0;
    std::vector<raft::Message> messages;  // May leave now.
  };
  Persisted PersistWrite();
  size_t pending_steps() const;  // Hard states, cuts and entries, one by one.
  // Trims become durable with the next segment of the log only.
  void StartSegment() { disk_.Trim(trim_); }
  // Power fails after `steps` of what is pending.
  void Crash(size_t steps);
  // A new, empty disk; only while down.
  void Wipe();
  // Loses the log's entries from `index` on, and term and vote; while down.
  void Damage(LogIndex index);

  // --- the state machine ---
  void Flush() { disk_.state = state_; }
  // Forgets the log up to what was flushed at most.
  void Trim(LogIndex index);
  // The state of `source` becomes this replica's, durably; the core does not
  // know yet. False when the source is down or behind.
  bool Pull(const RaftReplica& source);
  // The core hears of the pulled state. All Readys were taken.
  void TellInstalled();
  void TellPullFailed();

  // Messages that leave are compared with the disk. Off in tests of the other
  // checks.
  void set_check_messages(bool on) { check_messages_ = on; }

 private:
  struct Write {
    std::optional<raft::HardState> hard_state{};
    bool hard_state_done = false;
    bool drops_log = false;  // All entries so far; before those below.
    std::vector<HashedEntry> entries{};
    std::vector<raft::Message> messages{};
    bool begun = false;
  };
  void Apply(const raft::Entry& entry);
  void DropLog();
  void Append(const HashedEntry& entry);
  void CheckLeaving(const raft::Message& message);
  void RecordHardState(const raft::HardState& hard_state);

  raft::Config config_;
  RaftChecker* const checker_;
  bool check_messages_ = true;
  RaftDisk disk_;

  // Lost in a crash.
  std::unique_ptr<raft::Raft> core_;
  std::deque<Write> writes_;
  HashedState state_;
  LogIndex trim_ = 0;
  bool installing_ = false;  // Nothing is applied meanwhile.
  LogIndex last_commit_ = 0;
  // By index, as the core has handed its log out. Known only from the base on.
  std::vector<uint64_t> hashes_ = {0};
};

}  // namespace trireme::sim

#endif  // TRIREME_TESTS_SIM_RAFT_REPLICA_H_
