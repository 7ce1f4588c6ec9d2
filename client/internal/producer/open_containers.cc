#include "client/internal/producer/open_containers.h"

#include <algorithm>
#include <utility>

namespace trireme::client {

bool OpenContainers::IsTooLarge(const ProducerRecord& record) const {
  return Aggregate().BytesWith(record) > limits_.aggregate_bytes_max;
}

void OpenContainers::Add(UserPut put, const ShardMap::Shard& shard,
                         std::deque<Container>& sealed) {
  // One that lives shorter is not to expire here.
  const absl::Time put_at = put.member.put_at;
  const absl::Time seal_at =
      put_at +
      std::min(limits_.buffered_time_max, (put.member.expires - put_at) / 2);
  auto open = open_.find(shard.range.first);
  const bool has_headers = !put.record.headers.empty();
  if (open == open_.end() || has_headers || !open->second.Join(put, limits_)) {
    if (open != open_.end()) Seal(open, sealed);
    if (has_headers || IsTooLarge(put.record))
      return sealed.emplace_back(std::move(put), shard).Seal();
    open = open_.emplace(shard.range.first, Container(std::move(put), shard))
               .first;
  }
  Container& container = open->second;
  container.seal_at = std::min(container.seal_at, seal_at);
  seal_at_ = std::min(seal_at_, seal_at);
  if (container.members().size() >= limits_.aggregate_records_max) {
    Seal(open, sealed);
  }
}

void OpenContainers::Seal(ByShard::iterator open,
                          std::deque<Container>& sealed) {
  open->second.Seal();
  sealed.push_back(std::move(open->second));
  open_.erase(open);
}

void OpenContainers::SealDue(absl::Time now, std::deque<Container>& sealed) {
  if (now < seal_at_) return;
  seal_at_ = absl::InfiniteFuture();
  for (auto open = open_.begin(); open != open_.end();) {
    const auto here = open++;
    if (here->second.seal_at <= now) {
      Seal(here, sealed);
    } else {
      seal_at_ = std::min(seal_at_, here->second.seal_at);
    }
  }
}

absl::Time OpenContainers::GiveUpExpired(absl::Time now, Outcomes& outcomes) {
  absl::Time expires = absl::InfiniteFuture();
  for (auto open = open_.begin(); open != open_.end();) {
    const auto here = open++;
    if (here->second.GiveUpExpired({now}, absl::OkStatus(), outcomes)) {
      expires = std::min(expires, here->second.expires());
    } else {
      open_.erase(here);
    }
  }
  return expires;
}

}  // namespace trireme::client
