#include "replication/log_writer.h"

#include <utility>

#include "absl/time/clock.h"
#include "proto/common/check.h"

namespace trireme {

void LogWriter::Submit(LogBatch batch) {
  {
    absl::MutexLock lock(&mu_);
    CHECK(!batch_.has_value(), "a batch is already being written");
    batch_ = std::move(batch);
  }
  on_work_();
}

bool LogWriter::HasWork() const {
  absl::MutexLock lock(&mu_);
  return batch_.has_value();
}

bool LogWriter::RunOnce() {
  LogBatch batch;
  {
    absl::MutexLock lock(&mu_);
    if (!batch_.has_value()) return false;
    batch = *std::exchange(batch_, std::nullopt);
  }
  const absl::Time begun = absl::Now();
  absl::Status status = log_->Write(batch);
  metrics_.times.Add(absl::Now() - begun);
  uint64_t bytes = 0;
  for (const LogEntry& entry : batch.entries) {
    if (entry.payload != nullptr) bytes += entry.payload->size();
  }
  metrics_.entries += batch.entries.size();
  metrics_.bytes += bytes;
  on_written_(Written{std::move(batch), std::move(status)});
  return true;
}

}  // namespace trireme
