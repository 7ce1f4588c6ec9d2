// trireme channel create | list | describe | update | redeliver | delete
#include <algorithm>
#include <filesystem>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <system_error>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "client/cli/output/table.h"
#include "client/cli/session/commands.h"
#include "client/cli/session/conclude.h"
#include "client/cli/session/text_option.h"
#include "client/status_macros.h"

namespace trireme::cli {
namespace {

struct ChannelOptions {
  std::string name;
  std::string stream;
  v1::ChannelSettings settings;
  std::optional<uint32_t> freshness_s;
  std::string from = "latest";
  std::optional<std::string> schema;
  std::optional<std::string> registry_schema;
  bool no_wait = false;
};
constexpr absl::Duration kRedeliveryPoll = absl::Milliseconds(250);

using ChannelRun = int (*)(Session&, client::Client&, const ChannelOptions&);

Json JsonOf(const v1::ChannelRedelivery& redelivery) {
  return {{"Running", redelivery.running()},
          {"ErrorObjects", redelivery.error_objects()},
          {"ProcessedObjects", redelivery.processed_objects()},
          {"DeliveredRecords", redelivery.delivered_records()},
          {"RejectedRecords", redelivery.rejected_records()},
          {"Problem", redelivery.problem()}};
}

Json JsonOf(const v1::Channel& channel) {
  const v1::ChannelSettings& settings = channel.settings();
  return {
      {"ChannelName", channel.channel_name()},
      {"ChannelARN", channel.channel_arn()},
      {"ChannelStatus", v1::Channel::Status_Name(channel.channel_status())},
      {"ChannelStatusReason", channel.channel_status_reason()},
      {"ChannelCreationTimestamp",
       FormatTime(channel.channel_creation_timestamp())},
      {"StreamName", channel.stream_name()},
      {"Bucket", settings.bucket()},
      {"RecordFormat",
       v1::ChannelSettings::RecordFormat_Name(settings.record_format())},
      {"WithMetadata", settings.with_metadata()},
      {"Transformer", settings.transformer()},
      {"Parquet", settings.parquet()},
      {"Compression",
       v1::ChannelSettings::Compression_Name(settings.compression())},
      {"KeyTemplate", settings.key_template()},
      {"FreshnessInSeconds", settings.freshness_seconds()},
      {"ErrorBucket", settings.error_bucket()},
      {"ErrorPrefix", settings.error_prefix()},
      {"Decompression",
       std::string(absl::StripPrefix(
           v1::ChannelSettings::Decompression_Name(settings.decompression()),
           "DECOMPRESS_"))},
      {"Columns", channel.columns()},
      {"DeliveredRecords", channel.delivered_records()},
      {"RejectedRecords", channel.rejected_records()},
      {"ExpiredRecords", channel.expired_records()},
      {"Redelivery",
       channel.has_redelivery() ? JsonOf(channel.redelivery()) : Json()}};
}

std::string ObjectsOf(const v1::ChannelSettings& settings) {
  if (settings.parquet()) return "parquet";
  if (settings.record_format() == v1::ChannelSettings::JSON) return "json";
  return settings.record_format() == v1::ChannelSettings::STRING ? "text"
                                                                 : "bytes";
}

int TellAll(Session& session, const std::vector<v1::Channel>& channels) {
  Json all = Json::array();
  Table table({{"CHANNEL"},
               {"STREAM"},
               {"BUCKET"},
               {"FORMAT"},
               {"STATUS"},
               {"FRESHNESS", Align::kRight},
               {"DELIVERED", Align::kRight},
               {"REJECTED", Align::kRight},
               {"PROBLEM"}});
  for (const v1::Channel& channel : channels) {
    all.push_back(JsonOf(channel));
    const v1::ChannelSettings& settings = channel.settings();
    table.AddRow({channel.channel_name(), channel.stream_name(),
                  settings.bucket(), ObjectsOf(settings),
                  v1::Channel::Status_Name(channel.channel_status()),
                  absl::StrCat(settings.freshness_seconds(), " s"),
                  absl::StrCat(channel.delivered_records()),
                  absl::StrCat(channel.rejected_records()),
                  channel.channel_status_reason()});
  }
  if (session.json()) return ShowJson(session, {{"Channels", all}});
  return ShowTable(session, table);
}

int Tell(Session& session, const absl::StatusOr<v1::Channel>& channel,
         absl::string_view what) {
  if (!channel.ok()) return session.Fail(channel.status());
  return Conclude(session, absl::OkStatus(), JsonOf(*channel),
                  absl::StrCat("channel ", channel->channel_name(), " ", what));
}

// The registry is read with the user's own permissions.
template <typename Request>
absl::Status AddSchema(client::Client& client, const ChannelOptions& options,
                       Request* request) {
  if (options.schema) {
    if (std::error_code error;
        std::filesystem::is_regular_file(*options.schema, error)) {
      return absl::InvalidArgumentError(
          absl::StrCat("to read the schema from a file, write --schema file://",
                       *options.schema));
    }
    CLIENT_ASSIGN_OR_RETURN(*request->mutable_schema()->mutable_definition(),
                            ReadTextOption(*options.schema));
  } else if (options.registry_schema) {
    const std::string& name = *options.registry_schema;
    const size_t slash = name.find('/');
    v1::GetSchemaVersionRequest wanted;
    if (slash != std::string::npos)
      wanted.set_registry_name(name.substr(0, slash));
    wanted.set_schema_name(name.substr(slash + 1));
    CLIENT_ASSIGN_OR_RETURN(const v1::SchemaVersion version,
                            client.GetSchemaVersion(wanted));
    if (version.data_format() == "PROTOBUF") {
      return absl::InvalidArgumentError(
          absl::StrCat(name,
                       " is a Protobuf schema; Parquet columns require Avro or "
                       "JSON Schema"));
    }
    request->mutable_schema()->set_definition(version.schema_definition());
  }
  return absl::OkStatus();
}

int Create(Session& session, client::Client& client,
           const ChannelOptions& options) {
  v1::CreateChannelRequest request;
  request.set_channel_name(options.name);
  request.set_stream_name(options.stream);
  *request.mutable_settings() = options.settings;
  if (options.freshness_s)
    request.mutable_settings()->set_freshness_seconds(*options.freshness_s);
  const absl::StatusOr<v1::StartingPosition> from = ParseFrom(options.from);
  if (!from.ok() || !from->sequence_number().empty()) {
    return session.FailUsage(
        absl::StrCat("--from is '", options.from,
                     "'; it must be latest, trim-horizon or a time such as ",
                     kTimeExamples));
  }
  if (from->type() == v1::TRIM_HORIZON) request.set_from_trim_horizon(true);
  if (from->has_timestamp())
    *request.mutable_from_timestamp() = from->timestamp();
  const absl::Status added = AddSchema(client, options, &request);
  if (!added.ok()) return session.Fail(added);
  return Tell(session, client.CreateChannel(request), "is being created");
}

int ListAll(Session& session, client::Client& client,
            const ChannelOptions& options) {
  auto channels = client.ListChannels(options.stream);
  if (!channels.ok()) return session.Fail(channels.status());
  std::ranges::sort(*channels, {}, &v1::Channel::channel_name);
  return TellAll(session, *channels);
}

int Describe(Session& session, client::Client& client,
             const ChannelOptions& options) {
  const auto channel = client.DescribeChannel(options.name);
  if (!channel.ok()) return session.Fail(channel.status());
  const int code = TellAll(session, {*channel});
  if (!session.json() && !channel->columns().empty())
    session.console().out << "\nColumns: " << DataText(channel->columns())
                          << "\n";
  return code;
}

int Update(Session& session, client::Client& client,
           const ChannelOptions& options) {
  const std::string& key_template = options.settings.key_template();
  if (!options.freshness_s && !options.schema && !options.registry_schema &&
      key_template.empty())
    return session.FailUsage(
        "nothing to update; specify --freshness, --schema, --registry-schema "
        "or --key-template");
  if (options.freshness_s == 0U)
    return session.FailUsage("--freshness is 0; it must be 1 to 900");
  v1::UpdateChannelRequest request;
  request.set_channel(options.name);
  request.set_freshness_seconds(options.freshness_s.value_or(0));
  request.set_key_template(key_template);
  const absl::Status added = AddSchema(client, options, &request);
  if (!added.ok()) return session.Fail(added);
  return Tell(session, client.UpdateChannel(request), "was updated");
}

std::string ProgressText(const v1::ChannelRedelivery& redelivery) {
  return absl::StrCat(
      redelivery.processed_objects(), " of ", redelivery.error_objects(),
      " error objects processed: ", redelivery.delivered_records(),
      " records delivered, ", redelivery.rejected_records(), " rejected again");
}

int Redeliver(Session& session, client::Client& client,
              const ChannelOptions& options) {
  absl::StatusOr<v1::Channel> channel = client.RedeliverChannel(options.name);
  if (options.no_wait)
    return Tell(session, channel, "is redelivering its rejected records");
  uint64_t shown = 0;
  while (channel.ok() && channel->redelivery().running()) {
    const v1::ChannelRedelivery& progress = channel->redelivery();
    if (progress.processed_objects() != shown && !session.json())
      session.console().err << ProgressText(progress) << "\n";
    shown = progress.processed_objects();
    // After Ctrl-C, the next call fails.
    session.interrupt().WaitFor(kRedeliveryPoll);
    channel = client.DescribeChannel(channel->channel_arn());
  }
  if (!channel.ok()) return session.Fail(channel.status());
  const v1::ChannelRedelivery& result = channel->redelivery();
  Conclude(session, absl::OkStatus(), JsonOf(*channel), ProgressText(result));
  if (!result.problem().empty())
    return session.Fail(absl::FailedPreconditionError(result.problem()));
  if (result.rejected_records() == 0) return kExitOk;
  session.Fail(absl::FailedPreconditionError(absl::StrCat(
      "the channel rejected ", Counted(result.rejected_records(), "record"),
      " again; read the reasons in the error bucket, fix the cause, and "
      "redeliver again")));
  return result.delivered_records() > 0 ? kExitPartial : kExitFailed;
}

int Delete(Session& session, client::Client& client,
           const ChannelOptions& options) {
  return Conclude(
      session, client.DeleteChannel(options.name),
      {{"ChannelName", options.name}, {"ChannelStatus", "DELETING"}},
      absl::StrCat("channel ", options.name, " is being deleted"));
}

template <typename Value>
void AddChoice(CLI::App* command, const char* name, const char* help,
               const std::map<std::string, Value>& values,
               const std::function<void(Value)>& set) {
  command
      ->add_option_function<std::string>(
          name,
          [values, set](const std::string& chosen) { set(values.at(chosen)); },
          help)
      ->check(CLI::IsMember(values));
}

void AddSettings(CLI::App* create, ChannelOptions* options) {
  v1::ChannelSettings* const settings = &options->settings;
  const auto add_text = [create](const char* name, std::string* value,
                                 const char* help) {
    return create->add_option(name, *value, help);
  };
  add_text("--bucket", settings->mutable_bucket(),
           "Bucket to write the objects to")
      ->required();
  AddChoice<v1::ChannelSettings::RecordFormat>(
      create, "--records",
      "Format of the records. json and text write one record per line and "
      "reject records in another format; bytes writes them unchanged, without "
      "separators [default: json]",
      {{"json", v1::ChannelSettings::JSON},
       {"text", v1::ChannelSettings::STRING},
       {"bytes", v1::ChannelSettings::BYTE_ARRAY}},
      [settings](auto format) { settings->set_record_format(format); });
  AddChoice<v1::ChannelSettings::Compression>(
      create, "--compression", "Compression of the objects [default: none]",
      {{"none", v1::ChannelSettings::NONE},
       {"gzip", v1::ChannelSettings::GZIP},
       {"zstd", v1::ChannelSettings::ZSTD}},
      [settings](auto packing) { settings->set_compression(packing); });
  AddChoice<v1::ChannelSettings::Decompression>(
      create, "--decompress",
      "Decompress the records that are in this format [default: none]",
      {{"none", v1::ChannelSettings::DECOMPRESS_NONE},
       {"gzip", v1::ChannelSettings::DECOMPRESS_GZIP},
       {"zstd", v1::ChannelSettings::DECOMPRESS_ZSTD}},
      [settings](auto format) { settings->set_decompression(format); });
  create
      ->add_option("--from", options->from,
                   "Where the channel starts: latest, trim-horizon, or a past "
                   "time such as 2026-11-23T17:00:00Z or 10m for ten minutes "
                   "ago [default: latest]")
      ->type_name("POSITION");
  create->add_flag_callback(
      "--with-metadata", [settings] { settings->set_with_metadata(true); },
      "Write each record as a line of JSON with its partition key, sequence "
      "number and arrival time");
  create->add_flag_callback(
      "--parquet", [settings] { settings->set_parquet(true); },
      "Write Parquet files");
  add_text("--transformer", settings->mutable_transformer(),
           "Program in the nodes' transformer directory that filters or "
           "changes the records");
  add_text("--error-bucket", settings->mutable_error_bucket(),
           "Bucket for rejected records [default: the same as --bucket]");
  add_text("--error-prefix", settings->mutable_error_prefix(),
           "Key prefix for rejected records, including its final slash "
           "[default: kinesis-channel-errors/]");
}

// Both `create` and `update` have these.
void AddChangeableOptions(CLI::App* command, ChannelOptions* options) {
  command->add_option("--freshness", options->freshness_s,
                      "Seconds that a record waits before it is delivered, "
                      "from 1 to 900, or from 300 to 900 with `limits: "
                      "kinesis` [default: 300 for a new channel]");
  command->add_option(
      "--key-template", *options->settings.mutable_key_template(),
      "Template for the object keys, in Kinesis's syntax, such as "
      "'lake/!{yyyy}/!{MM}/!{extension}'");
  CLI::Option* const schema = command->add_option(
      "--schema", options->schema,
      "Parquet columns, as a list such as 'id bigint, name string', an Avro "
      "schema or a JSON Schema. file://PATH reads them from a file");
  command
      ->add_option("--registry-schema", options->registry_schema,
                   "Copy the Parquet columns from the latest version of the "
                   "schema [REGISTRY/]NAME")
      ->excludes(schema);
}

constexpr char kChannelFooter[] = R"(
A channel writes the records of a stream to objects in a bucket, at least once.

Examples:
  trireme channel create lake --stream orders --bucket lake --compression zstd
  trireme channel list
  trireme channel redeliver lake
)";
constexpr char kChannelCreateFooter[] = R"(
The bucket is a directory or an S3 bucket, depending on `channels` in the nodes'
configuration. `triremed --dev` keeps buckets in its data directory.

Examples:
  trireme channel create lake --stream orders --bucket lake --compression zstd
  trireme channel create tables --stream orders --bucket lake --parquet \
    --schema 'id bigint, price decimal(10,2)' --from trim-horizon
)";
constexpr char kChannelUpdateFooter[] = R"(
Examples:
  trireme channel update lake --freshness 60
  trireme channel update tables --schema 'coupon string'
  trireme channel update tables --schema 'price double' \
    --key-template 'tables-v2/!{yyyy}/!{MM}/!{dd}/!{extension}'
)";
constexpr char kChannelRedeliverFooter[] = R"(
Fix the cause first. Records that are rejected again go to new error objects.
The exit code is then 5, or 1 if no record was delivered. It is also 1 if an
error object could not be processed.

The redelivery continues if you interrupt this command.

Examples:
  trireme channel redeliver tables
)";
constexpr char kChannelDeleteFooter[] = R"(
The channel does not deliver its backlog first. To flush the backlog, run
`trireme channel update CHANNEL --freshness 1` and wait for the delivery.

Examples:
  trireme channel delete lake
)";

}  // namespace

void AddChannelCommands(CLI::App& app, Session& session) {
  CLI::App* const channel = app.add_subcommand(
      "channel", "Manage channels, which deliver records to buckets");
  channel->require_subcommand(1);
  channel->footer(kChannelFooter);
  const auto options = std::make_shared<ChannelOptions>();
  const auto add = [&, options](const char* name, const char* help,
                                ChannelRun run) {
    CLI::App* const added = channel->add_subcommand(name, help);
    RunWithClient(*added, session, options, run);
    return added;
  };
  const auto add_named = [&](const char* name, const char* help,
                             ChannelRun run) {
    CLI::App* const added = add(name, help, run);
    added
        ->add_option("CHANNEL", options->name,
                     absl::string_view(name) == "create"
                         ? "Channel name"
                         : "Channel name or ARN")
        ->required();
    return added;
  };
  CLI::App* const create = add_named("create", "Create a channel", Create);
  create->footer(kChannelCreateFooter);
  create->add_option("--stream", options->stream, "Stream to read")->required();
  AddSettings(create, options.get());
  add("list", "List channels", ListAll)
      ->footer("\nExamples:\n  trireme channel list --stream orders\n")
      ->add_option("--stream", options->stream,
                   "List only this stream's channels");
  add_named("describe", "Show a channel's status and columns", Describe)
      ->footer("\nExamples:\n  trireme channel describe lake\n");
  AddChangeableOptions(create, options.get());
  CLI::App* const update = add_named(
      "update", "Change a channel's freshness, key template or Parquet columns",
      Update);
  update->footer(kChannelUpdateFooter);
  AddChangeableOptions(update, options.get());
  add_named("redeliver", "Send rejected records through the channel again",
            Redeliver)
      ->footer(kChannelRedeliverFooter)
      ->add_flag("--no-wait", options->no_wait,
                 "Return without waiting for the redelivery to finish");
  add_named("delete", "Delete a channel, but not its objects", Delete)
      ->footer(kChannelDeleteFooter);
}

}  // namespace trireme::cli
