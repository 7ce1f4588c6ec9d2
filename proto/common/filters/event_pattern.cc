#include "proto/common/filters/event_pattern.h"

#include <algorithm>
#include <iterator>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "proto/common/filters/value_test.h"

namespace trireme {

using Json = nlohmann::json;

// An object of a pattern.
struct EventPattern::Fields {
  struct Field {
    std::string name;
    // One of the two: a list of tests, or an object.
    std::vector<ValueTest> tests;
    std::shared_ptr<const Fields> inside;
    // Also an object that asks for what does not exist wants it to be there.
    bool required = false;
  };

  std::vector<Field> all;
  std::vector<std::vector<std::shared_ptr<const Fields>>> any;  // Of each $or.
};

namespace {

using Fields = EventPattern::Fields;
using SharedFields = std::shared_ptr<const Fields>;

constexpr char kOr[] = "$or";
constexpr char kData[] = "data";
constexpr int kPathPartsMax = 64;

// The top of a pattern names what every record has.
bool IsRecordField(absl::string_view name) {
  static constexpr absl::string_view kNames[] = {
      "partitionKey", "sequenceNumber", "subSequenceNumber",
      "approximateArrivalTimestamp", kData};
  return std::count(std::begin(kNames), std::end(kNames), name) == 1;
}

std::string Inside(const std::string& place, absl::string_view name) {
  return place.empty() ? std::string(name) : absl::StrCat(place, ".", name);
}

absl::StatusOr<SharedFields> ReadFields(const Json& pattern,
                                        const std::string& place, bool top);

absl::StatusOr<std::vector<SharedFields>> ReadOr(const Json& alternatives,
                                                 const std::string& place,
                                                 bool top) {
  if (!alternatives.is_array() || alternatives.empty()) {
    return BadPattern(place, "must be a list of objects");
  }
  std::vector<SharedFields> read;
  for (size_t i = 0; i < alternatives.size(); ++i) {
    auto parsed = ReadFields(alternatives[i], ElementAt(place, i), top);
    if (!parsed.ok()) return parsed.status();
    SharedFields fields = *std::move(parsed);
    read.push_back(std::move(fields));
  }
  return read;
}

absl::StatusOr<Fields::Field> ReadField(const std::string& name,
                                        const Json& value,
                                        const std::string& place, bool top) {
  if (top && !IsRecordField(name)) {
    return BadPattern(
        place,
        "is not a record field; use partitionKey, sequenceNumber, "
        "subSequenceNumber, approximateArrivalTimestamp or data");
  }
  Fields::Field field = {name};
  field.required = top;
  if (value.is_object()) {
    auto parsed = ReadFields(value, place, false);
    if (!parsed.ok()) return parsed.status();
    field.inside = *std::move(parsed);
    return field;
  }
  if (!value.is_array()) {
    return BadPattern(place, "must be a list of values, or an object");
  }
  if (value.empty())
    return BadPattern(place, "is an empty list, which matches nothing");
  if (top && name == kData) field.name = EventPattern::kDataText;
  for (size_t i = 0; i < value.size(); ++i) {
    auto parsed = ValueTest::Parse(value[i], ElementAt(place, i));
    if (!parsed.ok()) return parsed.status();
    ValueTest test = *std::move(parsed);
    field.tests.push_back(std::move(test));
  }
  return field;
}

// Fields that share a part of their path share its object, so that one element
// of an array must match all of them.
void Merge(Fields::Field field, Fields* fields) {
  for (Fields::Field& known : fields->all) {
    if (known.name != field.name || !known.inside || !field.inside) continue;
    auto both = std::make_shared<Fields>(*known.inside);
    for (const Fields::Field& added : field.inside->all)
      Merge(added, both.get());
    std::ranges::copy(field.inside->any, std::back_inserter(both->any));
    known.inside = std::move(both);
    return;
  }
  fields->all.push_back(std::move(field));
}

// "a.b" is the field b of the object a.
absl::Status AddField(const std::string& path, const Json& value,
                      const std::string& place, bool top, Fields* fields) {
  if (std::ranges::count(Inside(place, path), '.') >= kPathPartsMax) {
    return BadPattern(Inside(place, path),
                      absl::StrCat("has more than ", kPathPartsMax, " levels"));
  }
  const std::string name = path.substr(0, path.find('.'));
  Json nested = value;
  if (name != path)
    nested = Json::object({{path.substr(name.size() + 1), value}});
  auto parsed = ReadField(name, nested, Inside(place, name), top);
  if (!parsed.ok()) return parsed.status();
  Fields::Field field = *std::move(parsed);
  Merge(std::move(field), fields);
  return absl::OkStatus();
}

absl::StatusOr<SharedFields> ReadFields(const Json& pattern,
                                        const std::string& place, bool top) {
  const std::string shown = place.empty() ? "pattern" : place;
  if (!pattern.is_object()) return BadPattern(shown, "must be an object");
  if (pattern.empty()) return BadPattern(shown, "must have at least one field");
  auto fields = std::make_shared<Fields>();
  for (const auto& [name, value] : pattern.items()) {
    if (name == kOr) {
      auto parsed = ReadOr(value, Inside(place, name), top);
      if (!parsed.ok()) return parsed.status();
      std::vector<SharedFields> any = *std::move(parsed);
      fields->any.push_back(std::move(any));
    } else {
      absl::Status added = AddField(name, value, place, top, fields.get());
      if (!added.ok()) return added;
    }
  }
  return SharedFields(std::move(fields));
}

// A pattern that only asks for absent fields holds for an array if it holds for
// every element. Any other match needs one element. The order is that of an OR.
enum class Match { kNone, kByAbsence, kByValue };

Match Both(Match a, Match b) {
  return std::min(a, b) == Match::kNone ? Match::kNone : std::max(a, b);
}

Match MatchFields(const Fields& fields, const Json* event);

Match MatchField(const Fields::Field& field, const Json* event) {
  const Json* value = nullptr;
  if (event != nullptr && event->is_object()) {
    const auto found = event->find(field.name);
    if (found != event->end()) value = &*found;
  }
  if (field.inside != nullptr) {
    return field.required && value == nullptr
               ? Match::kNone
               : MatchFields(*field.inside, value);
  }
  Match match = Match::kNone;
  for (const ValueTest& test : field.tests) {
    if (!test.Passes(value)) continue;
    if (!test.asks_for_absence()) return Match::kByValue;
    match = Match::kByAbsence;
  }
  return match;
}

// Only an object has fields.
Match MatchFields(const Fields& fields, const Json* event) {
  Match match = Match::kByAbsence;
  if (event != nullptr && event->is_array() && !event->empty()) {
    for (const Json& element : *event) {
      const Match one = MatchFields(fields, &element);
      if (one == Match::kByValue) return one;
      match = Both(match, one);
    }
    return match;
  }
  for (const Fields::Field& field : fields.all) {
    match = Both(match, MatchField(field, event));
    if (match == Match::kNone) return match;
  }
  for (const std::vector<SharedFields>& alternatives : fields.any) {
    Match best = Match::kNone;
    for (const SharedFields& alternative : alternatives)
      best = std::max(best, MatchFields(*alternative, event));
    match = Both(match, best);
  }
  return match;
}

size_t DepthOfFields(const Fields& fields) {
  size_t depth = 1;
  for (const Fields::Field& field : fields.all) {
    if (field.inside != nullptr)
      depth = std::max(depth, 1 + DepthOfFields(*field.inside));
  }
  for (const std::vector<SharedFields>& alternatives : fields.any) {
    for (const SharedFields& alternative : alternatives)
      depth = std::max(depth, DepthOfFields(*alternative));
  }
  return depth;
}

// At the top; `data` stands nowhere else.
bool Reads(const Fields& fields, absl::string_view name) {
  return std::any_of(fields.all.begin(), fields.all.end(),
                     [name](const Fields::Field& field) {
                       return field.name == name;
                     }) ||
         std::any_of(fields.any.begin(), fields.any.end(),
                     [name](const std::vector<SharedFields>& any) {
                       return std::any_of(any.begin(), any.end(),
                                          [name](const SharedFields& fields) {
                                            return Reads(*fields, name);
                                          });
                     });
}

}  // namespace

absl::StatusOr<EventPattern> EventPattern::Parse(const Json& pattern) {
  auto parsed = ReadFields(pattern, "", true);
  if (!parsed.ok()) return parsed.status();
  SharedFields fields = *std::move(parsed);
  return EventPattern(std::move(fields));
}

bool EventPattern::Matches(const Json& event) const {
  return MatchFields(*fields_, &event) != Match::kNone;
}

size_t EventPattern::depth() const { return DepthOfFields(*fields_); }

bool EventPattern::reads_data() const { return Reads(*fields_, kData); }

bool EventPattern::reads_data_text() const {
  return Reads(*fields_, kDataText);
}

}  // namespace trireme
