// Which records a reader gets: patterns of the kind that
// event buses use, matched against a record as a JSON object:
//
//   {"partitionKey": "k", "sequenceNumber": "4967...",
//    "subSequenceNumber": 0, "approximateArrivalTimestamp": 1700000000.123,
//    "data": <the record's data>}
//
// docs/guides/consuming.md#filter-records describes the patterns.
//
// Immutable; any thread.
#ifndef TRIREME_PROTO_COMMON_FILTERS_EVENT_FILTER_H_
#define TRIREME_PROTO_COMMON_FILTERS_EVENT_FILTER_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "absl/types/span.h"

namespace trireme {

// The fields that a pattern can test.
struct FilteredRecord {
  absl::string_view partition_key;
  absl::string_view sequence_number;
  uint64_t sub_sequence_number = 0;
  absl::Time arrival;
  absl::string_view data;
};

class EventFilter {
 public:
  static constexpr size_t kPatternsMax = 5;
  static constexpr size_t kCharactersMax = 4096;  // Of a pattern.
  static constexpr size_t kDepthMax = 64;         // Of patterns and of data.

  // A record passes if it matches one of the patterns, or if there are none.
  // Errors: InvalidArgument that names the pattern
  // and the place in it, such as `filters[1]: data.price[0].numeric: ...`.
  static absl::StatusOr<EventFilter> Parse(
      absl::Span<const std::string> patterns);

  bool Matches(const FilteredRecord& record) const;

 private:
  struct Patterns;

  explicit EventFilter(std::shared_ptr<const Patterns> patterns)
      : patterns_(std::move(patterns)) {}

  std::shared_ptr<const Patterns> patterns_;
};

}  // namespace trireme

#endif  // TRIREME_PROTO_COMMON_FILTERS_EVENT_FILTER_H_
