#include "server/base/limits/written_streams.h"

#include <utility>

namespace trireme {

void WrittenStreams::Measure(absl::Duration now) {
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

WrittenStreams::Rates WrittenStreams::rates() const {
  absl::MutexLock lock(&mu_);
  return rates_;
}

bool WrittenStreams::has_rates() const {
  absl::MutexLock lock(&mu_);
  return has_rates_;
}

uint64_t WrittenStreams::TotalBytesOf(StreamId stream) const {
  absl::MutexLock lock(&mu_);
  const auto found = written_.find(stream);
  return found == written_.end() ? 0 : found->second.total_bytes;
}

void WrittenStreams::OnApplied(const CommittedEntry& /*entry*/,
                               const ApplyResult& result) {
  if (result.batches.empty() || result.stamp_ms < first_stamp_ms_) return;
  absl::MutexLock lock(&mu_);
  for (const AppliedBatch& applied : result.batches) {
    if (!applied.status.ok()) continue;
    Written& written = written_[applied.written.shard.stream];
    written.bytes += applied.written.record_bytes();
    written.total_bytes += applied.written.record_bytes();
    written.records += applied.written.record_count;
  }
}

}  // namespace trireme
