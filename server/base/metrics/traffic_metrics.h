// TrafficMetrics counts what goes into streams and out of them through this
// node: what CloudWatch tells of Kinesis, by stream, shard and consumer. The
// node that takes a call counts it, so that sums over nodes are right.
//
// Owned by the Broker; thread-safe. Nothing survives a crash.
#ifndef TRIREME_SERVER_BASE_METRICS_TRAFFIC_METRICS_H_
#define TRIREME_SERVER_BASE_METRICS_TRAFFIC_METRICS_H_

#include <cstdint>
#include <string>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/container/flat_hash_map.h"
#include "absl/functional/function_ref.h"
#include "absl/strings/string_view.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "storage/base/ids.h"

namespace trireme {

struct Flow {
  uint64_t records = 0;
  uint64_t bytes = 0;           // Data and partition keys.
  uint64_t throttled = 0;       // Records that were put, or reads.
  uint64_t skips = 0;           // Reads that passed over expired records.
  uint64_t reused_numbers = 0;  // Duplicates with other content.

  Flow& operator+=(const Flow& more) {
    records += more.records;
    bytes += more.bytes;
    throttled += more.throttled;
    skips += more.skips;
    reused_numbers += more.reused_numbers;
    return *this;
  }
};

// The largest of the last minute or two. Older ones are forgotten.
class RecentMost {
 public:
  static constexpr absl::Duration kPeriod = absl::Minutes(1);

  void Add(absl::Duration value, absl::Time now);
  absl::Duration At(absl::Time now) const;
  // Nothing was added in that time.
  bool IsForgotten(absl::Time now) const { return now - since_ >= 2 * kPeriod; }

 private:
  absl::Duration now_most_;
  absl::Duration last_most_;
  absl::Time since_ = absl::InfinitePast();
};

struct Traffic {
  Flow in;
  Flow out;
  // Of the records that were compressed before their encryption.
  uint64_t compression_in = 0;
  uint64_t compression_out = 0;
  RecentMost behind;  // How far readers were behind the newest record.
};

class TrafficMetrics {
 public:
  using ConsumerKey = std::pair<StreamId, std::string>;

  void AddPut(ShardKey shard, const Flow& flow);
  void AddCompression(StreamId stream, uint64_t bytes_in, uint64_t bytes_out);
  // `consumer`: that is registered; empty: anybody.
  void AddRead(ShardKey shard, absl::string_view consumer, const Flow& flow,
               absl::Duration behind, absl::Time now);

  struct Counts {
    absl::flat_hash_map<StreamId, Traffic> streams;
    absl::flat_hash_map<ShardKey, Traffic> shards;
    absl::flat_hash_map<ConsumerKey, Traffic> consumers;
  };
  Counts Read() const {
    absl::MutexLock lock(&mu_);
    return counts_;
  }
  // Of streams that are gone.
  void Forget(absl::FunctionRef<bool(StreamId)> is_gone);
  void ForgetShards(absl::FunctionRef<bool(ShardKey)> is_gone);
  void ForgetConsumers(absl::FunctionRef<bool(const ConsumerKey&)> is_gone);

 private:
  mutable absl::Mutex mu_;
  Counts counts_ ABSL_GUARDED_BY(mu_);
};

}  // namespace trireme

#endif  // TRIREME_SERVER_BASE_METRICS_TRAFFIC_METRICS_H_
