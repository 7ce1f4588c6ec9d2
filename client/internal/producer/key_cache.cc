#include "client/internal/producer/key_cache.h"

#include <utility>

namespace trireme::client {
namespace {

// The length of a pause, in fillings of the cache.
constexpr size_t kSkippedFillings = 31;

}  // namespace

const ShardMap::Shard* KeyCache::ShardOf(absl::string_view partition_key) {
  if (!is_in_use_.test_and_set(std::memory_order_acquire)) {
    const ShardMap::Shard* const shard = FindOrAdd(partition_key);
    is_in_use_.clear(std::memory_order_release);
    if (shard != nullptr) return shard;
  }
  return shards_.ShardOf(partition_key, "");
}

const ShardMap::Shard* KeyCache::FindOrAdd(absl::string_view key) {
  if (skips_left_ > 0) {
    --skips_left_;
    return nullptr;
  }
  if (const auto known = by_key_.find(key); known != by_key_.end()) {
    ++hits_;
    return known->second;
  }
  if (by_key_.size() == kKeysMax || keys_.size() + key.size() > kKeyBytesMax) {
    if (std::exchange(hits_, 0) < by_key_.size())
      skips_left_ = kSkippedFillings * by_key_.size();
    by_key_.clear();
    keys_.clear();
  }
  const absl::string_view kept(keys_.data() + keys_.size(), key.size());
  keys_.append(key.data(), key.size());
  return by_key_[kept] = shards_.ShardOf(key, "");
}

}  // namespace trireme::client
