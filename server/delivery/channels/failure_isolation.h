// FailureIsolation finds the records that a transformer fails on, by bisection.
// It blames a record only if the transformer succeeds on another record just
// before and just after, so an outage rejects nothing
// (docs/guides/channels.md#transformers).
//
// One thread. Run blocks on the transformer.
#ifndef TRIREME_SERVER_DELIVERY_CHANNELS_FAILURE_ISOLATION_H_
#define TRIREME_SERVER_DELIVERY_CHANNELS_FAILURE_ISOLATION_H_

#include <cstddef>
#include <functional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"

namespace trireme {

class FailureIsolation {
 public:
  struct Calls {
    // As RunProgram.
    std::function<absl::StatusOr<std::string>(absl::string_view input)> run;
    // Receives the output of the successful runs, in the order of the lines.
    std::function<absl::Status(absl::string_view printed)> deliver;
    std::function<absl::Status(size_t line, absl::string_view reason)> reject;
  };

  // `witness` is a line that the transformer has accepted, or empty. `lines`
  // must outlive this object.
  FailureIsolation(absl::Span<const std::string> lines, std::string witness,
                   Calls calls)
      : lines_(lines), witness_(std::move(witness)), calls_(std::move(calls)) {}

  // Returns the transformer's failure if no record can be blamed for it.
  absl::Status Run() { return Bisect(0, lines_.size()); }
  const std::string& witness() const { return witness_; }

 private:
  absl::Status Bisect(size_t begin, size_t end);
  absl::Status Judge(size_t line);
  // OK if the transformer accepts some line now.
  absl::Status FindWitness(const absl::Status& failure);

  const absl::Span<const std::string> lines_;
  std::string witness_;
  const Calls calls_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_DELIVERY_CHANNELS_FAILURE_ISOLATION_H_
