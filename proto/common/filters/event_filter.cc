#include "proto/common/filters/event_filter.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "proto/common/filters/event_pattern.h"
#include "proto/common/text/utf8.h"

namespace trireme {
namespace {

using Json = nlohmann::json;

absl::Status RefuseFilter(absl::string_view message) {
  return absl::InvalidArgumentError(message);
}

// How deep brackets nest; of text that is JSON, what it is nested.
size_t DepthOf(absl::string_view text) {
  size_t depth = 0;
  size_t deepest = 0;
  bool in_text = false;
  for (size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    if (in_text) {
      if (c == '\\') ++i;
      if (c == '"') in_text = false;
    } else if (c == '"') {
      in_text = true;
    } else if (c == '{' || c == '[') {
      deepest = std::max(deepest, ++depth);
    } else if ((c == '}' || c == ']') && depth > 0) {
      --depth;
    }
  }
  return deepest;
}

absl::StatusOr<Json> ReadJson(const std::string& text) {
  // The library tells the place only by an exception.
  try {
    return Json::parse(text);
  } catch (const Json::parse_error& error) {
    return RefuseFilter(
        absl::StrCat("is not valid JSON: syntax error at byte ", error.byte));
  } catch (const Json::exception& error) {
    return RefuseFilter(absl::StrCat("is not valid JSON: ", error.what()));
  }
}

absl::StatusOr<EventPattern> ReadPattern(const std::string& text) {
  if (!IsUtf8(text)) return RefuseFilter("is not valid UTF-8");
  if (const size_t characters = Utf8Characters(text);
      characters > EventFilter::kCharactersMax) {
    return RefuseFilter(
        absl::StrCat("has ", characters, " characters; at most ",
                     EventFilter::kCharactersMax, " are allowed"));
  }
  if (const size_t depth = DepthOf(text); depth > EventFilter::kDepthMax) {
    return RefuseFilter(absl::StrCat("is ", depth, " levels deep; at most ",
                                     EventFilter::kDepthMax, " are allowed"));
  }
  auto parsed = ReadJson(text);
  if (!parsed.ok()) return parsed.status();
  const Json json = *std::move(parsed);
  return EventPattern::Parse(json);
}

// Where both have a value for the same path, either may match.
void MergeValue(Json added, Json& to) {
  if (!added.is_object() || !to.is_object()) {
    if (!to.is_array()) to = Json::array({std::move(to)});
    to.push_back(std::move(added));
    return;
  }
  for (const auto& [name, value] : added.items()) {
    const auto [known, is_new] = to.emplace(name, nullptr);
    if (is_new) known->swap(value);
    if (!is_new) MergeValue(std::move(value), *known);
  }
}

// Turns {"a.b": 1} into {"a": {"b": 1}}, as far as a pattern can look.
void NestDottedNames(Json& value, size_t levels) {
  if (!value.is_structured() || levels == 0) return;
  Json nested;
  for (auto field = value.begin(); value.is_object() && field != value.end();) {
    const std::string& name = field.key();
    const size_t dot = name.find('.');
    if (dot == std::string::npos) {
      ++field;
      continue;
    }
    nested[name.substr(0, dot)][name.substr(dot + 1)] = std::move(*field);
    field = value.erase(field);
  }
  if (nested.is_object()) MergeValue(std::move(nested), value);
  for (Json& inner : value)
    NestDottedNames(inner, value.is_object() ? levels - 1 : levels);
}

Json Metadata(const FilteredRecord& record) {
  return {{"partitionKey", std::string(record.partition_key)},
          {"sequenceNumber", std::string(record.sequence_number)},
          {"subSequenceNumber", record.sub_sequence_number},
          {"approximateArrivalTimestamp",
           absl::ToDoubleSeconds(record.arrival - absl::UnixEpoch())}};
}

}  // namespace

struct EventFilter::Patterns {
  std::vector<EventPattern> all;
  bool read_data = false;
  bool read_data_text = false;
  size_t depth = 1;
};

absl::StatusOr<EventFilter> EventFilter::Parse(
    absl::Span<const std::string> patterns) {
  if (patterns.size() > kPatternsMax) {
    return RefuseFilter(absl::StrCat("filters has ", patterns.size(),
                                     " patterns; at most ", kPatternsMax,
                                     " are allowed"));
  }
  auto read = std::make_shared<Patterns>();
  for (size_t i = 0; i < patterns.size(); ++i) {
    const absl::StatusOr<EventPattern> pattern = ReadPattern(patterns[i]);
    if (!pattern.ok()) {
      return RefuseFilter(
          absl::StrCat("filters[", i, "]: ", pattern.status().message()));
    }
    read->read_data |= pattern->reads_data();
    read->read_data_text |= pattern->reads_data_text();
    read->depth = std::max(read->depth, pattern->depth());
    read->all.push_back(*pattern);
  }
  return EventFilter(std::move(read));
}

bool EventFilter::Matches(const FilteredRecord& record) const {
  if (patterns_->all.empty()) return true;
  Json event = Metadata(record);
  if (patterns_->read_data_text)
    event[EventPattern::kDataText] = std::string(record.data);
  if (patterns_->read_data && DepthOf(record.data) <= kDepthMax) {
    Json data = Json::parse(record.data, nullptr, /*allow_exceptions=*/false);
    NestDottedNames(data, patterns_->depth - 1);
    if (!data.is_discarded()) event["data"] = std::move(data);
  }
  return std::any_of(
      patterns_->all.begin(), patterns_->all.end(),
      [&event](const EventPattern& pattern) { return pattern.Matches(event); });
}

}  // namespace trireme
