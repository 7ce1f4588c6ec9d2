#include "client/internal/producer/pack.h"

#include <numeric>

#include "proto/common/records/record_headers.h"

namespace trireme::client {

void Pack::NumberFrom(uint64_t first) {
  numbers_.resize(members_.size());
  std::iota(numbers_.begin(), numbers_.end(), first);
}

void Pack::CountWaits(absl::Time now, TimeSummary& waits) const {
  // Most records have the time of the one before them.
  for (size_t first = 0, end = 0; first < count(); first = end) {
    const absl::Time put_at = members_[first].put_at;
    while (end < count() && members_[end].put_at == put_at) ++end;
    waits.count += end - first;
    waits.total += (now - put_at) * static_cast<int64_t>(end - first);
    waits.max = std::max(waits.max, now - put_at);
  }
}

void Pack::Clear() {
  encoded_.clear();
  members_.clear();
  numbers_.clear();
  expires_ = absl::InfiniteFuture();
  has_headers_ = false;
}

std::vector<Container> Pack::ToContainers() && {
  std::vector<Container> containers;
  containers.reserve(members_.size());
  absl::string_view rest = encoded_;
  PlainRecord record;
  for (size_t i = 0; TakePlainRecord(&rest, &record); ++i) {
    UserPut put{{std::string(record.partition_key), std::string(record.data)},
                std::move(members_[i])};
    for (HeaderView header; TakeHeader(&record.headers, &header);) {
      put.record.headers.push_back(
          {std::string(header.name), std::string(header.value)});
    }
    containers.emplace_back(std::move(put), shard_).number =
        numbers_.empty() ? 0 : numbers_[i];
  }
  return containers;
}

}  // namespace trireme::client
