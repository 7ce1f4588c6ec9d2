#include "tests/sim/sim_faults.h"

#include <utility>

namespace trireme::sim {

const std::vector<SimFaults::Fault>& SimFaults::All() {
  static const std::vector<Fault>* const all = new std::vector<Fault>{
      &SimFaults::KillOne,           &SimFaults::PowerFailureOfOne,
      &SimFaults::PowerFailureOfAll, &SimFaults::PauseOne,
      &SimFaults::DrainAndStop,      &SimFaults::CutOneOff,
      &SimFaults::StrandLeader,      &SimFaults::BlockOneWay,
      &SimFaults::BlockPair,         &SimFaults::BreakOne,
      &SimFaults::SlowLink,          &SimFaults::BadNetwork,
      &SimFaults::SlowDisk,          &SimFaults::SlowApplier,
      &SimFaults::FillDisk,          &SimFaults::FillAllDisks,
      &SimFaults::FailSync,          &SimFaults::FailWrite,
      &SimFaults::FailApply,         &SimFaults::LoseDisk,
      &SimFaults::DamageDisk,        &SimFaults::JumpWallClock};
  return *all;
}

SimFaults::SimFaults(SimFleet* cluster, Put put)
    : cluster_(cluster), put_(std::move(put)) {
  Random& random = cluster_->random();
  const double density = random.Chance(0.5) ? 0.2 : 0.6;
  for (const Fault fault : All()) {
    if (fault == &SimFaults::StrandLeader && !put_) continue;
    if (random.Chance(density)) mix_.push_back(fault);
  }
  if (mix_.empty()) mix_.push_back(&SimFaults::KillOne);
  // What it brings about needs several things to follow each other.
  if (put_ && random.Chance(0.3)) {
    mix_.insert(mix_.end(), mix_.size(), &SimFaults::StrandLeader);
  }
  pause_max_ = random.Chance(0.05) ? 30 * kSecond : 4 * kSecond;
}

void SimFaults::AlsoDrain() { mix_.push_back(&SimFaults::DrainForAWhile); }

void SimFaults::AlsoTerminate() { mix_.push_back(&SimFaults::TerminateOne); }

void SimFaults::AlsoLag() {
  mix_.insert(mix_.end(), (mix_.size() + 1) / 2, &SimFaults::LagOneReplica);
}

void SimFaults::Start() {
  ++round_;
  RestartWhenItStopsItself();
  if (cluster_->random().Chance(0.3)) BadNetwork();
  Next();
}

void SimFaults::Stop() { ++round_; }

void SimFaults::Next() {
  After(Between(100 * kMillisecond, 2 * kSecond), [this] {
    const Fault fault = mix_[cluster_->random().Below(mix_.size())];
    (this->*fault)();
    Next();
  });
}

Micros SimFaults::Between(Micros low, Micros high) {
  return static_cast<Micros>(cluster_->random().Between(
      static_cast<uint64_t>(low), static_cast<uint64_t>(high)));
}

void SimFaults::After(Micros delay, absl::AnyInvocable<void()> run) {
  cluster_->events().After(
      delay, [this, round = round_, run = std::move(run)]() mutable {
        if (round == round_) run();
      });
}

int SimFaults::AnyNode() {
  return static_cast<int>(
      cluster_->random().Below(static_cast<uint64_t>(cluster_->node_count())));
}

void SimFaults::StartLater(int i, Micros delay_max) {
  After(Between(10 * kMillisecond, delay_max), [this, i] {
    if (!cluster_->host(i).up()) cluster_->host(i).Start();
  });
}

void SimFaults::RestartWhenItStopsItself() {
  for (int i = 0; i < cluster_->node_count(); ++i) {
    cluster_->host(i).OnFatal([this, i, round = round_] {
      if (round == round_) return StartLater(i, 2 * kSecond);
      cluster_->events().After(kSecond, [this, i] {
        if (!cluster_->host(i).up()) cluster_->host(i).Start();
      });
    });
  }
}

void SimFaults::Crash(int i, SimHost::Stop how) {
  cluster_->host(i).Crash(how, cluster_->random().Chance(0.5));
}

void SimFaults::Strike(int node) {
  After(Between(0, 2 * kMillisecond), [this, node] {
    const uint64_t kind = cluster_->random().Below(4);
    const Micros duration = Between(kSecond, kStrikeMax);
    if (kind == 0) return cluster_->host(node).Pause(duration);
    if (kind == 1) {
      cluster_->Isolate(node);
      return After(duration, [this, node] { cluster_->Rejoin(node); });
    }
    Crash(node,
          kind == 2 ? SimHost::Stop::kKill : SimHost::Stop::kPowerFailure);
    StartLater(node, duration);
  });
}

// --- processes and machines ---

void SimFaults::KillOne() {
  const int i = AnyNode();
  Crash(i, SimHost::Stop::kKill);
  StartLater(i, 3 * kSecond);
}

void SimFaults::PowerFailureOfOne() {
  const int i = AnyNode();
  Crash(i, SimHost::Stop::kPowerFailure);
  StartLater(i, 3 * kSecond);
}

void SimFaults::PowerFailureOfAll() {
  for (int i = 0; i < cluster_->node_count(); ++i) {
    Crash(i, SimHost::Stop::kPowerFailure);
    StartLater(i, kSecond);
  }
}

void SimFaults::PauseOne() {
  cluster_->host(AnyNode()).Pause(Between(100 * kMillisecond, pause_max_));
}

void SimFaults::DrainAndStop() {
  const int i = AnyNode();
  if (!cluster_->host(i).up()) return;
  cluster_->trace().Add("drain", i + 1);
  cluster_->host(i).loop()->StartDraining();
  After(Between(200 * kMillisecond, 2 * kSecond), [this, i] {
    Crash(i, SimHost::Stop::kKill);
    StartLater(i, 2 * kSecond);
  });
}

void SimFaults::TerminateOne() { cluster_->host(AnyNode()).Terminate(); }

void SimFaults::DrainForAWhile() {
  const int i = AnyNode();
  const auto set_drained = [this, i](bool is_drained) {
    if (!cluster_->host(i).up()) return;
    cluster_->trace().Add(is_drained ? "drained" : "may lead", i + 1);
    cluster_->host(i).loop()->SetDrained(is_drained);
  };
  set_drained(true);
  After(Between(500 * kMillisecond, 5 * kSecond),
        [set_drained] { set_drained(false); });
}

// --- network ---

void SimFaults::CutOneOff() {
  const int i = AnyNode();
  cluster_->Isolate(i);
  After(Between(300 * kMillisecond, 5 * kSecond),
        [this, i] { cluster_->Rejoin(i); });
}

// A leader that nobody hears takes more entries than the others commit
// meanwhile.
void SimFaults::StrandLeader() {
  constexpr int kPuts = 40;
  const GroupId group(
      static_cast<uint32_t>(cluster_->random().Below(cluster_->group_count())));
  const int leader = cluster_->LeaderOf(group);
  if (leader < 0) return;
  cluster_->Isolate(leader);
  for (int i = 0; i < kPuts; ++i) {
    After(i * 10 * kMillisecond, [this, leader, group] {
      if (cluster_->host(leader).up()) put_(leader, group);
    });
  }
  After(Between(kSecond, 4 * kSecond), [this, leader, group] {
    cluster_->Rejoin(leader);
    // Who led meanwhile may go, too: the third may have kept what it trimmed.
    if (cluster_->random().Chance(0.2)) return;
    After(Between(20 * kMillisecond, kSecond), [this, leader, group] {
      const int next = cluster_->LeaderOf(group);
      if (next < 0 || next == leader) return;
      cluster_->Isolate(next);
      After(Between(kSecond, 4 * kSecond),
            [this, next] { cluster_->Rejoin(next); });
      // What the first one has written by then is read at a start.
      After(Between(300 * kMillisecond, 5 * kSecond), [this, leader] {
        Crash(leader, SimHost::Stop::kPowerFailure);
        StartLater(leader, kSecond);
      });
    });
  });
}

// One replica falls far behind the other replicas on the same node.
void SimFaults::LagOneReplica() {
  const NodeId node = cluster_->host(AnyNode()).id();
  const GroupId group(
      static_cast<uint32_t>(cluster_->random().Below(cluster_->group_count())));
  cluster_->network().Starve(
      node, group,
      /*keeps_heartbeats=*/cluster_->random().Chance(0.5));
  After(Between(kSecond, 10 * kSecond),
        [this, node, group] { cluster_->network().Feed(node, group); });
}

void SimFaults::BlockOneWay() {
  const NodeId from = cluster_->host(AnyNode()).id();
  const NodeId to = cluster_->host(AnyNode()).id();
  if (from == to) return;
  cluster_->network().Block(from, to);
  After(Between(300 * kMillisecond, 5 * kSecond),
        [this, from, to] { cluster_->network().Unblock(from, to); });
}

void SimFaults::BlockPair() {
  const NodeId a = cluster_->host(AnyNode()).id();
  const NodeId b = cluster_->host(AnyNode()).id();
  if (a == b) return;
  cluster_->network().Block(a, b);
  cluster_->network().Block(b, a);
  After(Between(300 * kMillisecond, 5 * kSecond), [this, a, b] {
    cluster_->network().Unblock(a, b);
    cluster_->network().Unblock(b, a);
  });
}

void SimFaults::BreakOne() {
  const NodeId a = cluster_->host(AnyNode()).id();
  const NodeId b = cluster_->host(AnyNode()).id();
  if (a != b) cluster_->network().Break(a, b);
}

void SimFaults::SlowLink() {
  const NodeId a = cluster_->host(AnyNode()).id();
  const NodeId b = cluster_->host(AnyNode()).id();
  if (a == b) return;
  const Micros delay = Between(5 * kMillisecond, 300 * kMillisecond);
  cluster_->network().SetExtraDelay(a, b, delay);
  After(Between(kSecond, 4 * kSecond),
        [this, a, b] { cluster_->network().SetExtraDelay(a, b, 0); });
}

void SimFaults::BadNetwork() {
  NetworkConditions bad = cluster_->network().conditions();
  bad.delay_max = Between(kMillisecond, 30 * kMillisecond);
  bad.break_chance = cluster_->random().Chance(0.5) ? 0.01 : 0.001;
  bad.pull_break_chance = 0.3;
  cluster_->network().set_conditions(bad);
}

// --- disks and clocks ---

void SimFaults::SlowDisk() {
  const int i = AnyNode();
  SimSpeeds slow = cluster_->host(i).speeds();
  slow.sync_min = 50 * kMillisecond;
  slow.sync_max = 500 * kMillisecond;
  cluster_->host(i).set_speeds(slow);
  After(Between(kSecond, 5 * kSecond),
        [this, i] { cluster_->host(i).set_speeds({}); });
}

void SimFaults::SlowApplier() {
  const int i = AnyNode();
  SimSpeeds slow = cluster_->host(i).speeds();
  slow.apply_max = 100 * kMillisecond;
  slow.loop_max = 5 * kMillisecond;
  cluster_->host(i).set_speeds(slow);
  After(Between(kSecond, 5 * kSecond),
        [this, i] { cluster_->host(i).set_speeds({}); });
}

void SimFaults::Fill(int node) {
  cluster_->host(node).disk().SetFreeBytes(0);
  // Memory that is soon used up, or never.
  cluster_->host(node).HoldAtMost(static_cast<size_t>(Between(1, 400)));
}

void SimFaults::FillDisk() {
  const int i = AnyNode();
  cluster_->trace().Add("disk full", i + 1);
  Fill(i);
  After(Between(kSecond, 5 * kSecond), [this, i] {
    cluster_->trace().Add("disk has space", i + 1);
    cluster_->host(i).disk().SetFreeBytes(16u << 20);
  });
}

void SimFaults::FillAllDisks() {
  cluster_->trace().Add("disks full");
  for (int i = 0; i < cluster_->node_count(); ++i) {
    Fill(i);
    After(Between(kSecond, 3 * kSecond), [this, i] {
      cluster_->trace().Add("disk has space", i + 1);
      cluster_->host(i).disk().SetFreeBytes(16u << 20);
    });
  }
}

void SimFaults::FailSync() {
  cluster_->host(AnyNode()).disk().FailSync(
      static_cast<int>(cluster_->random().Below(5)));
}

void SimFaults::FailWrite() {
  cluster_->host(AnyNode()).disk().FailWrite(
      static_cast<int>(cluster_->random().Below(5)));
}

void SimFaults::FailApply() { cluster_->host(AnyNode()).FailNextApply(); }

void SimFaults::LoseDisk() {
  const int i = AnyNode();
  if (!cluster_->DiskMayBeLost(i)) return;
  Crash(i, SimHost::Stop::kPowerFailure);
  cluster_->host(i).Wipe();
  StartLater(i, 2 * kSecond);
}

void SimFaults::DamageDisk() {
  const int i = AnyNode();
  if (!cluster_->DiskMayBeLost(i)) return;
  Crash(i, SimHost::Stop::kKill);
  if (cluster_->random().Chance(0.3)) {
    cluster_->host(i).LoseNewestSegment();
  } else {
    cluster_->host(i).FlipBits(static_cast<int>(Between(1, 3)));
  }
  StartLater(i, kSecond);
}

void SimFaults::JumpWallClock() {
  const absl::Duration jump =
      absl::Hours(cluster_->random().Chance(0.5) ? 1 : -1);
  const int i = AnyNode();
  cluster_->trace().Add("wall clock jumps", i + 1, absl::ToInt64Hours(jump));
  cluster_->host(i).clock().JumpWall(jump);
}

}  // namespace trireme::sim
