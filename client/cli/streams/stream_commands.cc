// trireme stream create | list | describe | delete
#include <algorithm>
#include <cmath>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/cord.h"
#include "absl/strings/str_cat.h"
#include "client/cli/output/format.h"
#include "client/cli/output/table.h"
#include "client/cli/session/commands.h"
#include "client/cli/session/conclude.h"
#include "client/cli/streams/capacity_text.h"
#include "client/cli/streams/retention_option.h"
#include "client/cli/streams/stream_change.h"
#include "client/cli/streams/stream_rows.h"
#include "client/cli/streams/tag_text.h"

namespace trireme::cli {
namespace {

struct StreamOptions {
  std::string name;
  int shards = 0;                 // 0: not given.
  std::vector<std::string> tags;  // KEY=VALUE
  std::string mode = "PROVISIONED";
  std::string distribution;  // Empty: the default.
  int warm_mibps = -1;       // -1: none.
  int record_kib = 0;        // 0: the default.
  v1::UpdateStreamRetentionRequest retention;
  bool encrypt = false;
  bool wait = false;
  bool enforce_consumer_deletion = false;
};

// The stream stays, because producers may already be writing to it.
int FailRetention(Session& session, const StreamOptions& options,
                  const absl::Status& cause) {
  const std::string state = absl::StrCat(
      "stream '", options.name,
      "' was created, but its retention may still be the default; set it with "
      "`trireme stream update-retention ",
      options.name, RetentionOptionsText(options.retention), "`");
  // After Ctrl-C, Fail prints no message.
  if (session.interrupt().cancelled()) Warn(session, state);
  absl::Status status(cause.code(),
                      absl::StrCat(cause.message(),
                                   cause.message().empty() ? "" : "; ", state));
  cause.ForEachPayload([&](absl::string_view type, const absl::Cord& payload) {
    status.SetPayload(type, payload);
  });
  return session.Fail(status);
}

bool ChangesPeriod(const StreamOptions& options) {
  return options.retention.has_period_seconds() &&
         absl::Seconds(options.retention.period_seconds()) != kDefaultRetention;
}

// CreateStream takes no retention settings, so they are set in a second step.
int SetFirstRetention(Session& session, client::Client& client,
                      const StreamOptions& options) {
  absl::Status status = client.WaitUntilActive(options.name, session.timeout);
  if (status.ok()) {
    status = ChangeRetention(client, options.name, options.retention,
                             kDefaultRetention);
  }
  if (!status.ok()) return FailRetention(session, options, status);
  return ConcludeChange(session, client, options.name,
                        options.wait || !ChangesPeriod(options), status,
                        RetentionChangeJson(options.retention));
}

template <typename Request>
Request CreationOf(const StreamOptions& options, const auto& tags) {
  Request request;
  request.set_stream_name(options.name);
  const v1::StreamMode mode = ParseMode(options.mode);
  request.mutable_stream_mode_details()->set_stream_mode(mode);
  if (mode != v1::ON_DEMAND)
    request.set_shard_count(std::max(1, options.shards));
  request.mutable_tags()->insert(tags.begin(), tags.end());
  request.set_max_record_size_in_kib(options.record_kib);
  if (options.warm_mibps >= 0)
    request.set_warm_throughput_mibps(options.warm_mibps);
  request.set_record_distribution_strategy(
      ParseDistribution(options.distribution));
  return request;
}

int Create(Session& session, const StreamOptions& options) {
  const auto tags = ParseTags(options.tags);
  if (!tags.ok()) return session.Fail(tags.status());
  const bool on_demand = ParseMode(options.mode) == v1::ON_DEMAND;
  if (on_demand && options.shards > 0) {
    return session.FailUsage(
        "--shards cannot be used with --stream-mode ON_DEMAND, because an "
        "on-demand stream scales its shards automatically");
  }
  const auto client = session.client();
  if (!client.ok()) return session.Fail(client.status());
  absl::Status status =
      options.encrypt
          ? (*client)->CreateEncryptedStream(
                CreationOf<v1::CreateEncryptedStreamRequest>(options, *tags))
          : (*client)->CreateStream(
                CreationOf<v1::CreateStreamRequest>(options, *tags));
  if (status.ok() &&
      (ChangesPeriod(options) || options.retention.size_limit_bytes() != 0 ||
       options.retention.when_full() == v1::REJECT_PUTS)) {
    return SetFirstRetention(session, **client, options);
  }
  if (status.ok() && options.wait) {
    status = (*client)->WaitUntilActive(options.name, session.timeout);
  }
  return ConcludeState(session, status, options.name,
                       options.wait ? "ACTIVE" : "CREATING",
                       RetentionChangeJson(options.retention));
}

int Delete(Session& session, const StreamOptions& options) {
  const auto client = session.client();
  if (!client.ok()) return session.Fail(client.status());
  absl::Status status =
      (*client)->DeleteStream(options.name, options.enforce_consumer_deletion);
  if (status.ok() && options.wait) {
    status = (*client)->WaitUntilGone(options.name, session.timeout);
  }
  return ConcludeState(session, status, options.name,
                       options.wait ? "DELETED" : "DELETING");
}

Json ListedStreamJson(const v1::StreamSummary& stream) {
  Json json{{"StreamName", stream.stream_name()},
            {"StreamARN", stream.stream_arn()},
            {"StreamStatus", v1::StreamStatus_Name(stream.stream_status())},
            {"StreamModeDetails", ModeJson(stream.stream_mode_details())},
            {"StreamCreationTimestamp",
             FormatTime(stream.stream_creation_timestamp())}};
  if (stream.has_size_bytes()) json["SizeBytes"] = stream.size_bytes();
  if (stream.has_disk_bytes()) json["DiskBytes"] = stream.disk_bytes();
  if (stream.has_write_bytes_per_second()) {
    json["WriteBytesPerSecond"] = stream.write_bytes_per_second();
  }
  if (stream.has_write_records_per_second()) {
    json["WriteRecordsPerSecond"] = stream.write_records_per_second();
  }
  return json;
}

// A trickle of records must not look like none.
std::string RecordRateText(double rate) {
  if (rate > 0 && rate < 10) return FormatDecimals(rate, 1);
  return FormatCount(static_cast<uint64_t>(std::llround(rate)));
}

std::vector<std::string> ListedStreamRow(const v1::StreamSummary& stream) {
  const auto bytes_per_second =
      static_cast<uint64_t>(std::llround(stream.write_bytes_per_second()));
  return {stream.stream_name(),
          v1::StreamStatus_Name(stream.stream_status()),
          FormatTime(stream.stream_creation_timestamp()),
          stream.has_size_bytes() ? FormatBytes(stream.size_bytes()) : "-",
          stream.has_disk_bytes() ? FormatBytes(stream.disk_bytes()) : "-",
          stream.has_write_bytes_per_second()
              ? FormatBytes(bytes_per_second) + "/s"
              : "-",
          stream.has_write_records_per_second()
              ? RecordRateText(stream.write_records_per_second())
              : "-"};
}

int List(Session& session) {
  const auto client = session.client();
  if (!client.ok()) return session.Fail(client.status());
  v1::ListStreamsRequest request;
  request.set_include_usage(true);
  const auto streams = (*client)->ListStreams(request);
  if (!streams.ok()) return session.Fail(streams.status());
  if (session.json()) {
    Json all = Json::array();
    for (const v1::StreamSummary& stream : *streams) {
      all.push_back(ListedStreamJson(stream));
    }
    return ShowJson(session, {{"StreamSummaries", all}});
  }
  Table table({{"STREAM"},
               {"STATUS"},
               {"CREATED"},
               {"SIZE", Align::kRight},
               {"ON DISK", Align::kRight},
               {"WRITE RATE", Align::kRight},
               {"RECORDS/S", Align::kRight}});
  for (const v1::StreamSummary& stream : *streams) {
    table.AddRow(ListedStreamRow(stream));
  }
  return ShowTable(session, table);
}

Json DescriptionJson(const v1::StreamDescription& stream) {
  Json json{{"StreamName", stream.stream_name()},
            {"StreamARN", stream.stream_arn()},
            {"StreamStatus", v1::StreamStatus_Name(stream.stream_status())}};
  json["Shards"] = Json::array();
  for (const v1::Shard& shard : stream.shards()) {
    json["Shards"].push_back(ShardJson(shard));
  }
  json["HasMoreShards"] = false;
  json["RetentionPeriodHours"] = stream.retention_period_hours();
  AddRetentionJson(stream.retention(), json);
  json["StreamCreationTimestamp"] =
      FormatTime(stream.stream_creation_timestamp());
  json["EnhancedMonitoring"] = Json::array();
  for (const v1::EnhancedMetrics& metrics : stream.enhanced_monitoring()) {
    json["EnhancedMonitoring"].push_back(
        {{"ShardLevelMetrics",
          std::vector<std::string>(metrics.shard_level_metrics().begin(),
                                   metrics.shard_level_metrics().end())}});
  }
  json["StreamModeDetails"] = ModeJson(stream.stream_mode_details());
  json["EncryptionType"] = v1::EncryptionType_Name(stream.encryption_type());
  if (!stream.key_id().empty()) {
    json["KeyId"] = stream.key_id();
    json["Compression"] =
        stream.compresses_before_encryption() ? "zstd" : "none";
  }
  return json;
}

int Describe(Session& session, const StreamOptions& options) {
  const auto client = session.client();
  if (!client.ok()) return session.Fail(client.status());
  const auto stream = (*client)->DescribeStream(options.name);
  if (!stream.ok()) return session.Fail(stream.status());
  if (session.json()) {
    return ShowJson(session, {{"StreamDescription", DescriptionJson(*stream)}});
  }
  int open = 0;
  for (const v1::Shard& shard : stream->shards()) {
    open += shard.sequence_number_range().ending_sequence_number().empty();
  }
  Table table({{"FIELD"}, {"VALUE"}});
  AddStreamRows(table, *stream);
  table.AddRow({"open shards", absl::StrCat(open)});
  table.AddRow({"closed shards", absl::StrCat(stream->shards_size() - open)});
  return ShowTable(session, table);
}

CLI::App* Add(CLI::App& parent, const std::string& name,
              const std::string& help, const std::string& examples) {
  CLI::App* app = parent.add_subcommand(name, help);
  app->footer("\nExamples:\n" + examples);
  return app;
}

constexpr char kDeleteStreamFooter[] = R"(
The command asks for no confirmation, and the deletion cannot be undone. You can
get the records back only from a backup.

Examples:
  trireme stream delete orders --wait
)";

constexpr char kCreateStreamFooter[] = R"(
With --retention or --max-size, the command waits for the new stream and then
does what `stream update-retention` does, which needs the same permissions. If
this step fails, the stream remains and the error says how to finish.

Examples:
  trireme stream create orders --shards 4 --retention 7d --wait
  trireme stream create logs --retention 6h --max-size 50GiB
  trireme stream create orders --encrypt --tags team=billing
  trireme stream create clicks --stream-mode ON_DEMAND
)";

constexpr char kListStreamsFooter[] = R"(
SIZE is that of the unexpired records before compression. ON DISK is what one
replica stores after compression, including expired records whose space is not
free yet. The rates cover the last complete 10-second period. A dash means that
the value is unknown: you lack the permission trireme:GetMetrics, the node has
just started, a cell does not respond, or an upgrade is not finished.

Examples:
  trireme stream list
  trireme stream list --output json | jq -r '.StreamSummaries[].StreamName'
)";

void AddCreateStream(CLI::App& stream, Session& session) {
  const auto options = std::make_shared<StreamOptions>();
  CLI::App* create = stream.add_subcommand("create", "Create a stream");
  create->footer(kCreateStreamFooter);
  create
      ->add_option(
          "NAME", options->name,
          "Name of the stream: 1 to 128 letters, digits, '_', '.' or '-'")
      ->required();
  create
      ->add_option("--shards,--shard-count", options->shards,
                   "Number of shards of a provisioned stream, from 1 to 10,000 "
                   "[default: 1]")
      ->check(InRange(1, 10'000));
  AddRetentionOptions(*create, options->retention, /*is_creation=*/true);
  AddModeOption(*create, options->mode, " [default: PROVISIONED]");
  AddDistributionOption(*create, options->distribution,
                        " [default: USER_PARTITION_KEY]");
  AddWarmThroughputOption(*create, options->warm_mibps);
  create
      ->add_option("--max-record-size-in-kib", options->record_kib,
                   "Maximum size of a record and its partition key in KiB, "
                   "from 1024 to 10240 [default: 1024]")
      ->check(InRange(1'024, 10'240));
  AddTagsOption(*create, "--tags", options->tags,
                "Tags of the stream, up to 50");
  create->add_flag("--encrypt", options->encrypt,
                   "Encrypt all of the stream's records at rest. The nodes "
                   "need a master key");
  create->add_flag("--wait", options->wait, "Wait until the stream is ACTIVE");
  RunWithoutClient(*create, session, options, Create);
}

}  // namespace

void AddStreamCommands(CLI::App& app, Session& session) {
  CLI::App* stream =
      Add(app, "stream", "Create, list, change and delete streams",
          "  trireme stream list\n");
  stream->require_subcommand(1);
  const auto options = std::make_shared<StreamOptions>();
  constexpr char kName[] = "Name of the stream";
  AddCreateStream(*stream, session);

  CLI::App* list = stream->add_subcommand(
      "list", "List all streams with their size and write rate");
  list->footer(kListStreamsFooter);
  list->callback(
      [&session] { session.command = [&session] { return List(session); }; });

  CLI::App* describe =
      Add(*stream, "describe", "Show a stream's settings and shard counts",
          "  trireme stream describe orders\n");
  describe->add_option("NAME", options->name, kName)->required();
  RunWithoutClient(*describe, session, options, Describe);

  CLI::App* remove =
      stream->add_subcommand("delete", "Delete a stream and all its records");
  remove->footer(kDeleteStreamFooter);
  remove->add_option("NAME", options->name, kName)->required();
  remove->add_flag("--wait", options->wait, "Wait until the stream is deleted");
  remove->add_flag("--enforce-consumer-deletion",
                   options->enforce_consumer_deletion,
                   "Delete the stream even if it has registered consumers, and "
                   "deregister them");
  RunWithoutClient(*remove, session, options, Delete);
}

}  // namespace trireme::cli
