#include "client/cli/session/session.h"

#include <algorithm>
#include <cstdlib>
#include <fstream>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "client/cli/output/exit_code.h"
#include "client/cli/output/format.h"
#include "client/cli/output/hints.h"
#include "client/cli/session/open_file.h"
#include "client/error.h"
#include "client/status_macros.h"
#include "proto/common/text/control_characters.h"

namespace trireme::cli {
namespace {

int CodeOf(const absl::Status& status) {
  if (absl::IsNotFound(status)) return kExitNotFound;
  if (absl::IsUnavailable(status) || absl::IsDeadlineExceeded(status)) {
    return kExitUnavailable;
  }
  if (absl::IsInvalidArgument(status)) return kExitUsage;
  return kExitFailed;
}

// An error may have several lines, and may quote another client.
std::string EscapeEachLine(absl::string_view message) {
  return absl::StrJoin(absl::StrSplit(message, '\n'), "\n",
                       [](std::string* out, absl::string_view line) {
                         *out += EscapeControlCharacters(line);
                       });
}

// Otherwise the saved key, which may be an administrator's, would be used
// instead of the key that the user meant.
absl::Status CheckNoPartialKey() {
  const auto is_set = [](const char* name) {
    const char* const value = std::getenv(name);
    return value != nullptr && *value != '\0';
  };
  if (is_set("AWS_ACCESS_KEY_ID") == is_set("AWS_SECRET_ACCESS_KEY"))
    return absl::OkStatus();
  return absl::InvalidArgumentError(
      "only one of AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY is set; set "
      "both, or unset both to use the saved key");
}

}  // namespace

absl::StatusOr<std::optional<client::TlsOptions>> Session::FindTls(
    std::optional<client::TlsOptions> saved) const {
  client::TlsOptions tls = saved.value_or(client::TlsOptions());
  if (!tls_files.ca.empty()) tls.ca = tls_files.ca;
  if (!tls_files.certificate.empty()) tls.certificate = tls_files.certificate;
  if (!tls_files.key.empty()) tls.key = tls_files.key;
  const char* const ca = std::getenv("TRIREME_TLS_CA");
  if (tls.ca.empty() && ca != nullptr && *ca != '\0') {
    tls.ca = ca;
    std::ifstream file;
    if (const absl::Status opened = OpenFile(tls.ca, file); !opened.ok()) {
      return absl::InvalidArgumentError(
          absl::StrCat("TRIREME_TLS_CA: ", opened.message()));
    }
  }
  if (!tls.ca.empty() || !tls.certificate.empty() || !tls.key.empty())
    saved = std::move(tls);
  return saved;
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
          absl::StrCat("context '", name, "' does not exist in ", path,
                       "; run `trireme context list` to see the contexts"));
    }
    if (!name.empty()) found = contexts.all[name];
  }
  if (!endpoints.empty()) found.endpoints = endpoints;
  if (found.endpoints.empty()) {
    found.endpoints = client::ClientOptions().endpoints;
  }
  for (std::string& endpoint : found.endpoints)
    absl::StripAsciiWhitespace(&endpoint);
  CLIENT_ASSIGN_OR_RETURN(found.tls, FindTls(found.tls));
  if (access_key.has_value()) {
    found.access_key = access_key;
  } else if (context.empty() || !found.access_key.has_value()) {
    if (found.access_key.has_value())
      CLIENT_RETURN_IF_ERROR(CheckNoPartialKey());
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

std::string Session::UnusedLoginHint() const {
  if (!context.empty() || access_key.has_value()) return "";
  absl::StatusOr<Contexts> contexts = Contexts::Load(Contexts::DefaultPath());
  if (!contexts.ok()) return "";
  const std::string& name = contexts->selected;
  if (!contexts->all[name].access_key.has_value()) return "";
  if (!endpoints.empty()) {
    return absl::StrCat("with --endpoint, the key saved in context '", name,
                        "' is not sent; add --context ", name, " to use it");
  }
  if (!client::AccessKeyOfEnvironment().has_value()) return "";
  return absl::StrCat("AWS_ACCESS_KEY_ID overrides the key saved in context '",
                      name, "'; unset it, or add --context ", name);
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
  std::string hint;
  if (reason == "UnrecognizedClientException") hint = UnusedLoginHint();
  if (hint.empty()) hint = std::string(HintFor(status));
  if (json()) {
    TellInJson(call, reason.empty() ? code : reason, message, hint, request);
    return CodeOf(status);
  }
  console_.err << "trireme: " << (call.empty() ? "" : call + ": ")
               << (reason.empty() ? "" : reason + ": ")
               << EscapeEachLine(message) << " (" << code << ")\n";
  if (!hint.empty()) console_.err << "  hint: " << hint << "\n";
  if (!request.empty()) console_.err << "  request: " << request << "\n";
  return CodeOf(status);
}

int Session::FailUsage(const std::string& message) {
  const std::string hint = absl::StrCat("see `", command_name, " --help`");
  if (json()) {
    TellInJson("", "Usage", message, hint);
  } else {
    console_.err << "trireme: " << message << "\n  hint: " << hint << "\n";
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
