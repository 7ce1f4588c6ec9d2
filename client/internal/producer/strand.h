// Strand is the records of one replication group in a producer's lane, from Put
// until they are answered. What fails of them is sent again before anything
// that was put later, once all that was sent is answered; the other groups'
// records go on meanwhile.
//
// Owned by a lane, under its lock.
#ifndef TRIREME_CLIENT_INTERNAL_PRODUCER_STRAND_H_
#define TRIREME_CLIENT_INTERNAL_PRODUCER_STRAND_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <set>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/status/status.h"
#include "absl/time/time.h"
#include "client/internal/producer/container.h"
#include "client/internal/producer/open_containers.h"
#include "client/internal/producer/outcomes.h"
#include "client/internal/producer/pack.h"
#include "client/internal/producer/producer_shared.h"
#include "client/internal/rpc/backoff.h"
#include "client/internal/rpc/shard_map.h"

namespace trireme::client {

// What waits to be sent.
struct Backlog {
  size_t records = 0;
  uint64_t bytes = 0;                          // Of their entries, about.
  absl::Time put_at = absl::InfiniteFuture();  // The oldest one.
  bool has_aggregate = false;
};

struct LinkProgress {
  absl::Time at;          // When a record of any strand was last written.
  absl::Duration upload;  // It extends the delivery timeout.
};

// A record that Put has checked, and whose bytes are acquired from the budget.
struct NewRecord {
  ProducerRecord& record;
  PutCallback& done;
  absl::string_view headers;  // Those of the record, encoded.
  absl::Time coarse_now;      // Up to one tick of the kernel's clock ago.
  ByteBudget::Half half = 0;
  const ShardMap::Shard* shard = nullptr;  // Null: not known.
  uint64_t number = 0;                     // If it gets one at Put.

  // Takes the callback.
  Member ToMember(absl::Time put_at, absl::Duration delivery_timeout) const;
};

class Strand {
 public:
  explicit Strand(ProducerShared& shared);

  // Returns when it expires.
  absl::Time Add(const NewRecord& added);
  // What others could join, and has waited long enough for them.
  void SealDue(absl::Time now) { open_.SealDue(now, queue_); }
  absl::Time seal_at() const { return open_.seal_at(); }

  // Nothing waits to be sent, for the first time or again.
  bool is_empty() const {
    return queue_.empty() && packs_.empty() && failed_.empty();
  }
  // Something waits, and nothing has to come before it.
  bool MaySend() const {
    return next_container() != nullptr || next_pack() != nullptr;
  }
  // It may be sent now.
  bool IsReady() const;
  // When the next record was put. There must be one.
  absl::Time next_put_at() const {
    return queue_.empty() ? packs_.front().members().front().put_at
                          : queue_.front().members().front().put_at;
  }
  // Adds what waits, if it is ready.
  void AddTo(Backlog& backlog) const;
  // What may be sent next is one of these; null: it is not.
  const Container* next_container() const {
    if (queue_.empty() || !failed_.empty()) return nullptr;
    return IsToBePlaced(queue_.front()) ? nullptr : &queue_.front();
  }
  const Pack* next_pack() const {
    if (!queue_.empty() || !failed_.empty()) return nullptr;
    return packs_.empty() ? nullptr : &packs_.front();
  }
  // The next one, which is sent, goes to the back of `sent`. False if it needs
  // numbers, and there are none.
  bool MoveTo(std::vector<Container>& sent);
  bool MoveTo(std::vector<Pack>& sent);

  // Call it before a request takes records of this strand.
  void BeginRequest() {
    if (unanswered_ == 0) last_sent_.clear();
  }
  // The after_number of the records `first` to `last` of a chain, which are
  // sent now; 0: none. `oldest` is the producer's oldest unsettled number.
  uint64_t Follow(size_t chain, uint64_t first, uint64_t last, uint64_t oldest);

  // Some of its records have been written.
  void OnProgress(absl::Time now);
  // A response has failed one of them.
  void OnRejected() { is_rejected_ = true; }
  // So many that were sent are answered, or lost; what failed of their request
  // came back by Repeat before.
  void OnAnswered(size_t records = 1);
  // In the order of sending.
  void Repeat(Container container);
  // What failed is in front of the queue again.
  void Requeue();

  // When Resume has something to do.
  absl::Time resumes_at() const;
  // Begins the pause before what failed is sent again, or ends it: then true,
  // and PlaceAll comes next.
  bool Resume(absl::Time now);

  // PlaceAll needs to know the shards.
  bool NeedsShards() const;
  // For what Resume has put in the queue: finds what is sent in the place of
  // aggregates that were made for other shards than there are now, if `shards`
  // is not null, and gives numbers to those that have none. What cannot be
  // placed yet stays so.
  void PlaceAll(const ShardMap* shards);

  // Gives up what has expired, for `why` unless an attempt has failed. Returns
  // when others will.
  absl::Time GiveUpExpired(absl::Time now, const LinkProgress& lane,
                           const absl::Status& why, Outcomes& outcomes);
  void FailAll(const absl::Status& why, Outcomes& outcomes);

 private:
  absl::Time AddToPack(const NewRecord& added);
  // What waits in packs goes on in containers.
  void Unpack();
  // Up to when records without a time to live wait, as far as is known.
  absl::Time PatientUntil(absl::Time now, const LinkProgress& lane) const;
  // All that was sent is answered, and what failed is in the queue.
  bool MayPlace() const { return unanswered_ == 0 && failed_.empty(); }
  // By PlaceAll, before it is sent.
  bool IsToBePlaced(const Container& container) const {
    return container.met_wrong_shard ||
           (shared_.is_numbered() && container.number == 0 &&
            container.attempts > 0);
  }
  std::deque<Container> Place(Container container, const ShardMap& shards,
                              bool* may_regroup) const;

  ProducerShared& shared_;
  OpenContainers open_;
  std::deque<Container> queue_;
  std::deque<Pack> packs_;  // They come after the queue, oldest first.
  // The newest pack of each shard that has one.
  absl::flat_hash_map<const ShardMap::Shard*, Pack*> open_packs_;
  size_t packed_records_ = 0;
  uint64_t packed_bytes_ = 0;
  // To be sent again, oldest first. While there are any, nothing new is sent.
  std::vector<Container> failed_;
  size_t unanswered_ = 0;
  bool has_failed_ = false;  // Since the last request that succeeded.
  absl::Status cause_;       // Of the newest such failure.
  // The last number that was sent of each chain, since all were answered.
  absl::flat_hash_map<size_t, uint64_t> last_sent_;
  // The numbers that expired while an attempt might still write them.
  std::set<uint64_t> abandoned_;
  absl::Time progressed_at_ = absl::InfinitePast();
  bool is_rejected_ = false;       // Since then.
  bool has_time_to_live_ = false;  // Any of its records ever had one.
  Backoff backoff_ = JitteredBackoff();
  bool pauses_ = false;
  absl::Time resumes_at_ = absl::InfinitePast();
};

}  // namespace trireme::client

#endif  // TRIREME_CLIENT_INTERNAL_PRODUCER_STRAND_H_
