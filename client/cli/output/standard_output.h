// Detects output that was not written, for example to a full disk.
#ifndef TRIREME_CLIENT_CLI_OUTPUT_STANDARD_OUTPUT_H_
#define TRIREME_CLIENT_CLI_OUTPUT_STANDARD_OUTPUT_H_

#include <atomic>
#include <ostream>
#include <streambuf>

#include "absl/status/status.h"

namespace trireme::cli {

// While it lives, std::cout writes through it, and it keeps the system's reason
// for the first write that failed. Create it before any file is opened: it also
// occupies closed standard descriptors, so that no socket takes their place.
class StandardOutput : public std::streambuf {
 public:
  StandardOutput();
  ~StandardOutput() override;
  StandardOutput(const StandardOutput&) = delete;
  StandardOutput& operator=(const StandardOutput&) = delete;

  int error() const { return error_; }  // An errno value, or 0.

 protected:
  std::streamsize xsputn(const char* bytes, std::streamsize count) override;
  int_type overflow(int_type character) override;
  int sync() override;

 private:
  // Returns false once any write has failed.
  bool CheckStream();

  std::streambuf* const replaced_;  // Set at construction.
  std::atomic<int> error_ = 0;
};

// Flushes `out`. Errors: Aborted if anything that was ever written to it is
// lost. Call it before acknowledging or checkpointing what was printed.
absl::Status FlushOutput(std::ostream& out);

}  // namespace trireme::cli

#endif  // TRIREME_CLIENT_CLI_OUTPUT_STANDARD_OUTPUT_H_
