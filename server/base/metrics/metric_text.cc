#include "server/base/metrics/metric_text.h"

#include <array>
#include <charconv>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_replace.h"

namespace trireme {
namespace {

const char* NameOf(MetricText::Kind kind) {
  switch (kind) {
    case MetricText::Kind::kCounter:
      return "counter";
    case MetricText::Kind::kGauge:
      return "gauge";
    case MetricText::Kind::kHistogram:
      return "histogram";
  }
  return "untyped";
}

// As short as it can be said exactly.
std::string Number(double value) {
  std::array<char, 32> digits;
  const auto end =
      std::to_chars(digits.data(), digits.data() + digits.size(), value).ptr;
  return std::string(digits.data(), end);
}

}  // namespace

void MetricText::Begin(absl::string_view name, Kind kind,
                       absl::string_view help) {
  name_ = std::string(name);
  absl::StrAppend(&text_, "# HELP ", name, " ",
                  absl::StrReplaceAll(help, {{"\\", "\\\\"}, {"\n", "\\n"}}),
                  "\n# TYPE ", name, " ", NameOf(kind), "\n");
}

void MetricText::Add(const MetricLabels& labels, double value) {
  AddLine("", labels, value);
}

void MetricText::Add(const MetricLabels& labels,
                     const Histogram::Counts& counts) {
  MetricLabels bounded = labels;
  bounded.emplace_back("le", "");
  uint64_t up_to_here = 0;
  for (size_t i = 0; i + 1 < Histogram::kBuckets; ++i) {
    up_to_here += counts.buckets[i];
    bounded.back().second =
        absl::StrFormat("%g", absl::ToDoubleSeconds(Histogram::UpperBound(i)));
    AddLine("_bucket", bounded, static_cast<double>(up_to_here));
  }
  const auto total = static_cast<double>(counts.total());
  bounded.back().second = "+Inf";
  AddLine("_bucket", bounded, total);
  AddLine("_sum", labels, absl::ToDoubleSeconds(counts.sum));
  AddLine("_count", labels, total);
}

void MetricText::AddLine(absl::string_view suffix, const MetricLabels& labels,
                         double value) {
  absl::StrAppend(&text_, name_, suffix);
  char before = '{';
  for (const auto& [label, is] : labels) {
    text_ += before;
    before = ',';
    absl::StrAppend(&text_, label, "=\"",
                    absl::StrReplaceAll(
                        is, {{"\\", "\\\\"}, {"\"", "\\\""}, {"\n", "\\n"}}),
                    "\"");
  }
  if (!labels.empty()) text_ += '}';
  absl::StrAppend(&text_, " ", Number(value), "\n");
}

std::string MetricName(absl::string_view text) {
  std::string name(text);
  for (char& c : name) {
    if (!absl::ascii_isalnum(static_cast<unsigned char>(c))) c = '_';
  }
  if (name.empty() ||
      absl::ascii_isdigit(static_cast<unsigned char>(name[0]))) {
    name.insert(name.begin(), '_');
  }
  return name;
}

}  // namespace trireme
