// trireme resource tag-resource | untag-resource | list-tags-for-resource |
// put-resource-policy | get-resource-policy | delete-resource-policy
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "client/cli/commands.h"
#include "client/cli/conclude.h"
#include "client/cli/tag_text.h"
#include "client/cli/text_option.h"

namespace trireme::cli {
namespace {

struct ResourceOptions {
  std::string arn;
  std::vector<std::string> tags;  // KEY=VALUE, or KEY.
  std::string policy;
};
using ResourceRun = int (*)(Session&, client::Client&, const ResourceOptions&);

int Tag(Session& session, client::Client& client,
        const ResourceOptions& options) {
  const auto tags = ParseTags(options.tags);
  if (!tags.ok()) return session.Fail(tags.status());
  return Conclude(
      session, client.TagResource(options.arn, *tags),
      {{"ResourceARN", options.arn}, {"Tags", *tags}},
      absl::StrCat(options.arn, " has ", Counted(tags->size(), "tag"),
                   " added or changed"));
}

int Untag(Session& session, client::Client& client,
          const ResourceOptions& options) {
  return Conclude(session, client.UntagResource(options.arn, options.tags),
                  {{"ResourceARN", options.arn}, {"TagKeys", options.tags}},
                  absl::StrCat(options.arn, " has none of these tags now"));
}

int ListTags(Session& session, client::Client& client,
             const ResourceOptions& options) {
  const auto tags = client.ListTagsForResource(options.arn);
  if (!tags.ok()) return session.Fail(tags.status());
  PrintTags(session, *tags, Json());
  return kExitOk;
}

int PutPolicy(Session& session, client::Client& client,
              const ResourceOptions& options) {
  const auto policy = ReadTextOption(options.policy);
  if (!policy.ok()) return session.Fail(policy.status());
  v1::PutResourcePolicyRequest request;
  request.set_resource_arn(options.arn);
  request.set_policy(*policy);
  return Conclude(session,
                  ShowWarnings(session, client.PutResourcePolicy(request)),
                  {{"ResourceARN", options.arn}, {"Policy", *policy}},
                  absl::StrCat(options.arn, " has this policy now"));
}

int GetPolicy(Session& session, client::Client& client,
              const ResourceOptions& options) {
  const auto policy = client.GetResourcePolicy(options.arn);
  return Conclude(session, policy.status(), {{"Policy", policy.value_or("")}},
                  policy.value_or(""));
}

int DeletePolicy(Session& session, client::Client& client,
                 const ResourceOptions& options) {
  return Conclude(session, client.DeleteResourcePolicy(options.arn),
                  {{"ResourceARN", options.arn}},
                  absl::StrCat(options.arn, " has no policy now"));
}

}  // namespace

void AddResourceCommands(CLI::App& app, Session& session) {
  constexpr char kArn[] =
      "arn:aws:kinesis:us-east-1:000000000000:stream/orders";
  CLI::App* const resource = app.add_subcommand(
      "resource",
      "tags and policies of what has an ARN: streams, consumers and queues");
  resource->require_subcommand(1);
  resource->footer(absl::StrCat(
      "\nExamples:\n  trireme resource list-tags-for-resource ", kArn, "\n"));
  const auto options = std::make_shared<ResourceOptions>();
  const auto add = [&, options](const std::string& name,
                                const std::string& help,
                                const std::string& example, ResourceRun run) {
    CLI::App* const added = resource->add_subcommand(name, help);
    added->footer(absl::StrCat("\nExamples:\n  trireme resource ", name, " ",
                               kArn, example, "\n"));
    added->add_option("ARN", options->arn, "its ARN")->required();
    RunWithClient(*added, session,
                  [&session, options, run](client::Client& client) {
                    return run(session, client, *options);
                  });
    return added;
  };
  AddTagsOption(*add("tag-resource", "add tags, or change their values",
                     " team=billing env=prod", Tag),
                "TAG", options->tags, "tags; up to 50 of a resource")
      ->required();
  add("untag-resource", "remove tags", " team env", Untag)
      ->add_option("KEY", options->tags, "their keys")
      ->required();
  add("list-tags-for-resource", "list its tags", "", ListTags);
  add("put-resource-policy", "set its policy", " --policy file://policy.json",
      PutPolicy)
      ->add_option("--policy", options->policy, "JSON, or file://PATH")
      ->required();
  add("get-resource-policy", "show its policy", "", GetPolicy);
  add("delete-resource-policy", "delete its policy", "", DeletePolicy);
}

}  // namespace trireme::cli
