#include "server/operations/health_metrics.h"

#include <map>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "server/cluster/status_message.h"

namespace trireme {

void AddProblemMetrics(const ClusterStatus& status,
                       const std::vector<ReaderLag>& lags, absl::Time now,
                       MetricText* text) {
  std::map<std::pair<std::string, uint32_t>, double> counts;
  const v1::GetClusterStatusResponse message = StatusMessage(status, now);
  bool is_healthy = true;
  for (const v1::Problem& problem : message.problems().items()) {
    counts[{problem.kind(), problem.node_id()}] += problem.count();
    is_healthy = is_healthy && problem.warning();
  }
  for (const ReaderLag& lag : lags) {
    if (const auto problem = lag.FindProblem()) ++counts[{problem->kind, 0}];
  }
  text->Single("trireme_cluster_healthy", MetricText::Kind::kGauge,
               "1 if this node sees no problem in the cluster other than "
               "warnings, and 0 otherwise.",
               is_healthy ? 1 : 0);
  text->Begin(
      "trireme_problems", MetricText::Kind::kGauge,
      "Problems that this node sees in the cluster, by `kind`; absent if there "
      "are none. `node` is the ID of the affected node, if it is one.");
  for (const auto& [key, count] : counts) {
    text->Add({{"kind", key.first},
               {"node", key.second == 0 ? "" : absl::StrCat(key.second)}},
              count);
  }
}

void AddTierMetrics(const ClusterStatus& status, MetricText* text) {
  constexpr auto kGauge = MetricText::Kind::kGauge;
  std::optional<TierReport> tier;
  for (const NodeStatus& node : status.nodes) {
    if (node.report.node == status.answered_by) tier = node.report.tier;
  }
  text->Begin("trireme_tier_upload_lag_seconds", kGauge,
              "Time for which the oldest upload of the groups that this node "
              "leads has been due, in seconds; absent while it is unknown.");
  if (tier && tier->upload_lag)
    text->Add({}, absl::ToDoubleSeconds(*tier->upload_lag));
  text->Begin("trireme_tier_objects", kGauge,
              "Objects in the tier, of the groups that this node has.");
  if (tier) text->Add({}, static_cast<double>(tier->objects));
  text->Begin("trireme_tier_stored_bytes", kGauge,
              "Size of the objects in the tier, of the groups that this node "
              "has, in bytes.");
  if (tier) text->Add({}, static_cast<double>(tier->stored_bytes));
  text->Begin("trireme_tier_downloads_total", MetricText::Kind::kCounter,
              "Frames that this node has requested from the tier for readers.");
  if (tier) text->Add({}, static_cast<double>(tier->downloads));
}

void AddLagMetrics(const ClusterStatus& status,
                   const std::vector<ReaderLag>& lags, const Catalog& catalog,
                   MetricText* text) {
  constexpr auto kGauge = MetricText::Kind::kGauge;
  std::vector<std::pair<MetricLabels, const ReaderLag*>> readers;
  for (const ReaderLag& lag : lags) {
    const auto stream = catalog.Find(lag.reader.stream);
    if (stream == nullptr) continue;
    readers.push_back({{{"stream", stream->name},
                        {"kind", lag.KindName()},
                        {"name", lag.reader.reader}},
                       &lag});
  }
  const auto seconds = [](const ReaderLag* lag) {
    return static_cast<double>(*lag->millis_behind) / 1e3;
  };
  text->Begin("trireme_lag_seconds", kGauge,
              "Age of the oldest record of a `stream` that the reader `name` "
              "has not handled, in seconds; absent while it is unknown. `kind` "
              "is consumer_group, kcl_application, queue or channel.");
  for (const auto& [labels, lag] : readers) {
    if (lag->millis_behind.has_value()) text->Add(labels, seconds(lag));
  }
  text->Begin("trireme_lag_records", kGauge,
              "Records that a reader has not handled; absent while it is "
              "unknown. The labels are those of trireme_lag_seconds.");
  for (const auto& [labels, lag] : readers) {
    if (lag->records_behind.has_value())
      text->Add(labels, static_cast<double>(*lag->records_behind));
  }
  text->Begin("trireme_lag_exact", kGauge,
              "1 if all shards and records of a reader's lag were counted, and "
              "0 if the lag is a lower bound or unknown. The labels are those "
              "of trireme_lag_seconds.");
  for (const auto& [labels, lag] : readers)
    text->Add(labels,
              lag->records_behind.has_value() && !lag->is_lower_bound ? 1 : 0);
  text->Begin("trireme_consumer_group_behind_seconds", kGauge,
              "Consumer group lag: the age of the oldest record that is not "
              "checkpointed, in seconds, by `stream` and consumer `group`. "
              "Only the meta group's leader reports it.");
  if (status.groups.empty() ||
      status.groups.front().leader != status.answered_by)
    return;
  for (const auto& [labels, lag] : readers) {
    if (lag->reader.kind == History::Kind::kGroupBehind &&
        lag->millis_behind.has_value())
      text->Add({labels.front(), {"group", lag->reader.reader}}, seconds(lag));
  }
}

}  // namespace trireme
