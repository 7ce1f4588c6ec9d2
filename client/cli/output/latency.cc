#include "client/cli/output/latency.h"

#include <algorithm>
#include <cmath>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "client/cli/output/format.h"

namespace trireme::cli {
namespace {

constexpr double kFirstClassMs = 0.25;
constexpr size_t kHistogramWidth = 40;

// Class i holds what is in (kFirstClassMs << (i - 1), kFirstClassMs << i].
int ClassOf(double ms) {
  if (ms <= kFirstClassMs) return 0;
  return static_cast<int>(std::ceil(std::log2(ms / kFirstClassMs)));
}

}  // namespace

void Latencies::Add(int64_t nanoseconds) {
  const auto index =
      static_cast<size_t>(ClassOf(static_cast<double>(nanoseconds) / 1e6));
  if (index >= counts_.size()) counts_.resize(index + 1);
  ++counts_[index];
  max_ns_ = std::max(max_ns_, nanoseconds);
  if (++size_ <= kSamplesMax) return nanoseconds_.push_back(nanoseconds);
  const size_t replaced = random_() % size_;
  if (replaced < kSamplesMax) nanoseconds_[replaced] = nanoseconds;
}

std::vector<Latencies::Bucket> Latencies::Buckets() const {
  std::vector<Bucket> buckets;
  for (size_t i = 0; i < counts_.size(); ++i) {
    if (buckets.empty() && counts_[i] == 0) continue;
    buckets.push_back(
        {std::ldexp(kFirstClassMs, static_cast<int>(i)), counts_[i]});
  }
  return buckets;
}

double Latencies::Percentile(double fraction) const {
  if (nanoseconds_.empty()) return 0;
  if (fraction >= 1) return static_cast<double>(max_ns_) / 1e6;
  std::vector<int64_t> sorted = nanoseconds_;
  const auto rank = static_cast<size_t>(
      std::ceil(fraction * static_cast<double>(sorted.size())));
  const size_t index = std::clamp<size_t>(rank, 1, sorted.size()) - 1;
  std::nth_element(sorted.begin(), sorted.begin() + index, sorted.end());
  return static_cast<double>(sorted[index]) / 1e6;
}

void Latencies::PrintHistogram(std::ostream& out, bool utf8) const {
  if (nanoseconds_.empty()) return;
  const uint64_t most = *std::max_element(counts_.begin(), counts_.end());
  for (const Bucket& bucket : Buckets()) {
    // Rounded up, so that a class that is not empty shows.
    const size_t length = (bucket.count * kHistogramWidth + most - 1) / most;
    std::string bar;
    for (size_t j = 0; j < length; ++j) bar += utf8 ? "█" : "#";
    const std::string upto = absl::StrFormat("%g ms", bucket.up_to_ms);
    out << absl::StrFormat("  <= %9s  %9s  ", upto, FormatCount(bucket.count))
        << bar << "\n";
  }
}

}  // namespace trireme::cli
