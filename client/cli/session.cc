#include "client/cli/session.h"

#include <algorithm>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "client/cli/exit_code.h"
#include "client/cli/format.h"
#include "client/error.h"
#include "client/status_macros.h"

namespace trireme::cli {
namespace {

// What the reader of a message can do. The first that fits is told.
struct Hint {
  absl::string_view reason;
  absl::string_view call;  // Empty: any.
  absl::string_view text;  // Empty: the message says it all.
  absl::string_view message = "";  // A part of it; empty: any.
};
constexpr char kClosedHint[] =
    "it may speak TLS: name it https://HOST:PORT, with --tls-ca; or want to "
    "know who connects: --tls-cert and --tls-key";
constexpr char kKeysHint[] = "`trireme key list` shows users and their keys";
constexpr char kClusterHint[] =
    "`trireme cluster status` shows the nodes and cells there are";
constexpr char kGroupsHint[] =
    "`trireme group list` shows the groups there are, with their streams; "
    "`trireme stream list` shows all streams";
constexpr char kWorkersHint[] =
    "stop its workers first; `trireme group describe STREAM GROUP` shows them";
constexpr char kSchemasHint[] =
    "`trireme schema list` shows the schemas there are";
constexpr char kQueuesHint[] =
    "`trireme queue list` shows the queues there are";
const Hint kHints[] = {
    {client::kNotConnected, "",
     "it does not speak TLS: name it without https://, and without --tls-ca",
     "wrong version number"},
    {client::kNotConnected, "",
     "--tls-ca must be the authority that the node's certificate is of "
     "(`trireme cert authority` wrote it as ca.crt), and neither may have "
     "expired",
     "certificate verify failed"},
    {client::kNotConnected, "",
     "the node's certificate is for other addresses: connect to one of those, "
     "or make one for this address too with `trireme cert node`",
     "is not in peer certificate"},
    {client::kNotConnected, "", kClosedHint, "Socket closed"},
    {client::kNotConnected, "", kClosedHint, "Connection reset"},
    {client::kNotConnected, "", kClosedHint, "Broken pipe"},
    {client::kNotConnected, "",
     "is triremed running there? Start one with `triremed --dev`, or name "
     "another address with --endpoint HOST:PORT"},
    {client::kOutcomeUnknown, "",
     "look before you repeat it: the first attempt may have worked"},
    {"ResourceNotFoundException", "DeleteResourcePolicy", ""},
    {"ResourceNotFoundException", "VerifyGroups",
     "`trireme cluster status` shows the groups there are"},
    {"ResourceNotFoundException", "CreateAccessKey", kKeysHint},
    {"ResourceNotFoundException", "UpdateAccessKey", kKeysHint},
    {"ResourceNotFoundException", "DeleteAccessKey", kKeysHint},
    {"ResourceNotFoundException", "DeleteUser", kKeysHint},
    {"ResourceNotFoundException", "SimulateAccess", kKeysHint},
    {"ResourceInUseException", "PutRole", ""},
    {"ResourceInUseException", "PutUser", ""},
    {"ResourceNotFoundException", "RestoreStream", ""},
    {"ResourceInUseException", "RestoreStream",
     "--as gives the restored stream another name"},
    {"ResourceNotFoundException", "DescribeConsumerGroup", kGroupsHint},
    {"ResourceNotFoundException", "ResetConsumerGroup", kGroupsHint},
    {"ResourceNotFoundException", "DeleteConsumerGroup", kGroupsHint},
    {"ResourceInUseException", "ResetConsumerGroup", kWorkersHint},
    {"ResourceInUseException", "DeleteConsumerGroup", kWorkersHint},
    {"ResourceInUseException", "RemoveCell",
     "`trireme cluster drain --cell` has its shards go on elsewhere; "
     "--move-data hands over all it has, records too"},
    {"ResourceInUseException", "AddCell", kClusterHint},
    {"ResourceInUseException", "AddGroups", kClusterHint},
    {"ResourceInUseException", "DrainCell", kClusterHint},
    {"ResourceInUseException", "ReplaceNode", kClusterHint},
    {"ResourceInUseException", "FinalizeUpgrade", kClusterHint},
    {"ResourceNotFoundException", "RemoveCell", kClusterHint},
    {"ResourceNotFoundException", "DrainCell", kClusterHint},
    {"ResourceNotFoundException", "DrainNode", kClusterHint},
    {"ResourceNotFoundException", "ReplaceNode", kClusterHint},
    {"ResourceNotFoundException", "DeleteSchema", kSchemasHint},
    {"ResourceNotFoundException", "GetSchemaVersion", kSchemasHint},
    {"ResourceNotFoundException", "RegisterSchemaVersion", kSchemasHint},
    {"ResourceNotFoundException", "UpdateSchema", kSchemasHint},
    {"ResourceInUseException", "CreateSchema", kSchemasHint},
    {"ResourceNotFoundException", "DescribeQueue", kQueuesHint},
    {"ResourceNotFoundException", "UpdateQueue", kQueuesHint},
    {"ResourceNotFoundException", "DeleteQueue", kQueuesHint},
    {"ResourceNotFoundException", "ReceiveQueueRecords", kQueuesHint},
    {"ResourceNotFoundException", "AcknowledgeQueueRecords", kQueuesHint},
    {"ResourceNotFoundException", "RestoreDeadLetterQueueRecords", kQueuesHint},
    {"ResourceInUseException", "CreateQueue", kQueuesHint},
    {"ResourceInUseException", "DeleteStream", kQueuesHint, " queue"},
    {"ResourceNotFoundException", "",
     "`trireme stream list` shows the streams there are, `trireme shard list "
     "STREAM` their shards, `trireme consumer list STREAM` its consumers"},
    {"ResourceInUseException", "CreateStream",
     "the name is taken: `trireme stream list` shows the streams there are"},
    {"ResourceInUseException", "RegisterStreamConsumer",
     "`trireme consumer list STREAM` shows the consumers there are"},
    {"ResourceInUseException", "DeleteStream",
     "`trireme stream describe-stream-summary STREAM` shows its status, "
     "`trireme consumer list STREAM` its consumers: "
     "--enforce-consumer-deletion lets them go with it"},
    {"ResourceInUseException", "SubscribeToShard", ""},
    {"ResourceInUseException", "VerifyGroups", ""},
    {"ResourceInUseException", "",
     "`trireme stream describe-stream-summary STREAM` shows its status; with "
     "--wait, a change is waited for"},
    {"UnrecognizedClientException", "",
     "`trireme login` keeps an access key; AWS_ACCESS_KEY_ID and "
     "AWS_SECRET_ACCESS_KEY name one too, with AWS_SESSION_TOKEN if it is "
     "temporary"},
    {"AccessDeniedException", "",
     "`trireme whoami` says whose calls these are, `trireme key policy USER` "
     "what he may do"},
    {"NoLeader", "",
     "a group is electing a leader; try again in a second, or see `trireme "
     "cluster status`"},
};

absl::string_view HintOf(const absl::Status& status) {
  const std::string reason = client::Reason(status);
  const std::string call = client::FailedCall(status);
  for (const Hint& hint : kHints) {
    if (hint.reason != reason) continue;
    if (!absl::StrContains(status.message(), hint.message)) continue;
    if (hint.call.empty() || hint.call == call) return hint.text;
  }
  if (absl::IsUnimplemented(status) && call == "VerifyGroups") {
    return "the node runs an earlier version, which does not know this call";
  }
  // A limit that is told by name is no matter of time.
  if (absl::IsResourceExhausted(status) && reason != "LimitExceededException") {
    return "the cluster is busy; try again, or allow more time with --timeout";
  }
  if (absl::IsDeadlineExceeded(status)) {
    return "allow more time with --timeout, or see `trireme cluster status`";
  }
  return "";
}

int CodeOf(const absl::Status& status) {
  if (absl::IsNotFound(status)) return kExitNotFound;
  if (absl::IsUnavailable(status) || absl::IsDeadlineExceeded(status)) {
    return kExitUnavailable;
  }
  if (absl::IsInvalidArgument(status)) return kExitUsage;
  return kExitFailed;
}

}  // namespace

std::optional<client::TlsOptions> Session::tls() const {
  if (tls_files.ca.empty() && tls_files.certificate.empty() &&
      tls_files.key.empty()) {
    return std::nullopt;
  }
  return tls_files;
}

absl::StatusOr<ClusterContext> Session::FindCluster() const {
  ClusterContext found;
  // Another cluster than the selected one must not see its token.
  if (!context.empty() || endpoints.empty()) {
    const std::string path = Contexts::DefaultPath();
    CLIENT_ASSIGN_OR_RETURN(Contexts contexts, Contexts::Load(path));
    const std::string& name = context.empty() ? contexts.selected : context;
    if (!name.empty() && !contexts.all.contains(name)) {
      return absl::InvalidArgumentError(
          absl::StrCat("there is no context '", name, "' in ", path));
    }
    if (!name.empty()) found = contexts.all[name];
  }
  if (!endpoints.empty()) found.endpoints = endpoints;
  if (found.endpoints.empty()) {
    found.endpoints = client::ClientOptions().endpoints;
  }
  if (tls().has_value()) found.tls = tls();
  if (access_key.has_value()) {
    found.access_key = access_key;
  } else if (context.empty() || !found.access_key.has_value()) {
    const auto key = client::AccessKeyOfEnvironment();
    if (key.has_value()) found.access_key = key;
  }
  return found;
}

absl::StatusOr<std::unique_ptr<client::Client>> Session::NewClient() const {
  CLIENT_ASSIGN_OR_RETURN(const ClusterContext cluster, FindCluster());
  return MakeClient(cluster);
}

absl::StatusOr<std::unique_ptr<client::Client>> Session::MakeClient(
    const ClusterContext& cluster) const {
  client::ClientOptions options;
  options.endpoints = cluster.endpoints;
  options.tls = cluster.tls;
  options.access_key = cluster.access_key;
  options.timeout = timeout;
  options.connect_timeout = std::min(timeout, options.connect_timeout);
  // Whoever waits for an answer at a prompt wants to know at once.
  options.refused_timeout = absl::ZeroDuration();
  return client::Client::Create(std::move(options));
}

absl::StatusOr<client::Client*> Session::client() {
  if (client_ == nullptr) {
    CLIENT_ASSIGN_OR_RETURN(used_, FindCluster());
    CLIENT_ASSIGN_OR_RETURN(client_, MakeClient(used_));
    on_interrupt_.emplace(interrupt_, [this] { client_->Cancel(); });
  }
  return client_.get();
}

int Session::Fail(const absl::Status& status) {
  if (interrupt_.cancelled()) {
    console_.err << "trireme: interrupted\n";
    return kExitInterrupted;
  }
  const std::string call = client::FailedCall(status);
  const std::string reason = client::Reason(status);
  const std::string message(status.message());
  const std::string code = absl::StatusCodeToString(status.code());
  const std::string request = client::RequestId(status);
  const absl::string_view hint = HintOf(status);
  if (json()) {
    TellInJson(call, reason.empty() ? code : reason, message, hint, request);
    return CodeOf(status);
  }
  console_.err << "trireme: " << (call.empty() ? "" : call + ": ")
               << (reason.empty() ? "" : reason + ": ") << message << " ("
               << code << ")\n";
  if (!hint.empty()) console_.err << "  hint: " << hint << "\n";
  if (!request.empty()) console_.err << "  request: " << request << "\n";
  return CodeOf(status);
}

int Session::FailUsage(const std::string& message) {
  constexpr char kHint[] = "see `trireme --help`, or --help of the command";
  if (json()) {
    TellInJson("", "Usage", message, kHint);
  } else {
    console_.err << "trireme: " << message << "\n  hint: " << kHint << "\n";
  }
  return kExitUsage;
}

void Session::TellInJson(const std::string& operation, const std::string& code,
                         const std::string& message, absl::string_view hint,
                         const std::string& request) {
  Json error{{"Code", code}, {"Message", message}};
  if (!operation.empty()) error["Operation"] = operation;
  if (!hint.empty()) error["Hint"] = hint;
  if (!request.empty()) error["RequestId"] = request;
  console_.err << Dump({{"Error", error}}, true) << "\n";
}

}  // namespace trireme::cli
