#include "replication/freshness.h"

namespace trireme {
namespace {

constexpr absl::Duration kProbeTimeout = absl::Seconds(5);
constexpr int kProbesMax = 16;

}  // namespace

void Freshness::Confirm(GroupId group, absl::Duration as_of) {
  std::atomic<int64_t>& confirmed = groups_[group.value()].confirmed_us;
  const int64_t us = absl::ToInt64Microseconds(as_of);
  int64_t known = confirmed;
  while (known < us && !confirmed.compare_exchange_weak(known, us)) {
  }
}

std::optional<PendingBarrier> Freshness::Probe(GroupId group,
                                               absl::Duration now) {
  if (groups_[group.value()].probes >= kProbesMax) return std::nullopt;
  ++groups_[group.value()].probes;
  return PendingBarrier{group, now + kProbeTimeout,
                        [this, group, now](const absl::Status& passed) {
                          --groups_[group.value()].probes;
                          if (!passed.ok()) return;
                          Confirm(group, now);
                          groups_[group.value()].needs_probe = false;
                        }};
}

absl::Duration Freshness::StalenessOf(GroupId group, absl::Duration now) const {
  const int64_t us = groups_[group.value()].confirmed_us;
  return us == kNever ? absl::InfiniteDuration() : now - absl::Microseconds(us);
}

}  // namespace trireme
