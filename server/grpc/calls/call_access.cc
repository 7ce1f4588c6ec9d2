#include "server/grpc/calls/call_access.h"

#include <grpcpp/security/auth_context.h>

#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "storage/base/errors.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

constexpr char kAuthorization[] = "authorization";
constexpr char kTransportProperty[] = "transport_security_type";
constexpr char kNameProperty[] = "x509_common_name";
constexpr char kCertificateProperty[] = "x509_pem_cert";
constexpr absl::string_view kScheme = "Bearer ";

// Of "ipv4:127.0.0.1:7420" or "ipv6:%5B::1%5D:7420".
std::string AddressOfPeer(absl::string_view peer) {
  if (!absl::ConsumePrefix(&peer, "ipv4:") &&
      !absl::ConsumePrefix(&peer, "ipv6:")) {
    return "";
  }
  peer = peer.substr(0, peer.rfind(':'));
  if (absl::ConsumePrefix(&peer, "%5B")) absl::ConsumeSuffix(&peer, "%5D");
  if (absl::ConsumePrefix(&peer, "[")) absl::ConsumeSuffix(&peer, "]");
  return std::string(peer);
}

std::string FirstProperty(const grpc::AuthContext& context, const char* name) {
  const std::vector<grpc::string_ref> values = context.FindPropertyValues(name);
  return values.empty() ? "" : std::string(values[0].data(), values[0].size());
}

// A call from within this process says for whom it is made; nobody else's has
// no address.
void HearOfCaller(const grpc::ServerContextBase& context, Caller* caller) {
  for (const bool secure : {false, true}) {
    const auto said = context.client_metadata().find(secure ? kSecureCallerKey
                                                            : kPlainCallerKey);
    if (said == context.client_metadata().end()) continue;
    caller->address = std::string(said->second.data(), said->second.size());
    caller->secure = secure;
  }
}

absl::Status CheckSiteOfCall(const Access& access,
                             const grpc::ServerContextBase& context) {
  const grpc::string_ref host = context.ExperimentalGetAuthority();
  const auto found = context.client_metadata().find("origin");
  const grpc::string_ref origin =
      found == context.client_metadata().end() ? "" : found->second;
  absl::Status allowed = access.CheckSite(
      Port::kGrpc, {host.data(), host.size()}, {origin.data(), origin.size()});
  if (allowed.ok()) return allowed;
  // The operations port has checked the calls that it makes in this process,
  // and a client certificate is authentication.
  const bool is_exempt =
      AddressOfPeer(context.peer()).empty() ||
      !FirstProperty(*context.auth_context(), kCertificateProperty).empty();
  return is_exempt ? absl::OkStatus() : allowed;
}

}  // namespace

const ApiOperation& OperationOf(absl::string_view service,
                                absl::string_view method) {
  // A key that may only put must be able to close its producers.
  if (method == "ReleaseProducer") method = "PutRecords";
  // Its other actions depend on what the call does.
  if (method == "Consume") return DeclaredOperation("kinesis:SubscribeToShard");
  if (method == "CreateEncryptedStream") method = "CreateStream";
  const bool is_of_kinesis = absl::EndsWith(service, ".Records") ||
                             absl::EndsWith(service, ".Streams") ||
                             absl::EndsWith(service, ".Queues") ||
                             absl::EndsWith(service, ".Channels");
  if (is_of_kinesis) return DeclaredOperation(absl::StrCat("kinesis:", method));
  const bool is_of_glue = absl::EndsWith(service, ".Schemas");
  return DeclaredOperation(
      absl::StrCat(is_of_glue ? "glue:" : "trireme:", method));
}

absl::StatusOr<CallAccess> CallAccess::Begin(
    Authorizer* authorizer, const grpc::ServerContextBase& context,
    const RequestId& id, const ApiOperation& operation) {
  const absl::string_view action = operation.action;
  CallAccess access(authorizer, operation);
  Caller& caller = access.caller_;
  caller.request_id = id;
  RETURN_IF_ERROR(CheckSiteOfCall(authorizer->access(), context));
  if (authorizer->IsOpenToAll()) return access;
  const auto proof = context.auth_context();
  caller.address = AddressOfPeer(context.peer());
  // gRPC has one name for each of its two APIs for credentials.
  const std::string transport = FirstProperty(*proof, kTransportProperty);
  caller.secure = transport == "tls" || transport == "ssl";
  if (caller.address.empty()) HearOfCaller(context, &caller);
  caller.certificate_name = FirstProperty(*proof, kNameProperty);
  const auto shown = context.client_metadata().find(kAuthorization);
  if (shown != context.client_metadata().end()) {
    absl::string_view token(shown->second.data(), shown->second.size());
    if (!absl::ConsumePrefix(&token, kScheme)) {
      return authorizer->Refuse(
          caller, action,
          MakeError(ErrorReason::kUnauthenticated,
                    "the authorization metadata must have the form 'Bearer "
                    "TOKEN'; create a token with `trireme key token`"));
    }
    absl::Status opened = authorizer->access().OpenToken(token, &caller);
    if (absl::IsUnavailable(opened)) return opened;
    if (!opened.ok()) return authorizer->Refuse(caller, action, opened);
  }
  absl::Status known = authorizer->CheckKnown(caller, action);
  if (!known.ok()) return known;
  return access;
}

absl::Status CallAccess::CheckTarget(FindTarget target) const {
  if (authorizer_->IsOpenToAll()) return absl::OkStatus();
  return authorizer_->Check(caller_, *operation_, target(operation_->acts_on));
}

std::optional<absl::Status> CallAccess::TryCheckTarget(
    FindTarget target) const {
  if (authorizer_->IsOpenToAll()) return absl::OkStatus();
  return authorizer_->TryCheck(caller_, *operation_,
                               target(operation_->acts_on));
}

absl::Status CallAccess::RetryIfNewlyClosed(absl::Status checked) const {
  const bool said_nothing =
      caller_.access_key_id.empty() && caller_.certificate_name.empty();
  if (ReasonOf(checked) == ErrorReason::kUnauthenticated && said_nothing) {
    return absl::UnavailableError(
        "authentication was enabled while this call was in progress; retry "
        "with credentials");
  }
  return checked;
}

}  // namespace trireme
