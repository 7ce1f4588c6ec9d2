#include "client/cli/access/role_policy.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "client/cli/output/format.h"

namespace trireme::cli {
namespace {

constexpr char kStreamArn[] = "arn:aws:kinesis:*:*:stream/";
constexpr char kGroupArn[] = "arn:aws:kinesis:*:*:group/";
constexpr char kQueueArn[] = "arn:aws:kinesis:*:*:queue/";
constexpr char kSchemaArn[] = "arn:aws:glue:*:*:schema/";
constexpr char kChannelArn[] = "arn:aws:kinesis:*:*:channel/";
constexpr char kDeliveryStreamArn[] = "arn:aws:firehose:*:*:deliverystream/";
constexpr char kTableArn[] = "arn:aws:dynamodb:*:*:table/";

Json Allow(Json actions, Json resources) {
  return {{"Effect", "Allow"},
          {"Action", std::move(actions)},
          {"Resource", std::move(resources)}};
}

// What all clients ask, whatever they do: where leaders are, where their
// metrics go, and what the schemas of records are.
Json AllowAsking() {
  return Allow({"trireme:GetClusterStatus", "cloudwatch:PutMetricData",
                "glue:GetSchemaVersion", "glue:GetSchemaByDefinition",
                "trireme:GetSchemaVersion"},
               "*");
}

Json AllowProducing(const std::string& stream) {
  return Allow({"kinesis:PutRecord", "kinesis:PutRecords", "kinesis:ListShards",
                "kinesis:DescribeStream", "kinesis:DescribeStreamSummary",
                "trireme:GetStreamMetrics"},
               kStreamArn + stream);
}

// `of` is STREAM or STREAM/GROUP. The policy for a STREAM must keep its text,
// because `key create` compares it with that of an existing user.
absl::Status AddConsuming(const std::string& of, Json& statements) {
  const std::vector<std::string> names = absl::StrSplit(of, '/');
  if (names.size() > 2 || names.front().empty() || names.back().empty()) {
    return absl::InvalidArgumentError(
        absl::StrCat("invalid --role 'consume:", of,
                     "'; use consume:STREAM or consume:STREAM/GROUP"));
  }
  const bool has_group = names.size() == 2;
  Json on_stream = Json::array();
  Json on_group = Json::array();
  for (const std::string action :
       {"kinesis:GetRecords", "kinesis:GetShardIterator",
        "kinesis:SubscribeToShard", "kinesis:ListShards",
        "kinesis:DescribeStream", "kinesis:DescribeStreamSummary",
        "kinesis:RegisterStreamConsumer", "kinesis:DescribeStreamConsumer",
        "kinesis:ListStreamConsumers", "trireme:JoinConsumerGroup",
        "trireme:Heartbeat", "trireme:Checkpoint", "trireme:ReleaseLeases",
        "trireme:LeaveConsumerGroup", "trireme:ListConsumerGroups",
        "trireme:DescribeConsumerGroup", "trireme:GetStreamMetrics"}) {
    const bool acts_on_stream = action.starts_with("kinesis:") ||
                                action == "trireme:ListConsumerGroups" ||
                                action == "trireme:GetStreamMetrics";
    (has_group && !acts_on_stream ? on_group : on_stream).push_back(action);
  }
  const std::string stream = kStreamArn + names.front();
  const std::string consumers =
      has_group ? "/consumer/" + names.back() + ":*" : "/*";
  statements.push_back(Allow(on_stream, {stream, stream + consumers}));
  if (has_group) statements.push_back(Allow(on_group, kGroupArn + of));
  return absl::OkStatus();
}

// In an ARN, a pattern for names would match the IDs of other queues or
// channels, too.
Json AllowByName(Json actions, const char* arn, const std::string& name) {
  const bool is_pattern =
      name != "*" && name.find_first_of("*?") != std::string::npos;
  Json statement = Allow(std::move(actions), arn + (is_pattern ? "*" : name));
  if (is_pattern)
    statement["Condition"]["StringLike"]["trireme:ResourceName"] = name;
  return statement;
}

Json AllowReceiving(const std::string& queue) {
  return AllowByName(
      {"kinesis:*QueueRecords", "kinesis:*QueueRecordsVisibility",
       "kinesis:DescribeQueue"},
      kQueueArn, queue);
}

// The tables that the KCL creates by default. A table's indexes go with it.
Json AllowKclTables(const std::string& application) {
  const std::string leases = kTableArn + application;
  return Allow("dynamodb:*", {leases, leases + "-WorkerMetricStats",
                              leases + "-CoordinatorState"});
}

Json AllowRegisteringSchemas(const std::string& registry) {
  const std::string resource =
      registry.empty() ? "*" : kSchemaArn + registry + "/*";
  return Allow({"glue:CreateSchema", "glue:RegisterSchemaVersion",
                "glue:PutSchemaVersionMetadata", "trireme:CreateSchema",
                "trireme:RegisterSchemaVersion"},
               resource);
}

Json AllowDelivering(const std::string& stream) {
  return Allow({"kinesis:CreateChannel", "kinesis:AssociateStreamsWithChannel"},
               kStreamArn + stream);
}

Json AllowManagingChannel(const std::string& name) {
  return AllowByName({"kinesis:DescribeChannel", "kinesis:UpdateChannel",
                      "kinesis:RedeliverChannel", "kinesis:DeleteChannel"},
                     kChannelArn, name);
}

// The prefix is a directory, so that "lake/red" does not allow "lake/redwood".
Json AllowBucket(absl::string_view place) {
  absl::ConsumePrefix(&place, "s3://");
  return Allow(
      "s3:PutObject",
      absl::StrCat("arn:aws:s3:::", absl::StripSuffix(place, "/"), "/*"));
}

Json AllowFunction(const std::string& name) {
  const std::string arn = "arn:aws:lambda:*:*:function:" + name;
  return Allow("lambda:InvokeFunction", {arn, arn + ":*"});
}

Json AllowEndpoint(absl::string_view url) {
  if (!absl::ConsumePrefix(&url, "https://"))
    absl::ConsumePrefix(&url, "http://");
  url = absl::StripSuffix(url.substr(0, url.find('?')), "/");
  return Allow("http:Post", absl::StrCat("arn:aws:http:::", url, "/*"));
}

Json AllowViewing() {
  return Allow({"kinesis:List*", "kinesis:Describe*",
                "kinesis:GetResourcePolicy", "glue:List*", "glue:Get*",
                "glue:Query*", "trireme:List*", "trireme:Describe*",
                "trireme:Get*", "firehose:List*", "firehose:Describe*"},
               "*");
}

}  // namespace

absl::StatusOr<std::string> PolicyOfRoles(
    const std::vector<std::string>& roles) {
  Json statements = Json::array();
  for (const std::string& role : roles) {
    const std::pair<std::string, std::string> parts =
        absl::StrSplit(role, absl::MaxSplits(':', 1));
    const auto& [name, of] = parts;
    if (name == "admin" && of.empty()) {
      statements.push_back(Allow("*", "*"));
    } else if (name == "view" && of.empty()) {
      statements.push_back(AllowViewing());
    } else if (name == "produce" && !of.empty()) {
      statements.push_back(AllowProducing(of));
    } else if (name == "consume" && !of.empty()) {
      if (absl::Status added = AddConsuming(of, statements); !added.ok())
        return added;
    } else if (name == "receive" && !of.empty()) {
      statements.push_back(AllowReceiving(of));
    } else if (name == "schemas") {
      statements.push_back(AllowRegisteringSchemas(of));
    } else if (name == "kcl" && !of.empty()) {
      statements.push_back(AllowKclTables(of));
    } else if (name == "deliver" && !of.empty()) {
      statements.push_back(AllowDelivering(of));
    } else if (name == "channel" && !of.empty()) {
      statements.push_back(AllowManagingChannel(of));
      statements.push_back(Allow("firehose:*", kDeliveryStreamArn + of));
    } else if (name == "bucket" && !of.empty()) {
      statements.push_back(AllowBucket(of));
    } else if (name == "function" && !of.empty()) {
      statements.push_back(AllowFunction(of));
    } else if (name == "endpoint" && !of.empty()) {
      statements.push_back(AllowEndpoint(of));
    } else {
      return absl::InvalidArgumentError(absl::StrCat(
          "'", role,
          "' is not a built-in policy; --role accepts admin, "
          "view, schemas[:REGISTRY], produce:STREAM, "
          "consume:STREAM[/GROUP], receive:QUEUE, kcl:APPLICATION, "
          "deliver:STREAM, channel:NAME, bucket:BUCKET[/PREFIX], "
          "function:NAME and endpoint:URL"));
    }
  }
  if (statements.empty()) {
    return absl::InvalidArgumentError("at least one --role is required");
  }
  statements.push_back(AllowAsking());
  return Dump({{"Version", "2012-10-17"}, {"Statement", statements}}, true);
}

}  // namespace trireme::cli
