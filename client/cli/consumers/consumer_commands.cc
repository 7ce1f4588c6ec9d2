// trireme consumer register | list | describe | deregister
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "client/cli/output/exit_code.h"
#include "client/cli/output/format.h"
#include "client/cli/output/table.h"
#include "client/cli/session/commands.h"
#include "client/cli/session/conclude.h"
#include "client/cli/streams/tag_text.h"

namespace trireme::cli {
namespace {

struct ConsumerOptions {
  std::vector<std::string> names;  // STREAM CONSUMER, or an ARN.
  std::string stream;
  std::string consumer;
  std::vector<std::string> tags;  // KEY=VALUE
};
using ConsumerRun = int (*)(Session&, client::Client&, const ConsumerOptions&);

// Fields of a Consumer or a ConsumerDescription.
template <typename Message>
Json ConsumerJson(const Message& consumer) {
  return {
      {"ConsumerName", consumer.consumer_name()},
      {"ConsumerARN", consumer.consumer_arn()},
      {"ConsumerStatus", v1::Consumer::Status_Name(consumer.consumer_status())},
      {"ConsumerCreationTimestamp",
       FormatTime(consumer.consumer_creation_timestamp())}};
}

int Register(Session& session, client::Client& client,
             const ConsumerOptions& options) {
  const auto tags = ParseTags(options.tags);
  if (!tags.ok()) return session.Fail(tags.status());
  const auto made =
      client.RegisterStreamConsumer(options.stream, options.consumer, *tags);
  if (!made.ok()) return session.Fail(made.status());
  std::ostream& out = session.console().out;
  if (session.json()) {
    out << Dump({{"Consumer", ConsumerJson(*made)}}, true) << "\n";
  } else {
    out << "consumer " << made->consumer_name()
        << " is registered: " << made->consumer_arn() << "\n";
  }
  return kExitOk;
}

int List(Session& session, client::Client& client,
         const ConsumerOptions& options) {
  const auto consumers = client.ListStreamConsumers(options.stream);
  if (!consumers.ok()) return session.Fail(consumers.status());
  if (session.json()) {
    Json all = Json::array();
    for (const auto& consumer : *consumers) {
      all.push_back(ConsumerJson(consumer));
    }
    return ShowJson(session, {{"Consumers", all}});
  }
  Table table({{"CONSUMER"}, {"STATUS"}, {"CREATED"}, {"ARN"}});
  for (const v1::Consumer& consumer : *consumers) {
    table.AddRow({consumer.consumer_name(),
                  v1::Consumer::Status_Name(consumer.consumer_status()),
                  FormatTime(consumer.consumer_creation_timestamp()),
                  consumer.consumer_arn()});
  }
  return ShowTable(session, table);
}

int Describe(Session& session, client::Client& client,
             const ConsumerOptions& options) {
  const auto found =
      client.DescribeStreamConsumer(options.stream, options.consumer);
  if (!found.ok()) return session.Fail(found.status());
  if (session.json()) {
    Json json = ConsumerJson(*found);
    json["StreamARN"] = found->stream_arn();
    return ShowJson(session, {{"ConsumerDescription", json}});
  }
  Table table({{"FIELD"}, {"VALUE"}});
  table.AddRow({"name", found->consumer_name()});
  table.AddRow({"arn", found->consumer_arn()});
  table.AddRow({"status", v1::Consumer::Status_Name(found->consumer_status())});
  table.AddRow({"created", FormatTime(found->consumer_creation_timestamp())});
  table.AddRow({"stream arn", found->stream_arn()});
  return ShowTable(session, table);
}

int Deregister(Session& session, client::Client& client,
               const ConsumerOptions& options) {
  return Conclude(
      session,
      client.DeregisterStreamConsumer(options.stream, options.consumer),
      {{"StreamName", options.stream},
       {"ConsumerName", options.consumer},
       {"ConsumerStatus", "DELETED"}},
      absl::StrCat("consumer ", options.consumer, " is deregistered"));
}

CLI::App* Add(CLI::App& group, Session& session, const std::string& name,
              const std::string& help, const std::string& example,
              const std::shared_ptr<ConsumerOptions>& options,
              ConsumerRun run) {
  CLI::App* const app = group.add_subcommand(name, help);
  app->footer("\nExamples:\n" + example);
  RunWithClient(*app, session, options, run);
  return app;
}

// The same for one consumer, which an ARN alone names too.
void AddOfOne(CLI::App& group, Session& session, const std::string& name,
              const std::string& help, const std::string& example,
              const std::shared_ptr<ConsumerOptions>& options,
              ConsumerRun run) {
  CLI::App* const app = Add(group, session, name, help, example, options, run);
  app->add_option(
         "NAME", options->names,
         "Names of the stream and the consumer, or the consumer's ARN alone")
      ->type_name("STREAM CONSUMER")
      ->required()
      ->expected(1, 2);
  app->callback([&session, options, run] {
    session.command = [&session, options, run] {
      const std::vector<std::string>& names = options->names;
      if (names.size() == 1 && !absl::StartsWith(names[0], "arn:")) {
        return session.FailUsage(
            "expected a stream name and a consumer name, or the consumer's "
            "ARN");
      }
      options->consumer = names.back();
      if (names.size() == 2) options->stream = names.front();
      const auto client = session.client();
      if (!client.ok()) return session.Fail(client.status());
      return run(session, **client, *options);
    };
  });
}

}  // namespace

void AddConsumerCommands(CLI::App& app, Session& session) {
  CLI::App& group = *app.add_subcommand(
      "consumer", "Manage registered consumers (enhanced fan-out)");
  group.footer(
      "\n"
      "A registered consumer stores no position. For checkpoints and for "
      "sharing shards\n"
      "among workers, see `trireme consume` and `trireme group`.\n\n"
      "Examples:\n"
      "  trireme consumer list orders\n");
  group.require_subcommand(1);
  const auto options = std::make_shared<ConsumerOptions>();
  CLI::App* const registration =
      Add(group, session, "register",
          "Register a consumer that can subscribe to a stream",
          "  trireme consumer register orders billing\n"
          "  trireme consumer register orders audit --tags team=risk\n",
          options, Register);
  registration->alias("create");
  registration->add_option("STREAM", options->stream, "Name of the stream")
      ->required();
  registration
      ->add_option(
          "CONSUMER", options->consumer,
          "Name of the consumer: 1 to 128 letters, digits, '_', '.' or '-'")
      ->required();
  AddTagsOption(*registration, "--tags,--tag", options->tags,
                "Tags of the consumer, up to 50");
  Add(group, session, "list", "List a stream's registered consumers",
      "  trireme consumer list orders\n", options, List)
      ->add_option("STREAM", options->stream, "Name of the stream")
      ->required();
  AddOfOne(group, session, "describe", "Show a registered consumer",
           "  trireme consumer describe orders billing\n", options, Describe);
  AddOfOne(group, session, "deregister",
           "Deregister a consumer and end its subscriptions",
           "  trireme consumer deregister orders billing\n", options,
           Deregister);
  group.get_subcommand("deregister")->alias("delete");
}

}  // namespace trireme::cli
