#include "storage/store/flush_compression.h"

#include <algorithm>
#include <utility>

#include "storage/base/batch_compression.h"

namespace trireme {
namespace {

constexpr double kWorthwhileRatio = 1.05;
constexpr size_t kSamplesMin = 4;

}  // namespace

void FlushCompression::Add(absl::string_view written) {
  absl::MutexLock lock(&mu_);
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
  {
    absl::MutexLock lock(&mu_);
    samples.swap(samples_);
    sample_.clear();
    position_ = 0;
  }
  if (samples.size() < kSamplesMin) return {};
  Compressor compressor;
  size_t bytes = 0;
  for (const std::string& sample : samples) {
    const absl::string_view frame = compressor.Compress(sample);
    bytes += frame.empty() ? sample.size() : frame.size();
  }
  const double ratio = static_cast<double>(samples.size() * kSampleBytes) /
                       static_cast<double>(bytes);
  if (ratio < kWorthwhileRatio) return {.is_worthwhile = false};
  return {.ratio = ratio};
}

}  // namespace trireme
