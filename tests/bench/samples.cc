#include "tests/bench/samples.h"

#include <atomic>
#include <cstdint>
#include <fstream>
#include <map>
#include <utility>

#include "absl/synchronization/mutex.h"
#include "proto/common/check.h"

namespace trireme::bench {

namespace {

absl::Mutex samples_mu(absl::kConstInit);
std::map<std::pair<size_t, SampleKind>, SampleRecords> known_samples;

}  // namespace

const SampleRecords& Samples(size_t record_bytes, SampleKind kind) {
  const absl::MutexLock lock(&samples_mu);
  return known_samples.try_emplace({record_bytes, kind}, kind, record_bytes)
      .first->second;
}

std::string NextSample(size_t record_bytes) {
  static std::atomic<uint64_t> next = 0;
  return std::string(Samples(record_bytes)[next++]);
}

void WriteSampleFiles(const std::string& directory) {
  const auto write = [&](const char* name, const SampleRecords& samples) {
    std::ofstream file(directory + "/" + name, std::ios::binary);
    CHECK(file << samples.all() << std::flush, "cannot write to " + directory);
  };
  write("json-1024", Samples(1'024));
  write("json-100", Samples(100));
  write("random-1024", Samples(1'024, SampleKind::kRandom));
}

}  // namespace trireme::bench
