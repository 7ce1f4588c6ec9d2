#include "client/internal/producer/regroup.h"

#include <algorithm>
#include <ranges>
#include <utility>
#include <vector>

#include "client/internal/producer/open_containers.h"

namespace trireme::client {
namespace {

std::deque<Container> Group(std::vector<UserPut> puts, const ShardMap& shards,
                            const AggregationOptions& limits) {
  OpenContainers open(limits);
  std::deque<Container> grouped;
  for (UserPut& put : puts) {
    const ShardMap::Shard* const shard =
        shards.ShardOf(put.record.partition_key, put.record.explicit_hash_key);
    if (shard == nullptr) {
      grouped.emplace_back(std::move(put));
    } else {
      open.Add(std::move(put), *shard, grouped);
    }
  }
  open.SealAll(grouped);
  return grouped;
}

}  // namespace

std::deque<Container> Regroup(Container container, const ShardMap& shards,
                              const AggregationOptions& limits) {
  std::deque<Container> parts = Group(container.TakePuts(), shards, limits);
  for (Container& part : parts) {
    part.attempts = container.attempts;
    part.last_error = container.last_error;
    part.may_be_written = container.may_be_written;
  }
  parts.front().number = container.number;
  return parts;
}

void GiveNumbers(std::deque<Container>& queue, NumberWindow& numbers) {
  const auto end = std::ranges::find(queue, 0, &Container::attempts);
  for (Container& container : std::ranges::subrange(queue.begin(), end)) {
    if (container.number != 0) continue;
    container.number = numbers.TakeReserved();
    if (container.number == 0) break;
  }
  auto taker = queue.begin();
  auto giver = end;
  for (; taker != giver; ++taker) {
    if (taker->number != 0) continue;
    do {
      --giver;
    } while (giver != taker && (giver->number == 0 || giver->may_be_written));
    if (giver == taker) break;
    std::swap(taker->number, giver->number);
  }
  if (taker == end || taker->number != 0) return;
  std::stable_partition(taker, end, [](const Container& container) {
    return container.number != 0;
  });
}

}  // namespace trireme::client
