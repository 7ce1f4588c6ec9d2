// What this machine does without us: the floors the rows are compared with.
// Each takes about `seconds`. Files are made in `directory` and removed.
#ifndef TRIREME_TESTS_BENCH_FLOORS_H_
#define TRIREME_TESTS_BENCH_FLOORS_H_

#include <functional>
#include <string>

#include "client/cli/bench/sample_records.h"

namespace trireme::bench {

// Three files written at the same time, 1 MiB by pwrite + fdatasync each time,
// over space that was zeroed before. MB/s of payload: a third of what is
// written.
double ThreeFoldLogMegabytesPerSecond(const std::string& directory,
                                      double seconds);

// 4 KiB by pwrite + fdatasync, one after the other; median.
double FdatasyncMilliseconds(const std::string& directory, double seconds);

// One byte there and back over a loopback connection; median.
double LoopbackRoundTripMilliseconds(double seconds);

// One loopback connection, 256 KiB a write.
double LoopbackMegabytesPerSecond(double seconds);

// Records per second that all cores reach with nothing but zstd, Protobuf and
// the kernel. A put crosses loopback and is compressed. Its frame crosses twice
// more and is written to three logs, without a sync.
double BarePutsPerSecond(const std::string& directory,
                         const cli::SampleRecords& samples, double seconds);
// A read is decompressed, crosses loopback as a prepared event, and is parsed.
double BareReadsPerSecond(const cli::SampleRecords& samples, double seconds);

// The least that any server does for a reader of a backlog: it reads the stored
// bytes from the disk, and sends the records over loopback. Nothing is
// decompressed or parsed. The replay lasts while `meanwhile` runs.
struct BareReplay {
  double megabytes_per_second = 0;  // Of records.
  double stored_per_byte = 1;
  double settle_s = 0;  // The pause between writing the file and reading it.
};
void RunBareReplay(const std::string& directory, BareReplay replay,
                   const std::function<void()>& meanwhile);

// Of the time of all cores since it was made, what the host of a virtual
// machine has kept from them when they had work. Latencies follow it.
class StolenTime {
 public:
  double Percent() const;

 private:
  struct Ticks {
    double stolen = 0;
    double all = 0;
  };
  static Ticks Now();

  const Ticks begun_ = Now();
};

}  // namespace trireme::bench

#endif  // TRIREME_TESTS_BENCH_FLOORS_H_
