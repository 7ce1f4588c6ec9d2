// Aggregates that user records may still join, one a shard. Owned by a lane,
// under its lock.
#ifndef TRIREME_CLIENT_INTERNAL_PRODUCER_OPEN_CONTAINERS_H_
#define TRIREME_CLIENT_INTERNAL_PRODUCER_OPEN_CONTAINERS_H_

#include <cstdint>
#include <deque>

#include "absl/container/flat_hash_map.h"
#include "absl/status/status.h"
#include "absl/time/time.h"
#include "client/internal/producer/container.h"
#include "client/internal/producer/outcomes.h"
#include "client/internal/rpc/shard_map.h"
#include "client/producer_options.h"

namespace trireme::client {

class OpenContainers {
 public:
  explicit OpenContainers(const AggregationOptions& limits) : limits_(limits) {}

  // To the aggregate of its shard, or alone if it has headers or is too large
  // for one. What is full goes to `sealed`, and before a record that goes alone
  // what was put before it.
  void Add(UserPut put, const ShardMap::Shard& shard,
           std::deque<Container>& sealed);
  // Those that have waited long enough.
  void SealDue(absl::Time now, std::deque<Container>& sealed);
  void SealAll(std::deque<Container>& sealed) {
    SealDue(absl::InfiniteFuture(), sealed);
  }
  // When SealDue may find some.
  absl::Time seal_at() const { return seal_at_; }
  // Gives up members whose time is over. Returns when others' will be.
  absl::Time GiveUpExpired(absl::Time now, Outcomes& outcomes);

 private:
  using ByShard = absl::flat_hash_map<HashKey, Container>;  // By its first key.

  bool IsTooLarge(const ProducerRecord& record) const;
  void Seal(ByShard::iterator open, std::deque<Container>& sealed);

  // Set at construction.
  const AggregationOptions limits_;

  ByShard open_;
  absl::Time seal_at_ = absl::InfiniteFuture();
};

}  // namespace trireme::client

#endif  // TRIREME_CLIENT_INTERNAL_PRODUCER_OPEN_CONTAINERS_H_
