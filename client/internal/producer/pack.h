// Pack is records of one shard, encoded as they are sent, on their first way to
// the stream. They wait, are sent and are answered together, as one batch: a
// Container each costs allocations and moves for every record. When anything
// else is to become of one of them, a retry or the end of its time, all are
// made containers.
//
// Owned by a lane.
#ifndef TRIREME_CLIENT_INTERNAL_PRODUCER_PACK_H_
#define TRIREME_CLIENT_INTERNAL_PRODUCER_PACK_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "absl/time/time.h"
#include "client/internal/producer/container.h"
#include "client/internal/producer/outcomes.h"
#include "client/internal/rpc/shard_map.h"
#include "proto/common/records/plain_record.h"

namespace trireme::client {

// Readers get a batch as it is stored only if it fits one event of 1 MiB. A
// larger record is a batch of its own.
inline constexpr uint64_t kBatchBytesMax = 512 << 10;

inline uint64_t EncodedBytes(uint64_t record_bytes) {
  return sizeof(RecordPrefix) + record_bytes;
}

class Pack {
 public:
  // Of an empty one. The shard must outlive its records.
  void set_shard(const ShardMap::Shard* shard) { shard_ = shard; }
  // `number` is 0 for all of its records, or for none.
  void Add(const PlainRecord& record, Member&& member, uint64_t number) {
    AppendPlainRecord(record, &encoded_);
    has_headers_ |= !record.headers.empty();
    expires_ = std::min(expires_, member.expires);
    members_.push_back(std::move(member));
    if (number != 0) numbers_.push_back(number);
  }
  void NumberFrom(uint64_t first);
  // Adds how long each record has waited until `now`.
  void CountWaits(absl::Time now, TimeSummary& waits) const;
  // Keeps its memory.
  void Clear();

  const ShardMap::Shard* shard() const { return shard_; }
  size_t count() const { return members_.size(); }
  const std::string& encoded() const { return encoded_; }
  std::span<Member> members() { return members_; }
  std::span<const Member> members() const { return members_; }
  std::span<const uint64_t> numbers() const { return numbers_; }
  bool has_headers() const { return has_headers_; }
  // When the first of them does.
  absl::Time expires() const { return expires_; }
  size_t used_bytes() const {
    return encoded_.size() + members_.size() * sizeof(Member);
  }
  size_t allocated_bytes() const {
    return encoded_.capacity() + members_.capacity() * sizeof(Member);
  }

  std::vector<Container> ToContainers() &&;

 private:
  const ShardMap::Shard* shard_ = nullptr;
  std::string encoded_;
  std::vector<Member> members_;
  std::vector<uint64_t> numbers_;
  absl::Time expires_ = absl::InfiniteFuture();
  bool has_headers_ = false;
};

}  // namespace trireme::client

#endif  // TRIREME_CLIENT_INTERNAL_PRODUCER_PACK_H_
