#include "server/base/metrics/traffic_metrics.h"

#include <algorithm>

namespace trireme {

void RecentMost::Add(absl::Duration value, absl::Time now) {
  if (now - since_ >= kPeriod || now < since_) {
    last_most_ = now - since_ < 2 * kPeriod ? now_most_ : absl::ZeroDuration();
    now_most_ = absl::ZeroDuration();
    since_ = now;
  }
  now_most_ = std::max(now_most_, value);
}

absl::Duration RecentMost::At(absl::Time now) const {
  const absl::Duration age = now - since_;
  if (age < kPeriod) return std::max(now_most_, last_most_);
  return age < 2 * kPeriod ? now_most_ : absl::ZeroDuration();
}

void TrafficMetrics::AddPut(ShardKey shard, const Flow& flow) {
  absl::MutexLock lock(&mu_);
  counts_.shards[shard].in += flow;
  counts_.streams[shard.stream].in += flow;
}

void TrafficMetrics::AddCompression(StreamId stream, uint64_t bytes_in,
                                    uint64_t bytes_out) {
  absl::MutexLock lock(&mu_);
  Traffic& traffic = counts_.streams[stream];
  traffic.compression_in += bytes_in;
  traffic.compression_out += bytes_out;
}

void TrafficMetrics::AddRead(ShardKey shard, absl::string_view consumer,
                             const Flow& flow, absl::Duration behind,
                             absl::Time now) {
  const auto add = [&](Traffic* traffic) {
    traffic->out += flow;
    traffic->behind.Add(behind, now);
  };
  absl::MutexLock lock(&mu_);
  add(&counts_.shards[shard]);
  add(&counts_.streams[shard.stream]);
  if (consumer.empty()) return;
  add(&counts_.consumers[ConsumerKey(shard.stream, consumer)]);
}

void TrafficMetrics::Forget(absl::FunctionRef<bool(StreamId)> is_gone) {
  absl::MutexLock lock(&mu_);
  absl::erase_if(counts_.streams,
                 [&](const auto& one) { return is_gone(one.first); });
  absl::erase_if(counts_.shards,
                 [&](const auto& one) { return is_gone(one.first.stream); });
  absl::erase_if(counts_.consumers,
                 [&](const auto& one) { return is_gone(one.first.first); });
}

void TrafficMetrics::ForgetShards(absl::FunctionRef<bool(ShardKey)> is_gone) {
  absl::MutexLock lock(&mu_);
  absl::erase_if(counts_.shards,
                 [&](const auto& one) { return is_gone(one.first); });
}

void TrafficMetrics::ForgetConsumers(
    absl::FunctionRef<bool(const ConsumerKey&)> is_gone) {
  absl::MutexLock lock(&mu_);
  absl::erase_if(counts_.consumers,
                 [&](const auto& one) { return is_gone(one.first); });
}

}  // namespace trireme
