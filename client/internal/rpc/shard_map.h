// Which shard and replication group a record belongs to: the shards of a stream
// by hash key range, as one listing had them. A value; read by any thread.
#ifndef TRIREME_CLIENT_INTERNAL_RPC_SHARD_MAP_H_
#define TRIREME_CLIENT_INTERNAL_RPC_SHARD_MAP_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/strings/string_view.h"
#include "client/hash_key.h"
#include "trireme/v1/streams.pb.h"

namespace trireme::client {

class ShardMap {
 public:
  // `listed`: all shards of a stream.
  explicit ShardMap(const v1::ListShardsResponse& listed);

  struct Shard {
    std::string stream_id;
    std::string id;
    HashKeyRange range;
    uint32_t group = 0;
    uint64_t range_digest = 0;
  };
  // Another one of the stream's name has another.
  const std::string& stream_id() const { return stream_id_; }
  // Those that open shards belong to, ascending.
  const std::vector<uint32_t>& groups() const { return groups_; }
  size_t open_shards() const { return open_.size(); }
  // The open shard that has the key; null: none has. Lives as long as the map.
  const Shard* ShardOf(HashKey key) const;
  // By the explicit hash key, or by the partition key's MD5 if that is empty.
  // Also null when the hash key is malformed.
  const Shard* ShardOf(absl::string_view partition_key,
                       absl::string_view explicit_hash_key) const;
  // That shard's group.
  std::optional<uint32_t> GroupOf(absl::string_view partition_key,
                                  absl::string_view explicit_hash_key) const;
  // A closed shard's too.
  std::optional<uint32_t> GroupOfShard(absl::string_view shard_id) const;

 private:
  std::string stream_id_;
  std::vector<Shard> open_;      // By their first hash key.
  std::vector<HashKey> starts_;  // Those keys.
  std::vector<uint32_t> groups_;
  absl::flat_hash_map<std::string, uint32_t> group_by_id_;  // Closed ones too.
};

}  // namespace trireme::client

#endif  // TRIREME_CLIENT_INTERNAL_RPC_SHARD_MAP_H_
