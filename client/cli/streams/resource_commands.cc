// trireme resource tag-resource | untag-resource | list-tags-for-resource |
// put-resource-policy | get-resource-policy | delete-resource-policy
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "client/cli/session/commands.h"
#include "client/cli/session/conclude.h"
#include "client/cli/session/text_option.h"
#include "client/cli/streams/tag_text.h"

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
      absl::StrCat("set ", Counted(tags->size(), "tag"), " on ", options.arn));
}

int Untag(Session& session, client::Client& client,
          const ResourceOptions& options) {
  return Conclude(session, client.UntagResource(options.arn, options.tags),
                  {{"ResourceARN", options.arn}, {"TagKeys", options.tags}},
                  absl::StrCat("removed the tags from ", options.arn));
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
                  absl::StrCat("set the policy of ", options.arn));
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
                  absl::StrCat("deleted the policy of ", options.arn));
}

}  // namespace

void AddResourceCommands(CLI::App& app, Session& session) {
  constexpr char kArn[] =
      "arn:aws:kinesis:us-east-1:000000000000:stream/orders";
  CLI::App* const resource = app.add_subcommand(
      "resource",
      "Manage tags and policies of streams, consumers, queues and channels");
  resource->require_subcommand(1);
  resource->footer(
      absl::StrCat("\n"
                   "Examples:\n"
                   "  trireme resource list-tags-for-resource \\\n"
                   "    ",
                   kArn, "\n"));
  const auto options = std::make_shared<ResourceOptions>();
  const auto add = [&, options](const std::string& name,
                                const std::string& alias,
                                const std::string& help,
                                const std::string& example, ResourceRun run) {
    CLI::App* const added = resource->add_subcommand(name, help);
    added->alias(alias);
    added->footer(absl::StrCat("\nExamples:\n  trireme resource ", name,
                               " \\\n    ", kArn, example, "\n"));
    added
        ->add_option("ARN", options->arn,
                     "ARN of a stream, consumer, queue or channel")
        ->required();
    RunWithClient(*added, session, options, run);
    return added;
  };
  AddTagsOption(*add("tag-resource", "tag",
                     "Add tags to a resource, or change their values",
                     " team=billing env=prod", Tag),
                "TAG", options->tags,
                "Tags to set. A resource can have up to 50")
      ->required();
  add("untag-resource", "untag", "Remove tags from a resource", " team env",
      Untag)
      ->add_option("KEY", options->tags, "Keys of the tags to remove")
      ->required();
  add("list-tags-for-resource", "list-tags", "List a resource's tags", "",
      ListTags);
  add("put-resource-policy", "put-policy", "Set or replace a resource's policy",
      " \\\n    --policy file://policy.json", PutPolicy)
      ->add_option("--policy", options->policy,
                   "Policy document as JSON, or file://PATH")
      ->required();
  add("get-resource-policy", "get-policy", "Print a resource's policy", "",
      GetPolicy);
  add("delete-resource-policy", "delete-policy", "Delete a resource's policy",
      "", DeletePolicy);
}

}  // namespace trireme::cli
