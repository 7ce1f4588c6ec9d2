// A record of the stream on its way there: one user record as it is, or an
// aggregate of several of one shard; and what its Producer knows of it. Owned
// by a lane.
#ifndef TRIREME_CLIENT_INTERNAL_PRODUCER_CONTAINER_H_
#define TRIREME_CLIENT_INTERNAL_PRODUCER_CONTAINER_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "client/hash_key.h"
#include "client/internal/format/aggregation.h"
#include "client/internal/producer/outcomes.h"
#include "client/internal/rpc/shard_map.h"
#include "client/producer_options.h"
#include "client/producer_record.h"

namespace trireme::client {

// A user record that Put was given.
struct UserPut {
  ProducerRecord record;  // Its tag and time to live are the member's.
  Member member;
};

// Errors: InvalidArgument if they exceed a limit.
absl::Status EncodeCheckedHeaders(const std::vector<Header>& headers,
                                  std::string& encoded);

// About what an entry of a request has besides its partition key and data.
inline constexpr uint64_t kEntryFieldBytes = 64;

class Container {
 public:
  struct ShardName {
    std::string shard_id;
    std::string stream_id;
    uint64_t range_digest = 0;
  };

  // `shard`: which it belongs to; lives as long as records of its producer are
  // under way. Null: not known.
  explicit Container(UserPut put, const ShardMap::Shard* shard = nullptr);
  // Others of `shard` may join it, unless it has headers.
  Container(UserPut put, const ShardMap::Shard& shard);

  // Takes the record if the limits allow it.
  bool Join(UserPut& put, const AggregationOptions& limits);
  // About how long its entry of a request is, uncompressed.
  uint64_t EntryBytes() const {
    return kEntryFieldBytes + (is_aggregate() ? aggregate_->bytes() : bytes_);
  }
  // No one joins it any more: one user record alone goes as it is.
  void Seal();

  bool is_aggregate() const { return aggregate_ != nullptr; }
  const absl::InlinedVector<Member, 1>& members() const { return members_; }
  // When the first of those expires whose outcome is not told.
  absl::Time expires() const { return expires_; }
  // The shard that all its members belonged to, and whose shard that is. Empty:
  // not known.
  const std::string& shard_id() const { return made_for_->shard_id; }
  const std::string& stream_id() const { return made_for_->stream_id; }

  bool has_headers() const { return !record_.headers.empty(); }
  void FillEntry(v1::PutRecordsEntry* entry) const;

  // Its partition key alone says where it belongs, and the shard is known.
  bool may_be_batched() const {
    return shard_ != nullptr && record_.explicit_hash_key.empty();
  }
  // Of one that may be batched.
  const ShardMap::Shard* shard() const { return shard_; }
  uint64_t bytes() const { return bytes_; }
  void AppendTo(std::string& encoded_records) const;

  // What is told when it ends with `why`.
  const absl::Status& Error(const absl::Status& why) const {
    return may_be_written ? last_error : why;
  }
  void KeepError(const absl::Status& why) {
    if (!may_be_written) last_error = why;
  }

  // Every member that is not told yet gets the outcome.
  static void Succeed(Container&& container, PutOutcome outcome,
                      Outcomes& outcomes);
  static void Fail(Container&& container, const absl::Status& why,
                   Outcomes& outcomes);
  // Gives up members whose time is over, for `why` unless an attempt has
  // failed. They leave it, unless it may be written: then it stays what it is,
  // for its number stands for that. False when nobody waits for it any more;
  // then it is finished.
  bool GiveUpExpired(const Expiry& expiry, const absl::Status& why,
                     Outcomes& outcomes);
  // Removes the members that were told to have expired. Others must be left.
  void DropTold(Outcomes& outcomes);
  // Leaves it empty.
  std::vector<UserPut> TakePuts();
  // An aggregate's members in two aggregates, which are `alone`; the first one
  // has its number.
  static std::vector<Container> Halve(Container container);
  // It was made for a shard of this stream that is closed now.
  bool IsForClosedShard(const ShardMap& shards) const;
  // It is the same for containers that must be stored in order.
  size_t Chain() const;

  // In exactly-once delivery; it is the container's in all attempts. 0: none,
  // or none yet.
  uint64_t number = 0;
  int attempts = 0;
  absl::Status last_error;
  bool alone = false;  // Shared a request that was refused as a whole.
  // An attempt had an unknown outcome: no later one can say that the record
  // was not written.
  bool may_be_written = false;
  bool met_wrong_shard = false;  // It was rejected, and waits for a new map.
  absl::Time seal_at = absl::InfiniteFuture();  // While others may join it.

 private:
  void AddMember(Member member);
  void PutBack(UserPut put);  // That TakePuts has taken.
  bool GiveUpUnknown(const Expiry& expiry, Outcomes& outcomes);

  const ShardMap::Shard* shard_ = nullptr;  // Of a record that is plain.
  // One of the two.
  ProducerRecord record_;
  std::unique_ptr<Aggregate> aggregate_;

  absl::InlinedVector<Member, 1> members_;  // In order.
  uint64_t bytes_ = 0;
  uint64_t key_bytes_ = 0;  // Of those that joined.
  absl::Time expires_ = absl::InfiniteFuture();
  std::shared_ptr<const ShardName> made_for_;
};

}  // namespace trireme::client

#endif  // TRIREME_CLIENT_INTERNAL_PRODUCER_CONTAINER_H_
