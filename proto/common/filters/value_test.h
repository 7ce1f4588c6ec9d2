// What an element of a list in a pattern asks of one value of a record
// (proto/common/filters/event_filter.h). Not for programs: it shows the JSON
// library.
#ifndef TRIREME_PROTO_COMMON_FILTERS_VALUE_TEST_H_
#define TRIREME_PROTO_COMMON_FILTERS_VALUE_TEST_H_

#include <functional>
#include <nlohmann/json.hpp>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace trireme {

// InvalidArgument, `place: message`.
absl::Status BadPattern(absl::string_view place, absl::string_view message);

// The place of an element of what stands at `place`.
std::string ElementAt(const std::string& place, size_t i);

class ValueTest {
 public:
  // Errors: InvalidArgument; the message begins with the place.
  static absl::StatusOr<ValueTest> Parse(const nlohmann::json& element,
                                         const std::string& place);

  // `value` null: the record has no such field. Of an array one element must
  // pass.
  bool Passes(const nlohmann::json* value) const;
  bool asks_for_absence() const { return passes_ == nullptr; }

 private:
  // It gets no array and no object.
  using Predicate = std::function<bool(const nlohmann::json&)>;

  explicit ValueTest(Predicate passes) : passes_(std::move(passes)) {}

  Predicate passes_;  // Null: {"exists": false}.
};

}  // namespace trireme

#endif  // TRIREME_PROTO_COMMON_FILTERS_VALUE_TEST_H_
