// KeyCache remembers the shards of partition keys, because MD5 costs as much as
// the rest of a put. When it is full, it starts again. If most keys were new
// until then, it first pauses, so that unique keys cost almost nothing more.
//
// Owned by a Producer. Any thread: one that finds it in use goes without it.
#ifndef TRIREME_CLIENT_INTERNAL_PRODUCER_KEY_CACHE_H_
#define TRIREME_CLIENT_INTERNAL_PRODUCER_KEY_CACHE_H_

#include <atomic>
#include <cstddef>
#include <string>

#include "absl/container/flat_hash_map.h"
#include "absl/strings/string_view.h"
#include "client/internal/rpc/shard_map.h"

namespace trireme::client {

class KeyCache {
 public:
  static constexpr size_t kKeysMax = 28'000;
  static constexpr size_t kKeyBytesMax = 1 << 20;

  // `shards` must outlive it.
  explicit KeyCache(const ShardMap& shards) : shards_(shards) {
    keys_.reserve(kKeyBytesMax);
  }

  // Null: no open shard has the key.
  const ShardMap::Shard* ShardOf(absl::string_view partition_key);

 private:
  const ShardMap::Shard* FindOrAdd(absl::string_view key);

  // Set at construction.
  const ShardMap& shards_;

  // The thread that has set the flag owns the rest.
  std::atomic_flag is_in_use_;
  std::string keys_;  // It never moves, because the map points into it.
  absl::flat_hash_map<absl::string_view, const ShardMap::Shard*> by_key_;
  size_t hits_ = 0;
  size_t skips_left_ = 0;
};

}  // namespace trireme::client

#endif  // TRIREME_CLIENT_INTERNAL_PRODUCER_KEY_CACHE_H_
