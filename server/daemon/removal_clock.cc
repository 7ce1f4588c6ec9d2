#include "server/daemon/removal_clock.h"

#include <atomic>
#include <memory>
#include <vector>

#include "storage/base/monotonic_event.h"
#include "storage/shards/retention.h"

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
  struct Barriers {
    MonotonicEvent done;
    std::atomic<uint32_t> left = 0;
    std::atomic<bool> failed = false;
  };
  auto barriers = std::make_shared<Barriers>();
  std::vector<GroupId> groups;
  for (uint32_t group = 0; group < catalog_->group_count(); ++group) {
    if (loop_->HasGroup(GroupId(group))) groups.emplace_back(group);
  }
  barriers->left = static_cast<uint32_t>(groups.size());
  for (const GroupId group : groups) {
    loop_->ReadBarrier(
        {group, kExpiryBarrierTimeout, [barriers](const absl::Status& status) {
           if (!status.ok()) barriers->failed = true;
           if (--barriers->left == 0) barriers->done.Set();
         }});
  }
  barriers->done.WaitFor(2 * kExpiryBarrierTimeout);
  return barriers->left == 0 && !barriers->failed;
}

}  // namespace trireme
