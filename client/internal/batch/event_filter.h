// Which records a batch function is called with: patterns of the kind that
// event buses use, matched against a record as a JSON object:
//
//   {"partitionKey": "k", "sequenceNumber": "4967...",
//    "subSequenceNumber": 0, "approximateArrivalTimestamp": 1700000000.123,
//    "data": <the record's data>}
//
// docs/guides/batch-processing.md#filters describes the patterns.
//
// Immutable; any thread.
#ifndef TRIREME_CLIENT_INTERNAL_BATCH_EVENT_FILTER_H_
#define TRIREME_CLIENT_INTERNAL_BATCH_EVENT_FILTER_H_

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "client/user_record.h"

namespace trireme::client {

class EventFilter {
 public:
  static constexpr size_t kPatternsMax = 5;
  static constexpr size_t kCharactersMax = 4096;  // Of a pattern.
  static constexpr size_t kDepthMax = 64;         // Of patterns and of data.

  // A record passes if it matches one of the patterns, or if there are none.
  // Errors: InvalidArgument (InvalidArgumentException) that names the pattern
  // and the place in it, such as `filters[1]: data.price[0].numeric: ...`.
  static absl::StatusOr<EventFilter> Parse(
      absl::Span<const std::string> patterns);

  bool Matches(const UserRecord& record) const;

 private:
  struct Patterns;

  explicit EventFilter(std::shared_ptr<const Patterns> patterns)
      : patterns_(std::move(patterns)) {}

  std::shared_ptr<const Patterns> patterns_;
};

}  // namespace trireme::client

#endif  // TRIREME_CLIENT_INTERNAL_BATCH_EVENT_FILTER_H_
