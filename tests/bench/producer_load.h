// A load by the C++ Producer, as a program makes it. Main thread.
#ifndef TRIREME_TESTS_BENCH_PRODUCER_LOAD_H_
#define TRIREME_TESTS_BENCH_PRODUCER_LOAD_H_

#include <cstdint>

#include "client/producer.h"
#include "tests/bench/cluster.h"
#include "tests/bench/samples.h"

namespace trireme::bench {

struct ProducerResult {
  double records_per_s = 0;
  double cpu_us_per_record = 0;  // Of the cluster.
  double switches_per_record = 0;
  double own_cpu_us_per_record = 0;  // Of the producer and its caller.
  client::ProducerMetrics metrics;
};

// As fast as one thread can put, for `seconds` and until all is acknowledged.
ProducerResult RunProducer(Cluster& cluster,
                           const client::ProducerOptions& options,
                           const SampleRecords& samples, double seconds);

}  // namespace trireme::bench

#endif  // TRIREME_TESTS_BENCH_PRODUCER_LOAD_H_
