#include "server/aws/endpoint/metric_data.h"

#include <cmath>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "proto/common/text/utf8.h"
#include "server/aws/protocol/query_protocol.h"
#include "storage/base/validation.h"

namespace trireme {
namespace {

using nlohmann::json;

constexpr size_t kDepthMax = 8;
constexpr size_t kMembersMax = 1'000;  // Of CloudWatch, as are the others.
constexpr size_t kDimensionsMax = 30;
constexpr size_t kTextMax = 1'024;

const json kNothing;

const json& Member(const json& of, const char* name) {
  if (!of.is_object()) return kNothing;
  const auto found = of.find(name);
  return found == of.end() ? kNothing : *found;
}

std::string TextIn(const json& of, const char* name) {
  const json& member = Member(of, name);
  if (!member.is_string()) return "";
  return ToUtf8(Utf8Prefix(member.get_ref<const std::string&>(), kTextMax));
}

// Forms have numbers as texts.
double NumberOf(const json& value, double otherwise) {
  double number = otherwise;
  if (value.is_number()) number = value.get<double>();
  if (value.is_string() &&
      !absl::SimpleAtod(value.get_ref<const std::string&>(), &number)) {
    return otherwise;
  }
  return std::isfinite(number) ? number : otherwise;
}

void ReadValues(const json& datum, ClientDatum* read) {
  const json& statistics = Member(datum, "StatisticValues");
  const json& values = Member(datum, "Values");
  if (statistics.is_object()) {
    read->sum = NumberOf(Member(statistics, "Sum"), 0);
    read->samples = NumberOf(Member(statistics, "SampleCount"), 0);
  } else if (values.is_array()) {
    const json& counts = Member(datum, "Counts");
    for (size_t i = 0; i < values.size(); ++i) {
      const bool is_counted = counts.is_array() && i < counts.size();
      const double count = is_counted ? NumberOf(counts[i], 1) : 1;
      read->sum += NumberOf(values[i], 0) * count;
      read->samples += count;
    }
  } else {
    read->sum = NumberOf(Member(datum, "Value"), 0);
    read->samples = 1;
  }
}

// "member" and numbers from 1 on stand for a list.
json* Descend(json* at, absl::string_view part) {
  size_t number = 0;
  if (!absl::SimpleAtoi(part, &number)) {
    if (at->is_null()) *at = json::object();
    return at->is_object() ? &(*at)[std::string(part)] : nullptr;
  }
  if (at->is_null()) *at = json::array();
  if (!at->is_array() || number < 1 || number > kMembersMax) return nullptr;
  while (at->size() < number) at->push_back(json());
  return &(*at)[number - 1];
}

}  // namespace

std::vector<ClientDatum> MetricDataOf(const json& message) {
  std::vector<ClientDatum> all;
  const json& data = Member(message, "MetricData");
  if (!data.is_array()) return all;
  for (const json& datum : data) {
    ClientDatum read;
    read.space = TextIn(message, "Namespace");
    read.name = TextIn(datum, "MetricName");
    read.unit = TextIn(datum, "Unit");
    if (read.name.empty()) continue;
    const json& dimensions = Member(datum, "Dimensions");
    for (const json& dimension :
         dimensions.is_array() ? dimensions : json::array()) {
      if (read.dimensions.size() == kDimensionsMax) break;
      read.dimensions.emplace_back(TextIn(dimension, "Name"),
                                   TextIn(dimension, "Value"));
    }
    ReadValues(datum, &read);
    all.push_back(std::move(read));
  }
  return all;
}

json MessageOfForm(const std::string& form) {
  json message = json::object();
  for (const QueryParameter& parameter : ParseForm(form)) {
    const std::vector<std::string> parts = absl::StrSplit(parameter.name, '.');
    if (parts.size() > kDepthMax) continue;
    json* at = &message;
    for (const std::string& part : parts) {
      if (part != "member" && at != nullptr) at = Descend(at, part);
    }
    if (at != nullptr && at->is_null()) *at = parameter.value;
  }
  return message;
}

}  // namespace trireme
