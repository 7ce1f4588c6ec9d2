#include "server/aws/sts/sts_service.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "server/access/authorizer.h"
#include "server/aws/protocol/query_protocol.h"
#include "server/aws/protocol/request_id.h"
#include "server/broker/broker.h"
#include "server/streams/tables/access_operations.h"
#include "storage/base/errors.h"

namespace trireme {
namespace {

constexpr char kStsNamespace[] = "https://sts.amazonaws.com/doc/2011-06-15/";
constexpr char kAssumeRole[] = "AssumeRoleWithWebIdentity";
constexpr char kGetIdentity[] = "GetCallerIdentity";
constexpr size_t kStsFormBytesMax = 64u << 10;
constexpr size_t kWaitingLoginsMax = 256;
constexpr absl::Duration kLoginTimeout = absl::Seconds(10);

AwsError Throttled() {
  return {
      400, "Throttling",
      "Rate exceeded: this node gets too many logins. Retry with a backoff."};
}

// STS has its own names for errors of authentication.
AwsError InStsTerms(AwsError error) {
  if (error.code == "UnrecognizedClientException")
    return {403, "InvalidClientTokenId", error.message};
  if (error.code == "InvalidSignatureException")
    return {403, "SignatureDoesNotMatch", error.message};
  if (error.code == "ExpiredTokenException")
    return {403, "ExpiredToken", error.message};
  return error;
}

std::string SessionXml(const RoleSession& session, const Account& account) {
  return absl::StrCat(
      "<Credentials>", XmlElement("AccessKeyId", session.key.id),
      XmlElement("SecretAccessKey", session.key.secret),
      XmlElement("SessionToken", session.token),
      XmlElement("Expiration",
                 absl::FormatTime("%Y-%m-%dT%H:%M:%SZ", session.expires,
                                  absl::UTCTimeZone())),
      "</Credentials><AssumedRoleUser>",
      XmlElement("Arn", AssumedRoleArn(account, session.role, session.name)),
      XmlElement("AssumedRoleId",
                 absl::StrCat(session.role, ":", session.name)),
      "</AssumedRoleUser>",
      XmlElement("SubjectFromWebIdentityToken", session.identity.subject),
      XmlElement("Provider", session.identity.issuer),
      XmlElement("Audience", session.identity.audience));
}

}  // namespace

// One request. End or Fail ends it.
class StsService::Call {
 public:
  explicit Call(std::shared_ptr<HttpExchange> exchange)
      : exchange_(std::move(exchange)) {}

  const HttpRequest& request() const { return exchange_->request(); }
  RequestId id() const { return RequestId::OfCaller(id_); }
  void Measure(OperationMetrics* metrics) { timer_ = CallTimer(metrics); }

  void End(absl::string_view action, const AwsOr<std::string>& result) {
    if (!result.ok()) return Fail(result.error());
    timer_.End("", id_);
    Respond(200, absl::StrCat("<", action, "Response xmlns=\"", kStsNamespace,
                              "\"><", action, "Result>", *result, "</", action,
                              "Result><ResponseMetadata>",
                              XmlElement("RequestId", id_),
                              "</ResponseMetadata></", action, "Response>"));
  }
  void Fail(const AwsError& error) {
    timer_.End(error.code, id_);
    Respond(error.http_status, QueryErrorXml(kStsNamespace, error));
  }

  // `session` describes the login as far as it is verified, and may be null.
  // `error` is null if the login has succeeded.
  void AuditLogin(Authorizer& authorizer, const std::string& role,
                  RoleSessionPtr session, const AwsError* error) const {
    Caller caller{.port = Port::kAws,
                  .address = request().address,
                  .secure = true,
                  .request_id = id(),
                  .session = std::move(session)};
    if (error != nullptr) {
      return authorizer.AuditLogin(
          caller, role,
          MakeError(ErrorReason::kUnauthenticated,
                    absl::StrCat(error->code, ": ", error->message)));
    }
    caller.access_key_id = caller.session->key.id;
    authorizer.AuditLogin(caller, role, absl::OkStatus());
  }

 private:
  void Respond(int status, std::string xml) {
    exchange_->Respond(
        {status,
         {{"content-type", "text/xml"}, {"x-amzn-requestid", id_}},
         absl::Cord(std::move(xml))});
  }

  const std::shared_ptr<HttpExchange> exchange_;
  const std::string id_ = MakeRequestId();
  CallTimer timer_;
};

StsService::StsService(const ServedBroker* served, Identify identify,
                       std::vector<IssuerConfig> issuers)
    : served_(served),
      identify_(std::move(identify)),
      issuers_(std::move(issuers)),
      pool_("login", /*threads=*/1, kWaitingLoginsMax) {}

void StsService::RefreshIssuers() {
  WorkPool::Job job = [this] { issuers_.Refresh(absl::Now()); };
  // If the queue is full, the logins in it load the keys.
  static_cast<void>(pool_.TrySchedule(job));
}

void StsService::Stop() { pool_.Stop(); }

void StsService::Serve(std::shared_ptr<HttpExchange> exchange) {
  Start(Run(std::move(exchange)));
}

Task<> StsService::Run(std::shared_ptr<HttpExchange> exchange) {
  Call call(std::move(exchange));
  const HttpRequest& request = call.request();
  if (request.body.size() > kStsFormBytesMax) {
    co_return call.Fail(
        {413, "ValidationError",
         absl::StrCat("the request is ", request.body.size(),
                      " bytes; the limit is ", kStsFormBytesMax)});
  }
  FormFields form;
  for (const absl::string_view part :
       {absl::string_view(request.body), QueryOf(request.target)}) {
    for (QueryParameter& field : ParseForm(part))
      form.emplace(std::move(field.name), std::move(field.value));
  }
  const std::string action = form["Action"];
  if (action != kAssumeRole && action != kGetIdentity) {
    co_return call.Fail(
        {400, "InvalidAction",
         absl::StrCat("unsupported STS action '", action.substr(0, 64),
                      "': Trireme serves only ", kGetIdentity, " and ",
                      kAssumeRole)});
  }
  call.Measure(served_->calls().Of(action));
  const absl::StatusOr<Broker*> broker = served_->Get();
  if (!broker.ok()) co_return call.Fail(ToAwsError(broker.status()));
  if (action == kGetIdentity)
    co_return call.End(action, GetCallerIdentity(call, **broker));
  const AwsOr<std::string> session =
      co_await LogIn(call, **broker, std::move(form));
  call.End(action, session);
}

AwsOr<std::string> StsService::GetCallerIdentity(const Call& call,
                                                 Broker& broker) const {
  const AwsOr<Caller> caller = identify_(call.request(), call.id());
  if (!caller.ok()) return InStsTerms(caller.error());
  Authorizer& authorizer = broker.authorizer();
  const absl::Status allowed = authorizer.Check(
      *caller, DeclaredOperation("sts:GetCallerIdentity"), AccessTarget());
  if (!allowed.ok()) return InStsTerms(ToAwsError(allowed));
  // Where authentication is off, an unknown caller may do what root may.
  const std::string& account = broker.account().id;
  std::string arn = absl::StrCat("arn:aws:iam::", account, ":root");
  std::string user_id = account;
  if (const auto user = authorizer.UserOf(*caller)) {
    arn = authorizer.CallerArn(*caller, *user);
    user_id = caller->session == nullptr
                  ? user->name
                  : absl::StrCat(user->name, ":", caller->session->name);
  }
  return absl::StrCat(XmlElement("Arn", arn), XmlElement("UserId", user_id),
                      XmlElement("Account", account));
}

Task<AwsOr<std::string>> StsService::LogIn(const Call& call, Broker& broker,
                                           FormFields form) {
  if (!call.request().secure) {
    co_return AwsError{403, "AccessDenied",
                       "AssumeRoleWithWebIdentity requires TLS, because it "
                       "transmits secrets; use an https:// endpoint"};
  }
  if (!AdmitLogin(call.request().address)) co_return Throttled();
  const AwsOr<LoginRequest> request =
      ParseLogin(std::move(form), broker.account());
  if (!request.ok()) co_return request.error();
  const bool has_entered = co_await pool_.TryEnter();
  if (!has_entered) co_return Throttled();

  Authorizer& authorizer = broker.authorizer();
  const AwsOr<IdentityToken> token =
      VerifyToken(request->token, issuers_, absl::Now());
  if (!token.ok()) {
    call.AuditLogin(authorizer, request->role, nullptr, &token.error());
    co_return token.error();
  }
  // The role may have been created or changed a moment ago, through another
  // node.
  const RequestContext context(broker.clock(), kLoginTimeout);
  const absl::StatusOr<AccessOperations::DirectoryPtr> known =
      co_await broker.access().Read(context);
  if (!known.ok()) co_return ToAwsError(known.status());
  const AwsOr<RoleSession> session =
      AssumeRole(*request, *token, **known, broker.clock()->WallNow());
  if (!session.ok()) {
    const RoleSession attempt{
        .name = request->session_name,
        .identity = {.issuer = token->issuer, .subject = token->subject}};
    call.AuditLogin(authorizer, request->role,
                    std::make_shared<RoleSession>(attempt), &session.error());
    co_return session.error();
  }
  call.AuditLogin(authorizer, request->role,
                  std::make_shared<RoleSession>(*session), nullptr);
  co_return SessionXml(*session, authorizer.account());
}

bool StsService::AdmitLogin(const std::string& address) {
  const int64_t second = absl::ToUnixSeconds(absl::Now());
  absl::MutexLock lock(&mu_);
  if (std::exchange(second_, second) != second) {
    logins_ = 0;
    logins_by_address_.clear();
  }
  if (logins_ >= kLoginsPerSecondMax) return false;
  int& of_address = logins_by_address_[address];
  if (of_address >= kLoginsPerSecondOfAddressMax) return false;
  ++of_address;
  ++logins_;
  return true;
}

}  // namespace trireme
