// What becomes of aggregates after a reshard, when their members no longer
// belong to one shard.
#ifndef TRIREME_CLIENT_INTERNAL_PRODUCER_REGROUP_H_
#define TRIREME_CLIENT_INTERNAL_PRODUCER_REGROUP_H_

#include <deque>

#include "client/internal/producer/container.h"
#include "client/internal/producer/number_window.h"
#include "client/internal/rpc/shard_map.h"
#include "client/producer_options.h"

namespace trireme::client {

// What to send in the place of one that was not written, or that may be written
// twice. The first part has its number, the others have none.
std::deque<Container> Regroup(Container container, const ShardMap& shards,
                              const AggregationOptions& limits);

// Gives numbers to the parts of what was sent before, which is at the front.
// When there are not enough, those in front get the numbers of ones behind that
// were never written; if none has any to give, what was sent before goes first,
// whose numbers the others wait for.
void GiveNumbers(std::deque<Container>& queue, NumberWindow& numbers);

}  // namespace trireme::client

#endif  // TRIREME_CLIENT_INTERNAL_PRODUCER_REGROUP_H_
