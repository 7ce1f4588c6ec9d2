#include "server/delivery/channels/delivery_health.h"

#include <algorithm>
#include <utility>

#include "server/delivery/channels/parquet_file.h"
#include "server/delivery/channels/piped_object.h"

namespace trireme {
namespace {

constexpr absl::Duration kSuspicionLasts = absl::Minutes(10);
// So many small batches cover the large one that failed.
constexpr int kIsolatingBatches = 32;
constexpr uint64_t kFileRowMemoryMin = 2U << 20;

}  // namespace

void DeliveryHealth::Succeeded(absl::Duration now, std::string witness,
                               bool blamed) {
  const absl::MutexLock lock(&mu_);
  problem_.clear();
  backoff_.Reset();
  transformer_fails_since_.reset();
  witness_ = std::move(witness);
  if (isolating_batches_left_ > 0) --isolating_batches_left_;
  if (blamed) suspicious_until_ = now + kSuspicionLasts;
  if (now >= small_files_until_) file_row_memory_max_ = kFileRowMemoryMax;
}

void DeliveryHealth::Failed(absl::Duration now, const absl::Status& failure) {
  const absl::MutexLock lock(&mu_);
  problem_ = std::string(failure.message());
  not_before_ = now + backoff_.Next();
  if (IsWriterOutOfMemory(failure)) {
    file_row_memory_max_ =
        std::max(file_row_memory_max_ / 4, kFileRowMemoryMin);
    small_files_until_ = now + kSuspicionLasts;
  }
  if (!IsProgramFailure(failure)) return;
  if (!transformer_fails_since_) transformer_fails_since_ = now;
  const absl::Duration isolation =
      now < suspicious_until_
          ? now
          : *transformer_fails_since_ + kFailingBeforeIsolation;
  if (not_before_ >= isolation) isolating_batches_left_ = kIsolatingBatches;
}

void DeliveryHealth::Report(absl::string_view problem) {
  const absl::MutexLock lock(&mu_);
  problem_ = std::string(problem);
}

bool DeliveryHealth::MayTry(absl::Duration now) const {
  const absl::MutexLock lock(&mu_);
  return now >= not_before_;
}

Precautions DeliveryHealth::NextPrecautions() const {
  const absl::MutexLock lock(&mu_);
  return {.isolates = isolating_batches_left_ > 0,
          .witness = witness_,
          .file_row_memory_max = file_row_memory_max_};
}

std::string DeliveryHealth::problem() const {
  const absl::MutexLock lock(&mu_);
  return problem_;
}

}  // namespace trireme
