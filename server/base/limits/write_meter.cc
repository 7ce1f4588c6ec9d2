#include "server/base/limits/write_meter.h"

#include <algorithm>
#include <utility>

namespace trireme {
namespace {

const int64_t kPeriodMs = absl::ToInt64Milliseconds(WriteMeter::kPeriod);
// A shorter time says too little.
constexpr int64_t kMeasuredMsMin = 1'000;

}  // namespace

void WriteMeter::OnApplied(const CommittedEntry& /*entry*/,
                           const ApplyResult& result) {
  if (result.batches.empty()) return;
  absl::MutexLock lock(&mu_);
  if (!first_ms_) first_ms_ = result.stamp_ms;
  // Groups are not in step: one that is behind counts in the newest period.
  const int64_t number = result.stamp_ms / kPeriodMs;
  if (number > now_.number) before_ = std::exchange(now_, Period{number, {}});
  for (const AppliedBatch& applied : result.batches) {
    const ShardBatch& written = applied.written;
    if (!applied.status.ok() || written.record_count == 0) continue;
    const size_t bytes = written.record_bytes();
    now_.taken[written.shard] += bytes + written.record_count * kRecordCost;
    if (result.stamp_ms < first_stamp_ms_) continue;
    Written& stream = written_[written.shard.stream];
    stream.bytes += bytes;
    stream.total_bytes += bytes;
    stream.records += written.record_count;
  }
}

absl::flat_hash_map<ShardKey, double> WriteMeter::Loads(int64_t now_ms) const {
  absl::flat_hash_map<ShardKey, double> loads;
  absl::MutexLock lock(&mu_);
  if (!first_ms_) return loads;
  const int64_t oldest = now_ms / kPeriodMs - 1;
  const int64_t begin_ms = std::max(*first_ms_, oldest * kPeriodMs);
  const double seconds =
      static_cast<double>(std::max(now_ms - begin_ms, kMeasuredMsMin)) / 1000;
  for (const Period* period : {&before_, &now_}) {
    if (period->number < oldest) continue;
    for (const auto& [log, taken] : period->taken)
      loads[log] += static_cast<double>(taken) / seconds;
  }
  return loads;
}

void WriteMeter::Measure(absl::Duration now) {
  absl::MutexLock lock(&mu_);
  rates_.clear();
  const std::optional<absl::Duration> before = std::exchange(measured_, now);
  if (!before.has_value()) return written_.clear();
  has_rates_ = true;
  const double seconds = absl::ToDoubleSeconds(now - *before);
  for (auto& [stream, written] : written_) {
    rates_[stream] = {static_cast<double>(written.bytes) / seconds,
                      static_cast<double>(written.records) / seconds};
    if (written.records > 0) written.last = now;
    written.bytes = 0;
    written.records = 0;
  }
  absl::erase_if(written_, [now](const auto& one) {
    return now - one.second.last >= kKept;
  });
}

WriteMeter::Rates WriteMeter::rates() const {
  absl::MutexLock lock(&mu_);
  return rates_;
}

bool WriteMeter::has_rates() const {
  absl::MutexLock lock(&mu_);
  return has_rates_;
}

uint64_t WriteMeter::TotalBytesOf(StreamId stream) const {
  absl::MutexLock lock(&mu_);
  const auto found = written_.find(stream);
  return found == written_.end() ? 0 : found->second.total_bytes;
}

}  // namespace trireme
