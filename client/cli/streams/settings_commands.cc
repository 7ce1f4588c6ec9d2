// trireme stream add-tags | remove-tags | list-tags | update-max-record-size |
// enable-enhanced-monitoring | disable-enhanced-monitoring |
// start-stream-encryption | stop-stream-encryption | describe-limits
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "client/cli/output/exit_code.h"
#include "client/cli/output/format.h"
#include "client/cli/output/table.h"
#include "client/cli/session/commands.h"
#include "client/cli/session/conclude.h"
#include "client/cli/streams/stream_change.h"
#include "client/cli/streams/tag_text.h"

namespace trireme::cli {
namespace {

struct SettingsOptions {
  std::string stream;
  std::vector<std::string> tags;  // KEY=VALUE, or KEY.
  int kib = 0;
  std::string compression;  // Empty: not given.
  std::vector<std::string> metrics;
  std::string key_id;
  bool wait = false;
};
using SettingsRun = int (*)(Session&, client::Client&, const SettingsOptions&);

int AddTags(Session& session, client::Client& client,
            const SettingsOptions& options) {
  const auto tags = ParseTags(options.tags);
  if (!tags.ok()) return session.Fail(tags.status());
  return Conclude(session, client.AddTags(options.stream, *tags),
                  {{"StreamName", options.stream}, {"Tags", *tags}},
                  absl::StrCat("set ", Counted(tags->size(), "tag"),
                               " on stream ", options.stream));
}

int RemoveTags(Session& session, client::Client& client,
               const SettingsOptions& options) {
  return Conclude(
      session, client.RemoveTags(options.stream, options.tags),
      {{"StreamName", options.stream}, {"TagKeys", options.tags}},
      absl::StrCat("removed the tags from stream ", options.stream));
}

int ListTags(Session& session, client::Client& client,
             const SettingsOptions& options) {
  const auto tags = client.ListTags(options.stream);
  if (!tags.ok()) return session.Fail(tags.status());
  PrintTags(session, *tags, {{"HasMoreTags", false}});
  return kExitOk;
}

int UpdateMaxRecordSize(Session& session, client::Client& client,
                        const SettingsOptions& options) {
  return Conclude(
      session, client.UpdateMaxRecordSize(options.stream, options.kib),
      {{"StreamName", options.stream}, {"MaxRecordSizeInKiB", options.kib}},
      absl::StrCat("stream ", options.stream, " accepts records of up to ",
                   options.kib, " KiB"));
}

template <typename Response>
int ConcludeMonitoring(Session& session,
                       const absl::StatusOr<Response>& changed) {
  if (!changed.ok()) return session.Fail(changed.status());
  const std::vector<std::string> before(
      changed->current_shard_level_metrics().begin(),
      changed->current_shard_level_metrics().end());
  const std::vector<std::string> after(
      changed->desired_shard_level_metrics().begin(),
      changed->desired_shard_level_metrics().end());
  return Conclude(
      session, absl::OkStatus(),
      {{"StreamName", changed->stream_name()},
       {"CurrentShardLevelMetrics", before},
       {"DesiredShardLevelMetrics", after},
       {"StreamARN", changed->stream_arn()}},
      absl::StrCat("shard-level metrics of stream ", changed->stream_name(),
                   ": ", after.empty() ? "none" : absl::StrJoin(after, ", ")));
}

int EnableMonitoring(Session& session, client::Client& client,
                     const SettingsOptions& options) {
  v1::EnableEnhancedMonitoringRequest request;
  request.set_stream_name(options.stream);
  for (const std::string& metric : options.metrics) {
    request.add_shard_level_metrics(metric);
  }
  return ConcludeMonitoring(session, client.EnableEnhancedMonitoring(request));
}

int DisableMonitoring(Session& session, client::Client& client,
                      const SettingsOptions& options) {
  v1::DisableEnhancedMonitoringRequest request;
  request.set_stream_name(options.stream);
  for (const std::string& metric : options.metrics) {
    request.add_shard_level_metrics(metric);
  }
  return ConcludeMonitoring(session, client.DisableEnhancedMonitoring(request));
}

int StartEncryption(Session& session, client::Client& client,
                    const SettingsOptions& options) {
  std::optional<bool> compress;
  if (!options.compression.empty()) compress = options.compression == "zstd";
  return ConcludeChange(
      session, client, options.stream, options.wait,
      client.StartStreamEncryption(options.stream, options.key_id, compress),
      {{"EncryptionType", "KMS"}, {"KeyId", options.key_id}},
      absl::StrCat("encryption is ", options.wait ? "" : "being ",
                   "enabled for new records",
                   compress.has_value() ? ", with compression " : "",
                   options.compression));
}

int StopEncryption(Session& session, client::Client& client,
                   const SettingsOptions& options) {
  return ConcludeChange(
      session, client, options.stream, options.wait,
      client.StopStreamEncryption(options.stream, options.key_id),
      {{"EncryptionType", "NONE"}},
      options.wait ? "encryption is disabled for new records"
                   : "encryption is being disabled for new records");
}

int DescribeLimits(Session& session, client::Client& client,
                   const SettingsOptions& /*options*/) {
  const auto limits = client.DescribeLimits();
  if (!limits.ok()) return session.Fail(limits.status());
  if (session.json()) {
    const Json json{
        {"ShardLimit", limits->shard_limit()},
        {"OpenShardCount", limits->open_shard_count()},
        {"OnDemandStreamCount", limits->on_demand_stream_count()},
        {"OnDemandStreamCountLimit", limits->on_demand_stream_count_limit()}};
    return ShowJson(session, json);
  }
  Table table({{"RESOURCE"}, {"IN USE"}, {"LIMIT"}});
  table.AddRow({"open shards", absl::StrCat(limits->open_shard_count()),
                absl::StrCat(limits->shard_limit())});
  table.AddRow({"on-demand streams",
                absl::StrCat(limits->on_demand_stream_count()),
                absl::StrCat(limits->on_demand_stream_count_limit())});
  return ShowTable(session, table);
}

CLI::App* Add(CLI::App& stream, Session& session, const std::string& name,
              const std::string& help, const std::string& example,
              const std::shared_ptr<SettingsOptions>& options,
              SettingsRun run) {
  CLI::App* const app = stream.add_subcommand(name, help);
  app->footer("\nExamples:\n  " + example + "\n");
  RunWithClient(*app, session, options, run);
  return app;
}

// The same for one stream.
CLI::App* AddOfStream(CLI::App& stream, Session& session,
                      const std::string& name, const std::string& help,
                      const std::string& example,
                      const std::shared_ptr<SettingsOptions>& options,
                      SettingsRun run) {
  CLI::App* const app = Add(stream, session, name, help, example, options, run);
  app->add_option("STREAM", options->stream, "Name of the stream")->required();
  return app;
}

void AddStreamTagCommands(CLI::App& stream, Session& session,
                          const std::shared_ptr<SettingsOptions>& options) {
  AddTagsOption(
      *AddOfStream(stream, session, "add-tags",
                   "Add tags to a stream, or change their values",
                   "trireme stream add-tags orders team=billing env=prod",
                   options, AddTags),
      "TAG", options->tags, "Tags to set. A stream can have up to 50")
      ->required();
  AddOfStream(stream, session, "remove-tags", "Remove tags from a stream",
              "trireme stream remove-tags orders team env", options, RemoveTags)
      ->add_option("KEY", options->tags, "Keys of the tags to remove")
      ->required();
  AddOfStream(stream, session, "list-tags", "List a stream's tags",
              "trireme stream list-tags orders", options, ListTags);
}

}  // namespace

void AddSettingsCommands(CLI::App& app, Session& session) {
  const auto options = std::make_shared<SettingsOptions>();
  CLI::App& stream = *app.get_subcommand("stream");
  AddStreamTagCommands(stream, session, options);
  AddOfStream(stream, session, "update-max-record-size",
              "Set a stream's maximum record size",
              "trireme stream update-max-record-size orders --kib 4096",
              options, UpdateMaxRecordSize)
      ->add_option("--kib,--max-record-size-in-kib", options->kib,
                   "Maximum size of a record and its partition key in KiB, "
                   "from 1024 to 10240")
      ->required()
      ->check(InRange(1'024, 10'240));
  constexpr char kMetrics[] = "Metric names, such as IncomingBytes, or ALL";
  AddOfStream(stream, session, "enable-enhanced-monitoring",
              "Enable shard-level metrics",
              "trireme stream enable-enhanced-monitoring orders \\\n"
              "    --shard-level-metrics IncomingBytes OutgoingBytes",
              options, EnableMonitoring)
      ->add_option("--shard-level-metrics", options->metrics, kMetrics)
      ->required();
  AddOfStream(stream, session, "disable-enhanced-monitoring",
              "Disable shard-level metrics",
              "trireme stream disable-enhanced-monitoring orders "
              "--shard-level-metrics ALL",
              options, DisableMonitoring)
      ->add_option("--shard-level-metrics", options->metrics, kMetrics)
      ->required();
  constexpr char kKey[] =
      "KMS key ID, alias or ARN. It is recorded for AWS clients; the cluster "
      "encrypts with its own keys";
  constexpr char kWait[] = "Wait until the stream is ACTIVE again";
  CLI::App* const start =
      AddOfStream(stream, session, "start-stream-encryption",
                  "Encrypt a stream's new records at rest",
                  "trireme stream start-stream-encryption orders --key-id "
                  "alias/aws/kinesis",
                  options, StartEncryption);
  start->alias("enable-encryption");
  start->add_option("--key-id", options->key_id, kKey)->required();
  start
      ->add_option("--compression", options->compression,
                   "Compress new records before encrypting them. Default: zstd "
                   "when a stream is first encrypted, and otherwise unchanged")
      ->check(CLI::IsMember({"zstd", "none"}));
  start->add_flag("--wait", options->wait, kWait);
  CLI::App* const stop = AddOfStream(
      stream, session, "stop-stream-encryption",
      "Stop encrypting a stream's new records",
      "trireme stream stop-stream-encryption orders --key-id alias/aws/kinesis",
      options, StopEncryption);
  stop->alias("disable-encryption");
  stop->add_option("--key-id", options->key_id, kKey)->required();
  stop->add_flag("--wait", options->wait, kWait);
  Add(stream, session, "describe-limits",
      "Show the cluster's shard and stream limits and their use",
      "trireme stream describe-limits", options, DescribeLimits)
      ->alias("limits");
}

}  // namespace trireme::cli
