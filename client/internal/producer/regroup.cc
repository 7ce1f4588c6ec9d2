#include "client/internal/producer/regroup.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "client/hash_key.h"
#include "client/internal/producer/open_containers.h"

namespace trireme::client {
namespace {

std::optional<HashKey> HashKeyOf(const ProducerRecord& record) {
  return client::HashKeyOf(record.partition_key, record.explicit_hash_key);
}

std::deque<Container> Group(std::vector<UserPut> puts, const ShardMap& shards,
                            const AggregationOptions& limits) {
  OpenContainers open(limits, /*numbered=*/false);
  std::deque<Container> grouped;
  uint64_t no_number = 0;
  for (UserPut& put : puts) {
    const std::optional<HashKey> key = HashKeyOf(put.record);
    const ShardMap::Shard* const shard =
        key.has_value() ? shards.ShardOf(*key) : nullptr;
    if (shard == nullptr) {
      grouped.emplace_back(std::move(put));
    } else {
      open.Add(put, *shard, no_number, grouped);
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
  for (Container& container : queue) {
    if (container.number != 0) continue;
    container.number = numbers.TakeReserved();
    if (container.number == 0) break;
  }
  auto taker = queue.begin();
  auto giver = queue.end();
  for (; taker != giver; ++taker) {
    if (taker->number != 0) continue;
    do {
      --giver;
    } while (giver != taker && (giver->number == 0 || giver->may_be_written));
    if (giver == taker) break;
    std::swap(taker->number, giver->number);
  }
  if (taker == queue.end() || taker->number != 0) return;
  std::stable_partition(taker, queue.end(), [](const Container& container) {
    return container.number != 0;
  });
}

}  // namespace trireme::client
