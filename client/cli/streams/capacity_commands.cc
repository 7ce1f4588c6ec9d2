// trireme stream describe-stream-summary | update-stream-mode |
// update-stream-warm-throughput | update-stream-record-distribution-strategy |
// list-scaling-decisions
#include <memory>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "client/cli/output/table.h"
#include "client/cli/session/commands.h"
#include "client/cli/session/conclude.h"
#include "client/cli/streams/capacity_text.h"
#include "client/cli/streams/stream_change.h"
#include "client/cli/streams/stream_rows.h"

namespace trireme::cli {
namespace {

struct CapacityOptions {
  std::string stream;
  std::string mode;
  std::string distribution;
  int warm_mibps = -1;  // -1: none.
  bool wait = false;
};
using CapacityRun = int (*)(Session&, client::Client&, const CapacityOptions&);

Json WarmJson(const v1::WarmThroughput& warm) {
  return {{"TargetMiBps", warm.target_mibps()},
          {"CurrentMiBps", warm.current_mibps()}};
}

// What DescribeStream does not tell is what this is for.
Json SummaryJson(const v1::StreamDescriptionSummary& summary) {
  Json json{
      {"StreamName", summary.stream_name()},
      {"StreamARN", summary.stream_arn()},
      {"StreamId", summary.stream_id()},
      {"StreamStatus", v1::StreamStatus_Name(summary.stream_status())},
      {"StreamModeDetails", ModeJson(summary.stream_mode_details())},
      {"RetentionPeriodHours", summary.retention_period_hours()},
      {"StreamCreationTimestamp",
       FormatTime(summary.stream_creation_timestamp())},
      {"OpenShardCount", summary.open_shard_count()},
      {"MaxRecordSizeInKiB", summary.max_record_size_in_kib()},
      {"EncryptionType", v1::EncryptionType_Name(summary.encryption_type())}};
  if (!summary.key_id().empty()) {
    json["KeyId"] = summary.key_id();
    json["Compression"] =
        summary.compresses_before_encryption() ? "zstd" : "none";
  }
  AddRetentionJson(summary.retention(), json);
  if (summary.has_size_bytes()) json["SizeBytes"] = summary.size_bytes();
  if (summary.has_disk_bytes()) json["DiskBytes"] = summary.disk_bytes();
  if (summary.has_warm_throughput()) {
    json["WarmThroughput"] = WarmJson(summary.warm_throughput());
  }
  if (summary.stream_mode_details().stream_mode() == v1::ON_DEMAND) {
    json["RecordDistributionStrategy"] = v1::RecordDistributionStrategy_Name(
        summary.record_distribution_strategy());
  }
  return json;
}

int DescribeSummary(Session& session, client::Client& client,
                    const CapacityOptions& options) {
  v1::DescribeStreamSummaryRequest request;
  request.set_stream_name(options.stream);
  request.set_include_usage(true);
  const auto summary = client.DescribeStreamSummary(request);
  if (!summary.ok()) return session.Fail(summary.status());
  if (session.json()) {
    return ShowJson(session,
                    {{"StreamDescriptionSummary", SummaryJson(*summary)}});
  }
  Table table({{"FIELD"}, {"VALUE"}});
  AddStreamRows(table, *summary);
  table.AddRow({"id", summary->stream_id()});
  table.AddRow({"open shards", absl::StrCat(summary->open_shard_count())});
  if (summary->has_size_bytes())
    table.AddRow({"size", FormatBytes(summary->size_bytes())});
  if (summary->has_disk_bytes())
    table.AddRow({"on disk", FormatBytes(summary->disk_bytes())});
  table.AddRow({"consumers", absl::StrCat(summary->consumer_count())});
  table.AddRow({"max record size",
                absl::StrCat(summary->max_record_size_in_kib(), " KiB")});
  if (summary->has_warm_throughput()) {
    table.AddRow({"warm throughput",
                  absl::StrCat(summary->warm_throughput().target_mibps(),
                               " MiB/s target, ",
                               summary->warm_throughput().current_mibps(),
                               " MiB/s current")});
  }
  if (summary->stream_mode_details().stream_mode() == v1::ON_DEMAND) {
    table.AddRow(
        {"distribution", v1::RecordDistributionStrategy_Name(
                             summary->record_distribution_strategy())});
  }
  return ShowTable(session, table);
}

int UpdateMode(Session& session, client::Client& client,
               const CapacityOptions& options) {
  v1::UpdateStreamModeRequest request;
  request.set_stream_name(options.stream);
  request.mutable_stream_mode_details()->set_stream_mode(
      ParseMode(options.mode));
  if (options.warm_mibps >= 0) {
    request.set_warm_throughput_mibps(options.warm_mibps);
  }
  return ConcludeChange(
      session, client, options.stream, options.wait,
      client.UpdateStreamMode(request),
      {{"StreamModeDetails", ModeJson(request.stream_mode_details())}});
}

int UpdateWarmThroughput(Session& session, client::Client& client,
                         const CapacityOptions& options) {
  const auto update =
      client.UpdateStreamWarmThroughput(options.stream, options.warm_mibps);
  Json details;
  if (update.ok()) {
    details = {{"WarmThroughput", WarmJson(update->warm_throughput())}};
  }
  return ConcludeChange(session, client, options.stream, options.wait,
                        update.status(), details);
}

int UpdateDistribution(Session& session, client::Client& client,
                       const CapacityOptions& options) {
  return Conclude(session,
                  client.UpdateStreamRecordDistributionStrategy(
                      options.stream, ParseDistribution(options.distribution)),
                  {{"StreamName", options.stream},
                   {"RecordDistributionStrategy", options.distribution}},
                  absl::StrCat("the record distribution strategy of stream ",
                               options.stream, " is ", options.distribution));
}

int ListScalingDecisions(Session& session, client::Client& client,
                         const CapacityOptions& options) {
  const auto decisions = client.ListScalingDecisions(options.stream);
  if (!decisions.ok()) return session.Fail(decisions.status());
  if (session.json()) {
    Json all = Json::array();
    for (const v1::ScalingDecision& decision : *decisions) {
      Json shards = Json::array();
      for (const std::string& shard : decision.shard_ids())
        shards.push_back(shard);
      all.push_back({{"DecidedAt", FormatTime(decision.decided_at())},
                     {"Action", v1::ScalingAction_Name(decision.action())},
                     {"ShardIds", shards},
                     {"Reason", decision.reason()}});
    }
    return ShowJson(session, {{"ScalingDecisions", all}});
  }
  Table table({{"TIME"}, {"ACTION"}, {"SHARDS"}, {"REASON"}});
  for (const v1::ScalingDecision& decision : *decisions) {
    table.AddRow({FormatTime(decision.decided_at()),
                  v1::ScalingAction_Name(decision.action()),
                  decision.shard_ids().empty()
                      ? "-"
                      : absl::StrJoin(decision.shard_ids(), " "),
                  decision.reason()});
  }
  return ShowTable(session, table);
}

}  // namespace

void AddCapacityCommands(CLI::App& app, Session& session) {
  CLI::App& stream = *app.get_subcommand("stream");
  const auto options = std::make_shared<CapacityOptions>();
  const auto add = [&, options](const std::string& name,
                                const std::string& help,
                                const std::string& example, CapacityRun run) {
    CLI::App* const added = stream.add_subcommand(name, help);
    added->footer(absl::StrCat("\nExamples:\n  trireme stream ", name,
                               " orders", example, "\n"));
    added->add_option("STREAM", options->stream, "Name of the stream")
        ->required();
    RunWithClient(*added, session, options, run);
    return added;
  };
  constexpr char kWait[] = "Wait until the stream is ACTIVE again";
  add("describe-stream-summary",
      "Show a stream's settings without listing its shards", "",
      DescribeSummary)
      ->alias("summary");
  add("list-scaling-decisions",
      "List when and why an on-demand stream split or merged shards", "",
      ListScalingDecisions);
  CLI::App* const mode =
      add("update-stream-mode",
          "Switch a stream between provisioned and on-demand mode",
          " --stream-mode ON_DEMAND --wait", UpdateMode);
  mode->alias("update-mode");
  AddModeOption(*mode, options->mode)->required();
  AddWarmThroughputOption(*mode, options->warm_mibps);
  mode->add_flag("--wait", options->wait, kWait);
  CLI::App* const warm =
      add("update-stream-warm-throughput",
          "Set the throughput that an on-demand stream is prepared for",
          " \\\n    --warm-throughput-mibps 100 --wait", UpdateWarmThroughput);
  warm->alias("update-warm-throughput");
  AddWarmThroughputOption(*warm, options->warm_mibps)->required();
  warm->add_flag("--wait", options->wait, kWait);
  AddDistributionOption(
      *add("update-stream-record-distribution-strategy",
           "Set how a stream assigns records to shards",
           " \\\n    --record-distribution-strategy AUTO", UpdateDistribution)
           ->alias("update-distribution"),
      options->distribution)
      ->required();
}

}  // namespace trireme::cli
