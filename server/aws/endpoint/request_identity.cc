#include "server/aws/endpoint/request_identity.h"

#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "absl/time/clock.h"
#include "server/access/authorizer.h"
#include "server/aws/endpoint/metrics_sink.h"
#include "server/aws/endpoint/service_names.h"
#include "server/aws/intake/record_intake.h"
#include "server/aws/protocol/identity/basic_credentials.h"
#include "server/aws/protocol/identity/canonical_request.h"
#include "server/aws/protocol/identity/presented_signature.h"
#include "storage/base/errors.h"

namespace trireme {
namespace {

const std::vector<std::string> kServices = {"kinesis", "dynamodb", "monitoring",
                                            "glue",    "sts",      "firehose"};

// A disabled key is as good as none.
AccessKeys EnabledKeysOf(const AccessDirectory& directory) {
  std::vector<AccessKey> keys;
  for (const auto& [id, key] : directory.keys()) {
    if (!key.disabled && !key.is_locked()) keys.push_back({id, key.secret});
  }
  return AccessKeys::Make(std::move(keys)).value_or(AccessKeys());
}

// Of the key that a request says it is signed with.
std::string ShownKeyId(const HttpRequest& request) {
  const AwsOr<PresentedSignature> shown = ReadPresentedSignature(request);
  if (!shown.ok()) return "";
  return shown->credential.substr(0, shown->credential.find('/'));
}

// Why this node cannot verify a key that may be valid; clients retry on it.
absl::Status CheckCanVerify(absl::string_view key_id,
                            const AccessDirectory& known, bool is_current) {
  const UserKey* const key = known.FindKey(key_id);
  if (key != nullptr && key->is_locked()) return LockedSecret(key->stored);
  const bool is_unknown = !key_id.empty() && (key == nullptr || key->disabled);
  return is_unknown && !is_current ? AccessNotCurrent() : absl::OkStatus();
}

// A presigned request has it in its query.
std::string SessionTokenOf(const HttpRequest& request) {
  for (QueryParameter& parameter : ParseQuery(QueryOf(request.target))) {
    if (parameter.name == "X-Amz-Security-Token")
      return std::move(parameter.value);
  }
  return std::string(request.Header("x-amz-security-token"));
}

// What the request says it is for, as policies name it; maybe nothing.
std::string ClaimedAction(const HttpRequest& request, Port port) {
  if (port == Port::kOperations) return "trireme:GetMetrics";
  if (RecordIntake::Takes(request)) return "kinesis:PutRecords";
  if (OtherServiceOf(request) == "sts") return "sts:GetCallerIdentity";
  if (MetricsSink::Takes(request)) return "cloudwatch:PutMetricData";
  const std::pair<absl::string_view, absl::string_view> target =
      absl::StrSplit(request.Header("x-amz-target"), absl::MaxSplits('.', 1));
  const absl::string_view service =
      absl::StripPrefix(target.first.substr(0, target.first.find('_')), "AWS");
  if (target.second.empty()) return "";
  return absl::StrCat(absl::AsciiStrToLower(service), ":", target.second);
}

}  // namespace

RequestIdentity::Known::Known(std::shared_ptr<const AccessDirectory> from)
    : directory(std::move(from)),
      keys(EnabledKeysOf(*directory)),
      verifier(keys, SignatureScope{kServices, /*region=*/""}) {}

Caller RequestIdentity::StrangerOf(const HttpRequest& request,
                                   const RequestId& id) const {
  Caller caller;
  caller.port = port_;
  caller.address = request.address;
  caller.secure = request.secure;
  caller.request_id = id;
  return caller;
}

std::shared_ptr<const RequestIdentity::Known> RequestIdentity::known() const {
  std::shared_ptr<const AccessDirectory> directory = access_->directory();
  {
    absl::ReaderMutexLock lock(&mu_);
    if (known_ != nullptr && known_->directory == directory) return known_;
  }
  auto made = std::make_shared<const Known>(std::move(directory));
  absl::MutexLock lock(&mu_);
  return known_ = std::move(made);
}

AwsOr<Caller> RequestIdentity::OfSigner(const HttpRequest& request,
                                        const RequestId& id) const {
  const bool is_current = access_->is_current();
  const std::shared_ptr<const Known> callers = known();
  Caller caller = StrangerOf(request, id);
  const AccessDirectory& directory = *callers->directory;
  if (!directory.AsksWho(port_) && directory.knows_nobody()) return caller;
  const std::string key_id = ShownKeyId(request);
  if (directory.FindKey(key_id) == nullptr) {
    const std::string token = SessionTokenOf(request);
    if (IsSessionToken(token)) {
      const absl::StatusOr<RoleSessionPtr> session =
          OpenSession(directory, key_id, token);
      if (session.ok()) return OfSession(request, caller, *session);
      if (absl::IsUnavailable(session.status()))
        return ToAwsError(session.status());
      if (is_current)
        return Refuse(request, caller, ToAwsError(session.status()));
    }
    if (!directory.AsksWho(port_)) return caller;
  }
  const absl::Status verifiable = CheckCanVerify(key_id, directory, is_current);
  if (!verifiable.ok()) return ToAwsError(verifiable);
  const AwsOr<CallerIdentity> signer =
      callers->verifier.Verify(request, absl::Now());
  if (!signer.ok()) return Refuse(request, caller, signer.error());
  caller.access_key_id = signer->access_key_id;
  return caller;
}

AwsOr<Caller> RequestIdentity::OfSession(const HttpRequest& request,
                                         Caller caller,
                                         const RoleSessionPtr& session) const {
  const SignatureVerifier verifier(
      AccessKeys::Make({session->key}).value_or(AccessKeys()),
      SignatureScope{kServices, /*region=*/""});
  const AwsOr<CallerIdentity> signer = verifier.Verify(request, absl::Now());
  if (!signer.ok()) return Refuse(request, caller, signer.error());
  caller.access_key_id = session->key.id;
  caller.session = session;
  return caller;
}

AwsOr<Caller> RequestIdentity::OfSender(const HttpRequest& request) const {
  const bool is_current = access_->is_current();
  const std::shared_ptr<const Known> callers = known();
  if (!callers->directory->AsksWho(port_) || !HasBasicCredentials(request)) {
    return OfSigner(request);
  }
  const absl::Status verifiable =
      CheckCanVerify(BasicCredentialsOf(request).value_or(AccessKey()).id,
                     *callers->directory, is_current);
  if (!verifiable.ok()) return ToAwsError(verifiable);
  Caller caller = StrangerOf(request, RequestId());
  const AwsOr<std::string> key_id =
      CheckBasicCredentials(request, callers->keys);
  if (!key_id.ok()) return Refuse(request, caller, key_id.error());
  caller.access_key_id = *key_id;
  return caller;
}

AwsError RequestIdentity::Refuse(const HttpRequest& request,
                                 const Caller& caller, AwsError error) const {
  if (const absl::StatusOr<Broker*> broker = served_->Get(); broker.ok()) {
    const absl::Status why =
        MakeError(ErrorReason::kUnauthenticated,
                  absl::StrCat(error.code, ": ", error.message));
    Caller claimed = caller;
    claimed.access_key_id =
        BasicCredentialsOf(request).value_or(AccessKey{ShownKeyId(request)}).id;
    (*broker)
        ->authorizer()
        .Refuse(claimed, ClaimedAction(request, port_), why)
        .IgnoreError();
  }
  absl::StrAppend(&error.message, access_->ExposureAdvice());
  return error;
}

}  // namespace trireme
