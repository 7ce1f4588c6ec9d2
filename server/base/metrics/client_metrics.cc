#include "server/base/metrics/client_metrics.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "absl/strings/str_cat.h"

namespace trireme {
namespace {

// Two sets of labels that Prometheus takes for one series come out equal: it
// ignores their order, and labels without a value.
MetricLabels LabelsOf(const ClientDatum& datum) {
  MetricLabels dimensions = datum.dimensions;
  std::sort(dimensions.begin(), dimensions.end());
  std::map<std::string, std::string> by_label;
  for (auto& [name, value] : dimensions) {
    if (value.empty()) continue;
    // Different names, such as shard-id and shard_id, can give the same label.
    const std::string label = absl::StrCat("dimension_", MetricName(name));
    std::string unused = label;
    for (int number = 2; by_label.contains(unused); ++number)
      unused = absl::StrCat(label, "_", number);
    by_label.emplace(std::move(unused), std::move(value));
  }
  MetricLabels labels = {
      {"namespace", datum.space}, {"metric", datum.name}, {"unit", datum.unit}};
  labels.insert(labels.end(), by_label.begin(), by_label.end());
  return labels;
}

size_t BytesOfLabels(const MetricLabels& labels) {
  size_t bytes = 0;
  for (const auto& [name, value] : labels) bytes += name.size() + value.size();
  return bytes;
}

}  // namespace

void ClientMetrics::Add(const std::string& user, const ClientDatum& datum,
                        absl::Time now) {
  MetricLabels labels = LabelsOf(datum);
  absl::MutexLock lock(&mu_);
  if (now - swept_ >= absl::Minutes(1)) DropIdleSeries(now);
  auto series = totals_.find(labels);
  if (series == totals_.end()) {
    const size_t bytes = BytesOfLabels(labels);
    Usage& usage = usage_by_user_[user];
    if (usage.series >= kSeriesMax ||
        usage.label_bytes + bytes > kLabelBytesMax ||
        totals_.size() >= kShares * kSeriesMax ||
        label_bytes_ + bytes > kShares * kLabelBytesMax) {
      ++dropped_;
      return;
    }
    ++usage.series;
    usage.label_bytes += bytes;
    label_bytes_ += bytes;
    series =
        totals_.emplace(std::move(labels), Totals{.user = user, .updated = now})
            .first;
  }
  Totals& totals = series->second;
  if (datum.samples < 0 || !std::isfinite(totals.sum + datum.sum) ||
      !std::isfinite(totals.samples + datum.samples)) {
    ++dropped_;
    return;
  }
  totals.sum += datum.sum;
  totals.samples += datum.samples;
  totals.updated = now;
}

void ClientMetrics::DropIdleSeries(absl::Time now) {
  swept_ = now;
  std::erase_if(totals_, [now](const auto& series) {
    return now - series.second.updated > kIdleMax;
  });
  usage_by_user_.clear();
  label_bytes_ = 0;
  for (const auto& [labels, totals] : totals_) {
    Usage& usage = usage_by_user_[totals.user];
    ++usage.series;
    usage.label_bytes += BytesOfLabels(labels);
    label_bytes_ += BytesOfLabels(labels);
  }
}

void ClientMetrics::WriteTo(MetricText* text) const {
  absl::MutexLock lock(&mu_);
  text->Begin(
      "trireme_client_metric_sum", MetricText::Kind::kGauge,
      "Sum of the values that clients such as the KCL and KPL sent with "
      "CloudWatch PutMetricData. The labels `namespace`, `metric` and `unit` "
      "are the client's, and each dimension is a label `dimension_NAME`.");
  for (const auto& [labels, totals] : totals_) text->Add(labels, totals.sum);
  text->Begin(
      "trireme_client_metric_samples_total", MetricText::Kind::kCounter,
      "Number of values in trireme_client_metric_sum, with the same labels.");
  for (const auto& [labels, totals] : totals_) {
    text->Add(labels, totals.samples);
  }
  text->Single("trireme_client_metrics_dropped_total",
               MetricText::Kind::kCounter,
               "PutMetricData values that were dropped because they were "
               "invalid or exceeded the limits on series and labels.",
               static_cast<double>(dropped_));
}

}  // namespace trireme
