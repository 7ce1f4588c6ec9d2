#include "storage/store/flush_compression.h"

#include <algorithm>
#include <utility>

#include "proto/common/records/batch_compression.h"

namespace trireme {
namespace {

constexpr double kWorthwhileRatio = 1.05;
constexpr size_t kSamplesMin = 4;
// Only the headers of encrypted blocks compress, which is not worth the time.
constexpr double kEncryptedShareMax = 0.9;

}  // namespace

void FlushCompression::Add(absl::string_view written, size_t encrypted_bytes) {
  absl::MutexLock lock(&mu_);
  bytes_ += written.size();
  encrypted_bytes_ += encrypted_bytes;
  while (!written.empty()) {
    const bool samples = position_ < kSampleBytes;
    const size_t end = samples ? kSampleBytes : kSamplePeriodBytes;
    const size_t bytes = std::min(written.size(), end - position_);
    if (samples && samples_.size() < kSamplesMax)
      sample_.append(written.data(), bytes);
    if (sample_.size() == kSampleBytes) {
      samples_.push_back(sample_);
      sample_.clear();
    }
    position_ = (position_ + bytes) % kSamplePeriodBytes;
    written.remove_prefix(bytes);
  }
}

FlushCompression::Estimate FlushCompression::TakeEstimate() {
  std::vector<std::string> samples;
  bool is_encrypted = false;
  {
    absl::MutexLock lock(&mu_);
    is_encrypted =
        static_cast<double>(std::exchange(encrypted_bytes_, 0)) >
        kEncryptedShareMax * static_cast<double>(std::exchange(bytes_, 0));
    samples.swap(samples_);
    sample_.clear();
    position_ = 0;
  }
  if (samples.size() < kSamplesMin) return {};
  if (is_encrypted) return {.is_worthwhile = false};
  Compressor compressor;
  std::string room;
  size_t bytes = 0;
  for (const std::string& sample : samples) {
    const absl::string_view frame = compressor.Compress(sample, &room);
    bytes += frame.empty() ? sample.size() : frame.size();
  }
  const double ratio = static_cast<double>(samples.size() * kSampleBytes) /
                       static_cast<double>(bytes);
  if (ratio < kWorthwhileRatio) return {.is_worthwhile = false};
  return {.ratio = ratio};
}

}  // namespace trireme
