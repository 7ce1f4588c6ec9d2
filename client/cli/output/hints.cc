#include "client/cli/output/hints.h"

#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "client/error.h"

namespace trireme::cli {
namespace {

// The first hint that matches an error is printed.
struct Hint {
  absl::string_view reason;
  absl::string_view calls;  // Separated by spaces; empty for all calls.
  absl::string_view text;
  absl::string_view message_part = "";
};

constexpr char kNotFoundReason[] = "ResourceNotFoundException";
constexpr char kInUseReason[] = "ResourceInUseException";

constexpr char kClosedHint[] =
    "the node may require TLS (use https://HOST:PORT and --tls-ca) or a client "
    "certificate (use --tls-cert and --tls-key)";
constexpr char kLocalNodeHint[] =
    "is triremed running there? Start it with `triremed --dev`, or give "
    "another address with --endpoint HOST:PORT";
constexpr char kClusterHint[] =
    "run `trireme cluster status` to see the nodes and cells";
constexpr char kSchemasHint[] = "run `trireme schema list` to see the schemas";
constexpr char kQueuesHint[] = "run `trireme queue list` to see the queues";
constexpr char kChannelsHint[] =
    "run `trireme channel list` to see the channels";
constexpr char kStreamsHint[] = "run `trireme stream list` to see the streams";

constexpr char kDiskSpaceHint[] =
    "run `trireme cluster status` to see each node's free disk space";

const Hint kHints[] = {
    {client::kNotConnected, "",
     "the node does not use TLS; remove https:// and --tls-ca, and unset "
     "TRIREME_TLS_CA",
     "wrong version number"},
    {client::kNotConnected, "",
     "--tls-ca must be the CA certificate that signed the node's certificate "
     "(ca.crt of `trireme cert ca`), and neither may have expired; without "
     "that option, the context's CA is used, or else TRIREME_TLS_CA",
     "certificate verify failed"},
    {client::kNotConnected, "",
     "the node's certificate does not cover this host; connect to a host that "
     "it covers, or issue a new one with `trireme cert node`",
     "is not in peer certificate"},
    {client::kNotConnected, "", kClosedHint, "Socket closed"},
    {client::kNotConnected, "", kClosedHint, "Connection reset"},
    {client::kNotConnected, "", kClosedHint, "Broken pipe"},
    {client::kNotConnected, "", kLocalNodeHint, "127.0.0.1:"},
    {client::kNotConnected, "", kLocalNodeHint, "localhost:"},
    {client::kNotConnected, "",
     "check that the node is running, and that --endpoint has its gRPC port "
     "(usually 7420), not its replication port (7425)"},
    {client::kOutcomeUnknown, "",
     "the request may have succeeded; check the result before you retry"},

    {kNotFoundReason, "DeleteResourcePolicy RestoreStream", ""},
    {kNotFoundReason, "ResetConsumerGroupShard",
     "run `trireme shard list STREAM` to see the shards", "shardId-"},
    {kNotFoundReason, "VerifyGroups",
     "run `trireme cluster status --groups` to see the replication groups"},
    {kNotFoundReason,
     "CreateAccessKey UpdateAccessKey DeleteAccessKey DeleteUser "
     "SimulateAccess",
     "run `trireme key list` to see the users and their keys"},
    {kNotFoundReason,
     "DescribeConsumerGroup ResetConsumerGroup ResetConsumerGroupShard "
     "DeleteConsumerGroup",
     "run `trireme group list` to see the consumer groups and their streams"},
    {kNotFoundReason, "RemoveCell DrainCell DrainNode ReplaceNode",
     kClusterHint},
    {kNotFoundReason,
     "DeleteSchema GetSchemaVersion RegisterSchemaVersion UpdateSchema",
     kSchemasHint},
    {kNotFoundReason,
     "DescribeQueue UpdateQueue DeleteQueue ReceiveQueueRecords "
     "AcknowledgeQueueRecords RestoreDeadLetterQueueRecords",
     kQueuesHint},
    {kNotFoundReason,
     "DescribeChannel UpdateChannel DeleteChannel RedeliverChannel",
     kChannelsHint},
    {kNotFoundReason, "",
     "run `trireme stream list`, `trireme shard list STREAM` or `trireme "
     "consumer list STREAM` to see what exists"},

    {kInUseReason,
     "PutRole PutUser RewrapDataKeys SubscribeToShard VerifyGroups", ""},
    {kInUseReason, "RestoreStream",
     "use --as to restore the stream under another name"},
    {kInUseReason, "ResetConsumerGroupShard", kClusterHint, "node "},
    {kInUseReason,
     "ResetConsumerGroup ResetConsumerGroupShard DeleteConsumerGroup",
     "stop the group's workers first; `trireme group describe STREAM GROUP` "
     "lists them"},
    {kInUseReason, "RemoveCell",
     "run `trireme cluster drain --cell CELL` to move the open shards, or use "
     "--move-data to move the stored records as well"},
    {kInUseReason, "AddCell AddGroups DrainCell ReplaceNode FinalizeUpgrade",
     kClusterHint},
    {kInUseReason, "CreateSchema", kSchemasHint},
    {kInUseReason, "CreateQueue", kQueuesHint},
    {kInUseReason, "CreateChannel", kChannelsHint},
    {kInUseReason, "CreateStream", kStreamsHint},
    {kInUseReason, "RegisterStreamConsumer",
     "run `trireme consumer list STREAM` to see the registered consumers"},
    {kInUseReason, "DeleteStream", kQueuesHint, " queue"},
    {kInUseReason, "DeleteStream", kChannelsHint, " channel"},
    {kInUseReason, "DeleteStream",
     "run `trireme stream describe-stream-summary STREAM` to see its status; "
     "--enforce-consumer-deletion also deletes its registered consumers"},
    {kInUseReason, "",
     "run `trireme stream describe-stream-summary STREAM` to see its status; "
     "use --wait to let each change finish before the next"},

    {"UnrecognizedClientException", "",
     "save an access key with `trireme login`, or set AWS_ACCESS_KEY_ID and "
     "AWS_SECRET_ACCESS_KEY (and AWS_SESSION_TOKEN for temporary credentials)"},
    {"AccessDeniedException", "",
     "run `trireme whoami` to see your user; an administrator can see and "
     "change its permissions with `trireme key policy USER`"},
    {"LimitExceededException", "",
     "change the limit with `trireme stream update-retention`, or remove "
     "records with `trireme stream trim`",
     "its size limit"},
    {"DiskFull", "", kDiskSpaceHint},
    // The result of one record can only have the error codes of Kinesis.
    {"ProvisionedThroughputExceededException", "", kDiskSpaceHint,
     "disk space"},
    {"ProvisionedThroughputExceededException", "", kDiskSpaceHint,
     "nearly full"},
    {"NoLeader", "",
     "a leader election is in progress, or there is no quorum; retry, or run "
     "`trireme cluster status`"},
};

bool HintAppliesTo(const Hint& hint, const std::string& call) {
  const std::vector<absl::string_view> calls = absl::StrSplit(hint.calls, ' ');
  return hint.calls.empty() || absl::c_linear_search(calls, call);
}

}  // namespace

absl::string_view HintFor(const absl::Status& status) {
  // gRPC says this of any HTTP server.
  if (absl::StrContains(status.message(), "Received http2 header with status"))
    return "this address serves HTTP, not gRPC; --endpoint needs the gRPC port "
           "(usually 7420), not the AWS port (4567) or the console port (7480)";
  const std::string reason = client::Reason(status);
  const std::string call = client::FailedCall(status);
  for (const Hint& hint : kHints) {
    if (hint.reason == reason && HintAppliesTo(hint, call) &&
        absl::StrContains(status.message(), hint.message_part))
      return hint.text;
  }
  if (absl::IsUnimplemented(status))
    return "the node runs an earlier version that does not have this operation";
  // Waiting does not help against a quota.
  if (absl::IsResourceExhausted(status) && reason != "LimitExceededException")
    return "the cluster is busy; retry, or increase --timeout";
  if (absl::IsDeadlineExceeded(status))
    return "increase --timeout, or run `trireme cluster status`";
  return "";
}

}  // namespace trireme::cli
