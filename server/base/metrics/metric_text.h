// MetricText writes metrics as Prometheus reads them, in its text format 0.0.4.
#ifndef TRIREME_SERVER_BASE_METRICS_METRIC_TEXT_H_
#define TRIREME_SERVER_BASE_METRICS_METRIC_TEXT_H_

#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "storage/base/histogram.h"

namespace trireme {

using MetricLabels = std::vector<std::pair<std::string, std::string>>;

class MetricText {
 public:
  static constexpr char kContentType[] =
      "text/plain; version=0.0.4; charset=utf-8";

  enum class Kind { kCounter, kGauge, kHistogram };

  // What is added from here on is of this metric; each is begun once.
  void Begin(absl::string_view name, Kind kind, absl::string_view help);
  void Add(const MetricLabels& labels, double value);
  void Add(const MetricLabels& labels, const Histogram::Counts& counts);
  // One without labels.
  void Single(absl::string_view name, Kind kind, absl::string_view help,
              double value) {
    Begin(name, kind, help);
    Add({}, value);
  }

  std::string Take() { return std::move(text_); }

 private:
  void AddLine(absl::string_view suffix, const MetricLabels& labels,
               double value);

  std::string name_;
  std::string text_;
};

// A name of a metric or of a label: other characters become '_'.
std::string MetricName(absl::string_view text);

}  // namespace trireme

#endif  // TRIREME_SERVER_BASE_METRICS_METRIC_TEXT_H_
