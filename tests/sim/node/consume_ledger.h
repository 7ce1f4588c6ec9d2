// ConsumeLedger checks what Consume promises to one consumer group, or to one
// reader without a group. It outlives their clients, which are killed.
#ifndef TRIREME_TESTS_SIM_NODE_CONSUME_LEDGER_H_
#define TRIREME_TESTS_SIM_NODE_CONSUME_LEDGER_H_

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "tests/sim/node/scene.h"

namespace trireme::sim {

class ConsumeLedger {
 public:
  // The counter of the lease that a client believes it may use right now.
  using Belief = std::function<std::optional<uint64_t>(ShardIndex)>;

  // All pointers must outlive it.
  ConsumeLedger(Scene* scene, StreamLedger* stream, Receipts* processed,
                bool is_group)
      : scene_(*scene),
        stream_(*stream),
        processed_(*processed),
        is_group_(is_group) {}

  StreamLedger& stream() { return stream_; }
  Receipts& processed() { return processed_; }

  void AddClient(const std::string& name, Belief belief) {
    beliefs_[name] = std::move(belief);
  }
  void RemoveClient(const std::string& name) { beliefs_.erase(name); }

  // Any worker of the group has learned that it holds the lease.
  void NoteLease(const std::string& worker, ShardIndex shard, uint64_t counter);
  // Checks that reading does not start before what is known to be stored.
  void CheckStart(ShardIndex shard, uint64_t counter,
                  const std::string& position);
  void NoteStored(ShardIndex shard, uint64_t counter,
                  const std::string& position);
  // Checks that a lease is not lost while the client may still use it.
  void CheckLoss(const std::string& worker, ShardIndex shard,
                 const std::string& reason);

  // `called_at` is when the call that has brought the record was opened.
  void Process(const std::string& worker, const EncodedRecord& record,
               Micros called_at);
  void NoteExpiredRecords(ShardIndex shard) { told_of_gap_.insert(shard); }

  // SkipRecord is about to be called for the record, and then has succeeded.
  void BeginSkip(const Place& place);
  void EndSkip(const Place& place) { skips_[place] = scene_.now(); }
  bool MayBeSkipped(const Place& place) const { return skips_.contains(place); }

  // Checks that all records that were acknowledged before `time` are processed.
  void CheckComplete(absl::string_view claim, std::optional<ShardIndex> shard,
                     Micros time);
  // Checks that exactly those that arrived before `until` are processed.
  void CheckEndsAt(absl::Time until);

 private:
  struct Grant {
    uint64_t counter = 0;
    std::string to;  // A worker, or a position.
  };

  void CheckFencing(const std::string& worker, ShardIndex shard);
  void CheckOrder(const Place& place, absl::string_view key);
  void Fail(absl::string_view checker, absl::string_view what);

  Scene& scene_;
  StreamLedger& stream_;
  Receipts& processed_;
  const bool is_group_;
  std::map<std::string, Belief> beliefs_;
  std::map<ShardIndex, Grant> owners_;
  std::map<ShardIndex, Grant> checkpoints_;
  std::map<Place, std::optional<Micros>> skips_;  // With the time of success.
  std::set<ShardIndex> told_of_gap_;              // Since the last record.
};

}  // namespace trireme::sim

#endif  // TRIREME_TESTS_SIM_NODE_CONSUME_LEDGER_H_
