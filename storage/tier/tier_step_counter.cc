#include "storage/tier/tier_step_counter.h"

#include <deque>
#include <utility>

#include "storage/base/status_macros.h"
#include "storage/tier/tier_frame.h"

namespace trireme {
namespace {

// A shorter wait would make the cache take the store for stalled.
constexpr absl::Duration kCountedFrameWait = absl::Seconds(3);
// What is requested at a time of each object.
constexpr uint64_t kCountedAheadBytes = 4 * kTierFrameBytes;
constexpr size_t kCountedAheadObjects = 8;
constexpr size_t kUnfinishedCountsMax = 4;

}  // namespace

void TierStepCounter::Count(std::span<const TierObjectId> ids,
                            absl::FunctionRef<bool()> has_time) {
  if (reader_->cache() == nullptr) return;
  std::deque<Job> jobs;
  for (bool continues = true; continues;) {
    for (; !ids.empty() && jobs.size() < kCountedAheadObjects && has_time();
         ids = ids.subspan(1)) {
      if (Find(ids.front()) != nullptr) continue;
      RequestFrames(&jobs.emplace_back(Begin(ids.front())));
    }
    if (jobs.empty()) return;
    const absl::Status counted = Run(&jobs.front(), has_time);
    continues = counted.ok() || IsTierDamage(counted);
    End(std::move(jobs.front()));
    jobs.pop_front();
  }
  for (Job& job : jobs) End(std::move(job));
}

TierStepCounter::Job TierStepCounter::Begin(const TierObjectId& id) {
  Job job;
  job.id = id;
  const auto object = reader_->index().Find(id).value_or(std::nullopt);
  if (!object.has_value()) return job;
  for (const TierRange& range : object->ranges) {
    for (const TierFrame& frame : range.frames)
      job.frames.push_back({object->name(), range.log, frame});
  }
  const absl::MutexLock lock(&mu_);
  if (auto earlier = unfinished_.extract(id))
    job.progress = std::move(earlier.mapped());
  job.requested_count = job.progress.frame_count;
  return job;
}

void TierStepCounter::RequestFrames(Job* job) const {
  const size_t from = job->requested_count;
  for (uint64_t bytes = 0;
       bytes < kCountedAheadBytes && job->requested_count < job->frames.size();)
    bytes += job->frames[job->requested_count++].frame.expanded_bytes;
  reader_->ReadAhead(
      std::span(job->frames).subspan(from, job->requested_count - from));
}

absl::Status TierStepCounter::Run(Job* job,
                                  absl::FunctionRef<bool()> has_time) const {
  Progress& progress = job->progress;
  const StreamPlace& place = job->id.place;
  for (; progress.frame_count < job->frames.size(); ++progress.frame_count) {
    if (!has_time())
      return absl::DeadlineExceededError("no time is left to count objects");
    if (progress.frame_count == job->requested_count) RequestFrames(job);
    const PlacedFrame& frame = job->frames[progress.frame_count];
    ASSIGN_OR_RETURN(const TierCache::Blocks blocks,
                     reader_->cache()->Await(frame, kCountedFrameWait,
                                             /*is_patient=*/false));
    reader_->cache()->Drop(frame);
    const absl::Status read = ForEachTierBlock(
        {place.group, {place.stream, frame.log}}, *blocks, /*from=*/0,
        [&](const StoredBlock& block) {
          progress.steps.Add(block.stored.arrival_ms,
                             kBlockHeaderBytes + block.batch_bytes);
          return true;
        });
    if (read.ok()) continue;
    progress = {};  // It has a part of the frame.
    return read;
  }
  return absl::OkStatus();
}

void TierStepCounter::End(Job job) {
  if (job.progress.frame_count == 0) return;
  if (job.progress.frame_count == job.frames.size()) {
    const auto steps = std::make_shared<const std::vector<SizeStep>>(
        job.progress.steps.Take());
    return counted_.Put(job.id, steps, steps->size() * sizeof(SizeStep));
  }
  const absl::MutexLock lock(&mu_);
  if (unfinished_.size() >= kUnfinishedCountsMax)
    unfinished_.erase(unfinished_.begin());
  // Another thread may have counted the same object meanwhile.
  Progress& kept = unfinished_[job.id];
  if (kept.frame_count < job.progress.frame_count)
    kept = std::move(job.progress);
}

}  // namespace trireme
