// The data that the benchmarks write. Nodes compress records, so a constant
// filler would measure nothing.
#ifndef TRIREME_TESTS_BENCH_SAMPLES_H_
#define TRIREME_TESTS_BENCH_SAMPLES_H_

#include <cstddef>
#include <string>

#include "client/cli/bench/sample_records.h"

namespace trireme::bench {

using cli::SampleKind;
using cli::SampleRecords;

// Made at the first call, and kept. Thread-safe.
const SampleRecords& Samples(size_t record_bytes,
                             SampleKind kind = SampleKind::kJson);

// A JSON event that differs from the thousands before it. Thread-safe.
std::string NextSample(size_t record_bytes);

// Writes json-1024, json-100 and random-1024, which the loads of other brokers
// read. Each file has records of one size, with nothing between them.
void WriteSampleFiles(const std::string& directory);

}  // namespace trireme::bench

#endif  // TRIREME_TESTS_BENCH_SAMPLES_H_
