#include "server/cluster/cell_former.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "storage/base/logging.h"

namespace trireme {
namespace {

constexpr absl::Duration kAnswerTimeout = absl::Seconds(10);

}  // namespace

void CellFormer::Start() {
  timers_->After(kPeriod, [this] {
    trireme::Start(Look());
    Start();
  });
}

Task<> CellFormer::Look() {
  const bool leads = replicas_->LeaderOf(kMetaGroup) == replicas_->self();
  std::vector<NodeId> waiting;
  if (leads) waiting = growth_->FindNewCell();
  const bool are_known = !waiting.empty() && waiting == waiting_;
  looks_ = waiting.empty() ? 0 : are_known ? looks_ + 1 : 1;
  waiting_ = std::move(waiting);
  if (looks_ < kLooks) co_return;
  looks_ = 0;
  if (!is_enabled_()) co_return;
  const absl::StatusOr<uint32_t> groups = co_await growth_->AddCell(
      GroupGrowth::kGroupsOfCell, RequestContext(clock_, kAnswerTimeout));
  if (!groups.ok()) {
    LogWarning(
        absl::StrCat("cannot add the three waiting nodes as a new cell yet: ",
                     groups.status().message()));
    co_return;
  }
  LogInfo(absl::StrCat(
      "added the three waiting nodes as a new cell; the cluster now has ",
      *groups, " replication groups for shards"));
}

}  // namespace trireme
