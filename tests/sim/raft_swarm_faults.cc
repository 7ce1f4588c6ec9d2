// RaftSwarm: what clients and bad luck do.
#include <algorithm>
#include <utility>

#include "tests/sim/raft_swarm.h"

namespace trireme::sim {
namespace {

using raft::Role;

}  // namespace

void RaftSwarm::Crash(int index, Micros down) {
  Node& node = nodes_[index];
  if (!node.replica.up()) return;
  ++result_.crashes;
  node.replica.Crash(random_.Below(node.replica.pending_steps() + 1));
  ++node.life;
  node.turn_scheduled = node.disk_busy = false;
  node.notices.clear();
  node.last_notice = 0;
  node.pulling.reset();
  node.pulled = false;
  Schedule(down, EventType::kRestart, index, 0);
}

int RaftSwarm::Leader() {
  const int first = static_cast<int>(random_.Below(nodes_.size()));
  for (size_t i = 0; i < nodes_.size(); ++i) {
    const int index = static_cast<int>((first + i) % nodes_.size());
    const RaftReplica& replica = nodes_[index].replica;
    if (replica.up() && replica.core().role() == Role::kLeader) return index;
  }
  return -1;
}

void RaftSwarm::ClientAction() {
  const int leader = Leader();
  if (leader < 0) return;
  raft::Raft& core = nodes_[leader].replica.core();
  if (healing_ && core.membership().voters.size() < nodes_.size()) {
    std::vector<NodeId> all;
    all.reserve(nodes_.size());
    for (const Node& node : nodes_) all.push_back(node.replica.node());
    (void)core.ProposeMembership(all, {});
    return AfterInput(leader);
  }
  if (random_.Below(100) < weather_.upkeep) return UpkeepAction();
  if (random_.Chance(0.7)) {
    ProposeTo(leader, random_.Between(1, weather_.burst_max));
  } else if (core.RequestRead(reads_.size()).ok()) {
    reads_.push_back(checker_.committed());
  }
  AfterInput(leader);
}

void RaftSwarm::ProposeTo(int leader, uint64_t burst) {
  raft::Raft& core = nodes_[leader].replica.core();
  // Clients that wait for their answers make no endless backlog.
  const LogIndex waiting = core.last_index() - core.commit_index();
  for (uint64_t i = waiting; i < 300 && i < waiting + burst; ++i) {
    (void)core.Propose(payloads_[random_.Below(payloads_.size())],
                       ++proposals_);
  }
}

// Each replica flushes, trims and evicts at its own pace, forgets on disk when
// it happens to, and has readers or not.
void RaftSwarm::UpkeepAction() {
  for (Node& node : nodes_) {
    RaftReplica& replica = node.replica;
    if (!replica.up() || random_.Chance(0.5)) continue;
    if (random_.Chance(0.5)) replica.Flush();
    const LogIndex base = replica.core().base_index();
    const LogIndex more = replica.core().commit_index() - base;
    replica.core().EvictPayloads(base + random_.Below(more + 1));
    const auto most =
        static_cast<LogIndex>(static_cast<double>(more) * node.trims);
    replica.Trim(base + (random_.Chance(0.5) ? most : random_.Below(most + 1)));
    if (random_.Chance(0.2)) replica.StartSegment();
    replica.core().set_commit_may_wait(random_.Chance(0.5));
    replica.Observe();
  }
}

void RaftSwarm::FaultAction() {
  if (story_.chapter != 0) return;
  if (weather_.lose_disk > 0 && random_.Chance(0.3)) BeginStory();
  if (story_.chapter != 0) return;
  const Weather& w = weather_;
  const int victim = static_cast<int>(random_.Below(nodes_.size()));
  const int leader = Leader();
  // Back at once, or after others have had time to notice.
  const Micros down = random_.Chance(0.7) ? random_.Below(50 * kMillisecond)
                                          : random_.Below(3000 * kMillisecond);
  int dice = static_cast<int>(random_.Below(w.crash + w.crash_leader + w.cut +
                                            w.mend + w.lose_disk + w.campaign +
                                            w.transfer + w.strand + w.change));
  const auto falls_on = [&dice](int weight) {
    dice -= weight;
    return dice < 0;
  };
  if (falls_on(w.crash)) return Crash(victim, down);
  if (falls_on(w.crash_leader)) {
    if (leader >= 0) Crash(leader, down);
    return;
  }
  if (falls_on(w.cut)) return CutLinks();
  if (falls_on(w.strand)) return StrandLeader();
  if (falls_on(w.mend)) return MendLinks();
  if (falls_on(w.lose_disk)) return LoseDisk(victim, down);
  if (falls_on(w.campaign)) {
    if (!nodes_[victim].replica.up()) return;
    nodes_[victim].replica.core().Campaign();
    return AfterInput(victim);
  }
  if (leader < 0) return;
  raft::Raft& core = nodes_[leader].replica.core();
  if (falls_on(w.transfer)) {
    if (core.TransferLeadership(NodeId(victim + 1)).ok()) ++result_.transfers;
  } else {
    ChangeMembership(core);
  }
  AfterInput(leader);
}

// Any voters, some of the others as learners.
void RaftSwarm::ChangeMembership(raft::Raft& core) {
  std::vector<NodeId> voters, learners;
  for (const Node& node : nodes_) {
    const uint64_t dice = random_.Below(6);
    if (dice < 4) voters.push_back(node.replica.node());
    if (dice == 4) learners.push_back(node.replica.node());
  }
  if (core.ProposeMembership(voters, learners).ok()) ++result_.changes;
}

void RaftSwarm::CutLinks() {
  const int count = static_cast<int>(nodes_.size());
  const bool one_way = random_.Chance(0.4);
  if (random_.Chance(0.5)) {  // One link.
    const int a = static_cast<int>(random_.Below(count));
    const int b = static_cast<int>(random_.Below(count));
    link_up_[a][b] = false;
    if (!one_way) link_up_[b][a] = false;
    return;
  }
  const uint64_t side = random_.Below(1u << count);
  for (int a = 0; a < count; ++a) {
    for (int b = 0; b < count; ++b) {
      const bool a_in = side >> a & 1, b_in = side >> b & 1;
      if (one_way ? a_in && !b_in : a_in != b_in) link_up_[a][b] = false;
    }
  }
}

// A leader that nobody hears takes more than its successors will for a while.
void RaftSwarm::StrandLeader() {
  const int leader = Leader();
  if (leader < 0) return;
  for (size_t i = 0; i < nodes_.size(); ++i) {
    link_up_[leader][i] = link_up_[i][leader] = false;
  }
  ProposeTo(leader, 60);
  AfterInput(leader);
}

void RaftSwarm::MendLinks() {
  for (auto& links : link_up_) links.assign(links.size(), true);
}

// A minority at most is without its disk's content at any time.
void RaftSwarm::LoseDisk(int index, Micros down) {
  size_t lost = 0;
  for (const Node& node : nodes_) lost += node.replica.whole() ? 0 : 1;
  Node& node = nodes_[index];
  const bool again = !node.replica.whole();
  if (!again && lost >= (nodes_.size() - 1) / 2) return;
  Crash(index, down);
  ++result_.wipes;
  if (random_.Chance(0.5)) {
    node.replica.Wipe();
  } else {
    const RaftDisk& disk = node.replica.disk();
    node.replica.Damage(disk.trim + 1 +
                        random_.Below(disk.last_index() - disk.trim + 1));
  }
}

// The next leader may still have the entries that the last one had trimmed.
void RaftSwarm::Overtake(int index) {
  const int leader = Leader();
  if (leader < 0 || leader == index) return;
  int heir = index;
  while (heir == index || heir == leader) {
    heir = static_cast<int>(random_.Below(nodes_.size()));
  }
  MendLinks();
  const NodeId to = nodes_[heir].replica.node();
  if (nodes_[leader].replica.core().TransferLeadership(to).ok()) {
    ++result_.transfers;
  }
  AfterInput(leader);
}

}  // namespace trireme::sim
