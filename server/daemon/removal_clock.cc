#include "server/daemon/removal_clock.h"

#include <set>
#include <utility>

#include "server/base/api/await.h"
#include "server/base/api/replica_tasks.h"

namespace trireme {
namespace {

constexpr absl::Duration kExpiryBarrierTimeout = absl::Seconds(2);

}  // namespace

ExpiryTime RemovalClock::Now() const {
  return loop_->cluster_clock().ExpiryNow().Before(kExpirySlack);
}

std::optional<ExpiryTime> RemovalClock::Confirm() const {
  // Before the barriers, the node may have heard no clock but its own. After
  // them, a retention period may have been raised already.
  const ExpiryTime before = Now();
  if (!AwaitFresh()) return std::nullopt;
  return ExpiryTime::Earlier(before, Now());
}

bool RemovalClock::AwaitFresh() const {
  std::set<GroupId> groups;
  for (uint32_t group = 0; group < catalog_->group_count(); ++group) {
    if (loop_->HasGroup(GroupId(group))) groups.emplace(group);
  }
  const RequestContext context(&loop_->cluster_clock(), kExpiryBarrierTimeout);
  const std::optional<absl::Status> fresh =
      AwaitFor(PassBarriers(loop_, std::move(groups), context),
               2 * kExpiryBarrierTimeout);
  return fresh.has_value() && fresh->ok();
}

}  // namespace trireme
