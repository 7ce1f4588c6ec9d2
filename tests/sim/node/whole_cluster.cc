#include "tests/sim/node/whole_cluster.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "proto/common/check.h"

namespace trireme::sim {
namespace {

constexpr Micros kWatchPeriod = 50 * kMillisecond;

}  // namespace

WholeCluster::WholeCluster(const WholeClusterOptions& options)
    : SimFleet(options.seed, options.trace,
               Cells({NodeId(1), NodeId(2), NodeId(3)},
                     options.node.front_end.broker.group_count, {}),
               kGroupCountMax) {
  directory_.chunk_delay_max = options.chunk_delay_max;
  directory_.has_tier = options.node.node.state.tier.is_configured();
  const SimWorld world{&events_,  &random_,  &trace_,
                       &history_, &network_, nullptr};
  for (int i = 0; i < options.cells * kNodes; ++i) {
    nodes_.push_back(
        std::make_unique<WholeNode>(NodeId(static_cast<uint32_t>(i) + 1),
                                    options.node, world, &directory_));
    hosts_.push_back(nodes_.back().get());
  }
  FollowCells(cells_);
  StartAll();
  Watch();
}

int WholeCluster::AnyMember() {
  while (true) {
    const auto i = static_cast<int>(random_.Below(nodes_.size()));
    if (node(i).is_member()) return i;
  }
}

int WholeCluster::CurrentNode() {
  for (int i = 0;; ++i) {
    CHECK(i < node_count());
    if (node(i).up() && &node(i).process()->machine() == &Machine::Current())
      return i;
  }
}

void WholeCluster::LookAtClocks() {
  const absl::Time true_time = SimClock(&events_, {}).WallNow();
  for (const auto& node : nodes_) {
    latest_wall_time_ = std::max(latest_wall_time_, node->clock().WallNow());
    clocks_have_jumped_ |= node->clock().WallNow() != true_time;
  }
}

void WholeCluster::AdvanceClocks(absl::Duration by) {
  LookAtClocks();
  latest_wall_time_ += by;
  skipped_time_ += by;
  trace_.Add("clocks are set", absl::ToInt64Hours(by));
  for (const auto& node : nodes_) {
    node->clock().Suspend(by);
    node->clock().JumpWall(latest_wall_time_ - node->clock().WallNow());
  }
  LookAtClocks();
}

void WholeCluster::Watch() {
  LookAtClocks();
  for (const auto& node : nodes_) {
    if (!node->up()) continue;
    const LogIndex applied = node->state().Applied(kMetaGroup).index;
    if (applied <= cells_known_at_) continue;
    cells_known_at_ = applied;
    FollowCells(node->state().catalog().cells());
  }
  events_.After(kWatchPeriod, [this] { Watch(); });
}

void WholeCluster::FollowCells(const Cells& cells) {
  cells_ = cells;
  directory_.waiting.clear();
  for (int i = kNodes; i < node_count(); ++i) {
    WholeNode& one = node(i);
    const auto cell = static_cast<size_t>(i / kNodes);
    const bool belongs = cells_.CellOf(one.id()).has_value();
    if (belongs && !one.is_member()) one.Admit();
    if (!belongs && one.is_member()) one.Retire();
    if (cell != cells_.all().size()) continue;
    directory_.waiting.push_back({one.id(), WholeNode::ZoneOf(one.id()),
                                  absl::StrCat("node-", i + 1, ":1"), 1});
  }
}

}  // namespace trireme::sim
