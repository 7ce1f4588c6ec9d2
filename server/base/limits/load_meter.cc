#include "server/base/limits/load_meter.h"

#include <utility>

#include "server/base/encryption/record_encryption.h"
#include "storage/base/record.h"

namespace trireme {
namespace {

constexpr int64_t kSliceMs = 5'000;
const int64_t kWindowMs = absl::ToInt64Milliseconds(LoadMeter::kWindow);
const int64_t kInterestMs = absl::ToInt64Milliseconds(LoadMeter::kInterest);

}  // namespace

void LoadMeter::Look(std::span<const StreamId> streams, int64_t now_ms) {
  absl::MutexLock lock(&mu_);
  for (const StreamId stream : streams) {
    interests_.try_emplace(stream, Interest{now_ms, now_ms})
        .first->second.last_ms = now_ms;
  }
  Prune(now_ms);
}

void LoadMeter::Prune(int64_t now_ms) {
  pruned_ms_ = now_ms;
  absl::erase_if(interests_, [now_ms](const auto& interest) {
    return interest.second.last_ms < now_ms - kInterestMs;
  });
  absl::erase_if(meters_, [&](const auto& meter) {
    mu_.AssertHeld();
    // Shards that nothing was written to for long are forgotten too.
    return !interests_.contains(meter.first.stream) ||
           meter.second.slices.back().begin_ms + kSliceMs < now_ms - kWindowMs;
  });
  measures_ = !interests_.empty();
}

absl::Duration LoadMeter::SeenFor(StreamId stream, int64_t now_ms) const {
  absl::MutexLock lock(&mu_);
  const auto interest = interests_.find(stream);
  if (interest == interests_.end()) return absl::ZeroDuration();
  return absl::Milliseconds(now_ms - interest->second.since_ms);
}

ShardLoad LoadMeter::LoadOf(ShardKey shard, int64_t now_ms) const {
  ShardLoad load;
  uint64_t bytes = 0;
  uint64_t records = 0;
  absl::MutexLock lock(&mu_);
  const auto found = meters_.find(shard);
  if (found == meters_.end()) return load;
  for (const Slice& slice : found->second.slices) {
    if (slice.begin_ms < now_ms - kWindowMs) continue;
    bytes += slice.bytes;
    records += slice.records;
    load.samples.insert(load.samples.end(), slice.samples.begin(),
                        slice.samples.end());
  }
  const double seconds = absl::ToDoubleSeconds(kWindow);
  load.bytes_per_second = static_cast<double>(bytes) / seconds;
  load.records_per_second = static_cast<double>(records) / seconds;
  return load;
}

void LoadMeter::OnApplied(const CommittedEntry&, const ApplyResult& result) {
  if (!measures_ || result.batches.empty()) return;
  absl::MutexLock lock(&mu_);
  if (result.stamp_ms >= pruned_ms_ + kInterestMs) Prune(result.stamp_ms);
  for (const AppliedBatch& applied : result.batches) {
    const ShardBatch& batch = applied.written;
    if (!applied.status.ok() || !interests_.contains(batch.shard.stream))
      continue;
    Add(batch, result.stamp_ms, &meters_[batch.shard]);
  }
}

void LoadMeter::OnStateReplaced(GroupId) {}

void LoadMeter::Add(const ShardBatch& batch, int64_t stamp_ms,
                    Meter* meter) const {
  std::deque<Slice>& slices = meter->slices;
  if (slices.empty() || stamp_ms >= slices.back().begin_ms + kSliceMs)
    slices.push_back({stamp_ms, 0, 0, {}});
  while (slices.front().begin_ms < stamp_ms - kWindowMs - kSliceMs)
    slices.pop_front();
  Slice& slice = slices.back();
  std::string expanded;
  const absl::StatusOr<absl::string_view> records = batch.Records(&expanded);
  if (!records.ok()) return;  // The batch's readers report the error.
  RecordDecryptor decryptor(keys_, batch.shard.stream);
  RecordBatchReader reader(*records);
  RecordView record;
  while (reader.Next(&record)) {
    const uint64_t bytes = ContentBytes(record);
    slice.bytes += bytes;
    ++slice.records;
    meter->bytes_unsampled += bytes;
    ++meter->records_unsampled;
    if (meter->bytes_unsampled < kSampleBytes &&
        meter->records_unsampled < kSampleRecords)
      continue;
    meter->bytes_unsampled = 0;
    meter->records_unsampled = 0;
    if (record.is_sealed) {
      // One that nobody can open here says nothing.
      if (keys_ == nullptr) continue;
      const auto found = decryptor.Open(record);
      if (!found.ok()) continue;
      record = *found;
    }
    slice.samples.push_back(HashPartitionKey(record.partition_key));
  }
}

}  // namespace trireme
