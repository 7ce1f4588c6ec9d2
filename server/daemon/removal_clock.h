// RemovalClock tells the time by which a node may remove records
// (docs/internals/architecture.md#time). Thread-safe.
#ifndef TRIREME_SERVER_DAEMON_REMOVAL_CLOCK_H_
#define TRIREME_SERVER_DAEMON_REMOVAL_CLOCK_H_

#include <optional>

#include "replication/group_loop.h"
#include "storage/base/expiry_time.h"
#include "storage/catalog/catalog.h"

namespace trireme {

class RemovalClock {
 public:
  RemovalClock(const Catalog* catalog, GroupLoop* loop)
      : catalog_(catalog), loop_(loop) {}

  // The first only shows whether anything is due. Records are removed by the
  // second, which is nothing without a quorum.
  ExpiryTime Now() const;
  std::optional<ExpiryTime> Confirm() const;

 private:
  // True once all groups here have applied what was committed before: a replica
  // that lags may not know yet that a retention was raised.
  bool AwaitFresh() const;

  const Catalog* const catalog_;
  GroupLoop* const loop_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_DAEMON_REMOVAL_CLOCK_H_
