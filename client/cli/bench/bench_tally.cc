#include "client/cli/bench/bench_tally.h"

#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"

namespace trireme::cli {

BenchTally::BenchTally(const BenchOptions& options, absl::string_view run_id)
    : key_prefix_(absl::StrCat(run_id, "-")),
      begin_(options.warm_up),
      end_(options.warm_up + options.duration) {}

std::string BenchTally::KeyFor(absl::Duration due) const {
  return absl::StrCat(key_prefix_, absl::ToInt64Nanoseconds(due));
}

void BenchTally::Count(absl::Duration due, BenchCounts& counts) {
  ++counts.total;
  const absl::Duration now = elapsed();
  if (now >= begin_ && now < end_)
    counts.latencies.Add(absl::ToInt64Nanoseconds(now - due));
}

void BenchTally::OnAcknowledged(absl::Duration due) {
  const absl::MutexLock lock(&mu_);
  Count(due, acknowledged_);
}

void BenchTally::OnReceived(absl::string_view key) {
  int64_t due_ns = 0;
  if (!absl::ConsumePrefix(&key, key_prefix_) ||
      !absl::SimpleAtoi(key, &due_ns))
    return;
  const absl::MutexLock lock(&mu_);
  Count(absl::Nanoseconds(due_ns), received_);
}

void BenchTally::OnFailure(const absl::Status& status) {
  const absl::MutexLock lock(&mu_);
  failure_.Update(status);
  has_failed_ = true;
}

absl::Status BenchTally::failure() const {
  const absl::MutexLock lock(&mu_);
  return failure_;
}

uint64_t BenchTally::acknowledged() const {
  const absl::MutexLock lock(&mu_);
  return acknowledged_.total;
}

uint64_t BenchTally::received() const {
  const absl::MutexLock lock(&mu_);
  return received_.total;
}

void BenchTally::MoveCountsTo(BenchResult& result) {
  const absl::MutexLock lock(&mu_);
  result.acknowledged = std::exchange(acknowledged_, {});
  result.received = std::exchange(received_, {});
}

}  // namespace trireme::cli
