#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "server/access/access_facts.h"
#include "server/access/policy_warnings.h"
#include "server/grpc/calls/api_services.h"
#include "server/grpc/messages/stream_messages.h"
#include "server/grpc/services/access_simulation.h"
#include "server/streams/admin/user_removal.h"
#include "server/streams/tables/access_operations.h"
#include "storage/base/validation.h"
#include "trireme/v1/access.pb.h"

namespace trireme {
namespace {

void ToMessage(const AccessDirectory& known, const Account& account,
               v1::ListUsersResponse* response) {
  response->set_mode(known.closed() ? v1::CLOSED : v1::OPEN);
  std::map<std::string, v1::User*> users;
  for (const auto& [name, user] : known.users()) {
    v1::User& added = *response->add_users();
    added.set_user_name(name);
    added.set_arn((user->is_role() ? RoleArn : UserArn)(account, name));
    for (const TrustRule& rule : user->trust_rules) {
      v1::TrustRule& trusted = *added.add_trust_rules();
      trusted.set_issuer(rule.issuer);
      trusted.set_audience(rule.audience);
      trusted.set_subject(rule.subject);
    }
    if (user->is_role())
      added.set_max_session_duration_seconds(user->session_seconds_max);
    added.set_policy(user->policy_text);
    added.set_is_root(user->is_root);
    if (!user->is_root) ToTimestamp(user->created, added.mutable_created());
    users[name] = &added;
  }
  for (const auto& [id, key] : known.keys()) {
    v1::AccessKey& added = *users[key.user->name]->add_access_keys();
    added.set_access_key_id(id);
    added.set_disabled(key.disabled);
    if (!key.user->is_root) ToTimestamp(key.created, added.mutable_created());
  }
  for (const auto& [name, user] : users) {
    std::sort(user->mutable_access_keys()->begin(),
              user->mutable_access_keys()->end(),
              [](const v1::AccessKey& a, const v1::AccessKey& b) {
                return std::tuple(a.created().seconds(), a.created().nanos(),
                                  a.access_key_id()) <
                       std::tuple(b.created().seconds(), b.created().nanos(),
                                  b.access_key_id());
              });
  }
}

template <typename Response>
void AddPolicyWarnings(absl::string_view policy, const Account& account,
                       Response* response) {
  for (std::string& warning :
       PolicyWarnings(policy, Policy::Kind::kOfUser, account))
    response->add_warnings(std::move(warning));
}

Task<absl::StatusOr<v1::PutUserResponse>> OnPutUser(
    Broker& broker, const v1::PutUserRequest& message, RequestContext context) {
  CO_ASSIGN_OR_RETURN(const bool created,
                      co_await broker.access().PutUser(
                          message.user_name(), message.policy(), context));
  v1::PutUserResponse response;
  response.set_created(created);
  AddPolicyWarnings(message.policy(), broker.account(), &response);
  co_return response;
}

void AddIssuerWarning(const v1::PutRoleRequest& request, const Broker& broker,
                      v1::PutRoleResponse* response) {
  for (const v1::TrustRule& rule : request.trust_rules()) {
    if (absl::c_linear_search(broker.token_issuers(), rule.issuer())) continue;
    return response->add_warnings(
        absl::StrCat("the issuer \"", rule.issuer(),
                     "\" is not in this node's oidc_issuers, which lists [",
                     absl::StrJoin(broker.token_issuers(), ", "), "]"));
  }
}

Task<absl::StatusOr<v1::PutRoleResponse>> OnPutRole(
    Broker& broker, const v1::PutRoleRequest& message, RequestContext context) {
  std::vector<TrustRule> rules;
  for (const v1::TrustRule& rule : message.trust_rules())
    rules.push_back({rule.issuer(), rule.audience(), rule.subject()});
  CO_RETURN_IF_ERROR(co_await broker.access().PutRole(
      message.user_name(), message.policy(), std::move(rules),
      message.max_session_duration_seconds(), context));
  v1::PutRoleResponse response;
  response.set_role_arn(RoleArn(broker.account(), message.user_name()));
  AddPolicyWarnings(message.policy(), broker.account(), &response);
  AddIssuerWarning(message, broker, &response);
  co_return response;
}

Task<absl::Status> OnDeleteUser(Broker& broker,
                                const v1::DeleteUserRequest& message,
                                RequestContext context) {
  co_return co_await broker.user_removal().Delete(message.user_name(), context);
}

Task<absl::StatusOr<v1::ListUsersResponse>> OnListUsers(
    Broker& broker, const v1::ListUsersRequest& /*message*/,
    RequestContext context) {
  CO_ASSIGN_OR_RETURN(const auto known, co_await broker.access().Read(context));
  v1::ListUsersResponse response;
  ToMessage(*known, broker.account(), &response);
  co_return response;
}

Task<absl::StatusOr<v1::CreateAccessKeyResponse>> OnCreateAccessKey(
    Broker& broker, const v1::CreateAccessKeyRequest& message,
    RequestContext context) {
  CO_ASSIGN_OR_RETURN(const AccessKey made, co_await broker.access().CreateKey(
                                                message.user_name(), context));
  v1::CreateAccessKeyResponse response;
  response.set_access_key_id(made.id);
  response.set_secret_access_key(made.secret);
  co_return response;
}

Task<absl::Status> OnUpdateAccessKey(Broker& broker,
                                     const v1::UpdateAccessKeyRequest& message,
                                     RequestContext context) {
  co_return co_await broker.access().SetDisabled(message.access_key_id(),
                                                 message.disabled(), context);
}

Task<absl::Status> OnDeleteAccessKey(Broker& broker,
                                     const v1::DeleteAccessKeyRequest& message,
                                     RequestContext context) {
  co_return co_await broker.access().DeleteKey(message.access_key_id(),
                                               context);
}

Task<absl::Status> OnUpdateAccessMode(
    Broker& broker, const v1::UpdateAccessModeRequest& message,
    RequestContext context) {
  const v1::AccessMode mode = message.mode();
  if (mode != v1::OPEN && mode != v1::CLOSED)
    co_return BadEnum("mode", mode, {"OPEN", "CLOSED"});
  co_return co_await broker.access().SetClosed(mode == v1::CLOSED, context);
}

Task<absl::StatusOr<v1::GetCallerIdentityResponse>> OnGetCallerIdentity(
    Broker& broker, const v1::GetCallerIdentityRequest& /*message*/,
    RequestContext context) {
  v1::GetCallerIdentityResponse response;
  const Authorizer& authorizer = broker.authorizer();
  if (const auto user = authorizer.UserOf(context.caller())) {
    response.set_arn(authorizer.CallerArn(context.caller(), *user));
    response.set_user_name(user->name);
    response.set_access_key_id(context.caller().access_key_id);
  }
  co_return response;
}

Task<absl::StatusOr<v1::SimulateAccessResponse>> OnSimulateAccess(
    Broker& broker, const v1::SimulateAccessRequest& message,
    RequestContext context) {
  CO_ASSIGN_OR_RETURN(const auto known, co_await broker.access().Read(context));
  co_return SimulateAccess(broker, *known, message);
}

}  // namespace

AccessService::AccessService(const ServedBroker* served)
    : ApiService("trireme.v1.Access", served) {
  Serve("PutUser", OnPutUser);
  Serve("PutRole", OnPutRole);
  Serve("DeleteUser", OnDeleteUser);
  Serve("ListUsers", OnListUsers);
  Serve("CreateAccessKey", OnCreateAccessKey);
  Serve("UpdateAccessKey", OnUpdateAccessKey);
  Serve("DeleteAccessKey", OnDeleteAccessKey);
  Serve("UpdateAccessMode", OnUpdateAccessMode);
  Serve("GetCallerIdentity", OnGetCallerIdentity);
  Serve("SimulateAccess", OnSimulateAccess);
}

}  // namespace trireme
