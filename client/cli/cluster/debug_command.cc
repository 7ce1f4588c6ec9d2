// trireme debug
#include <google/protobuf/util/json_util.h>

#include <memory>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "client/cli/output/exit_code.h"
#include "client/cli/output/format.h"
#include "client/cli/output/progress.h"
#include "client/cli/session/commands.h"

namespace trireme::cli {
namespace {

constexpr size_t kStreamsMax = 1'000;

Json JsonOf(const google::protobuf::Message& message) {
  google::protobuf::util::JsonPrintOptions options;
  options.preserve_proto_field_names = true;
  std::string text;
  if (!google::protobuf::util::MessageToJsonString(message, &text, options)
           .ok()) {
    return nullptr;
  }
  return Json::parse(text);
}

// What was asked for, or why there is none: a report of a cluster in trouble is
// the one that matters.
template <typename Message>
Json Answer(const absl::StatusOr<Message>& answer) {
  if (!answer.ok()) return {{"error", answer.status().ToString()}};
  return JsonOf(*answer);
}

template <typename Message>
Json Answer(const absl::StatusOr<std::vector<Message>>& answers) {
  if (!answers.ok()) return {{"error", answers.status().ToString()}};
  Json all = Json::array();
  for (const Message& answer : *answers) all.push_back(JsonOf(answer));
  return all;
}

Json DescribeGroups(client::Client& client, const std::string& stream) {
  const auto groups = client.ListConsumerGroups(stream);
  if (!groups.ok()) return Answer(groups);
  Json all = Json::array();
  for (const v1::ConsumerGroupSummary& group : *groups) {
    all.push_back(
        Answer(client.DescribeConsumerGroup(stream, group.group_name())));
  }
  return all;
}

int Debug(Session& session, client::Client& client) {
  const auto cluster = client.GetClusterStatus();
  Json report{{"time", absl::FormatTime(absl::RFC3339_sec, absl::Now(),
                                        absl::UTCTimeZone())},
              {"client_version", TRIREME_VERSION},
              {"cluster", Answer(cluster)},
              {"streams", Json::array()}};
  const auto streams = client.ListStreams();
  if (!streams.ok()) report["streams"] = Answer(streams);
  const size_t count =
      streams.ok() ? std::min(streams->size(), kStreamsMax) : 0;
  for (size_t i = 0; i < count; ++i) {
    const std::string& name = (*streams)[i].stream_name();
    report["streams"].push_back(
        {{"summary", Answer(client.DescribeStreamSummary(name))},
         {"shards", Answer(client.ListShards(name))},
         {"consumer_groups", DescribeGroups(client, name)},
         {"scaling_decisions", Answer(client.ListScalingDecisions(name))}});
  }
  if (streams.ok() && count < streams->size()) {
    report["streams_left_out"] = streams->size() - count;
  }
  session.console().out << Dump(report, true) << "\n";
  if (session.interrupt().cancelled())
    return session.Fail(absl::CancelledError());
  return cluster.ok() || streams.ok() ? kExitOk
                                      : session.Fail(cluster.status());
}

}  // namespace

void AddDebugCommand(CLI::App& app, Session& session) {
  CLI::App* const debug =
      app.add_subcommand("debug", "Print diagnostics for a bug report as JSON");
  debug->footer(R"(
The report describes the cluster, its streams, shards and consumer groups. It
contains no records, tags or keys. Attach the nodes' logs too, which contain no
secrets either.

A part that cannot be read is replaced by its error. The command fails if no
part can be read.

Examples:
  trireme debug > report.json
)");
  RunWithClient(*debug, session, [&session](client::Client& client) {
    return Debug(session, client);
  });
}

}  // namespace trireme::cli
