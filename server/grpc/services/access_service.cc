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

template <typename Call, typename Response>
void AddPolicyWarnings(const Call& call, Response* response) {
  for (std::string& warning :
       PolicyWarnings(call->request().policy(), Policy::Kind::kOfUser,
                      call->broker().account()))
    response->add_warnings(std::move(warning));
}

void OnPutUser(UnaryCallPtr<v1::PutUserRequest, v1::PutUserResponse> call,
               absl::Duration timeout) {
  const v1::PutUserRequest& message = call->request();
  AccessOperations& access = call->broker().access();
  access.PutUser(message.user_name(), message.policy(), timeout,
                 [call = std::move(call)](const absl::StatusOr<bool>& created) {
                   if (!created.ok()) return call->Reply(created.status());
                   v1::PutUserResponse response;
                   response.set_created(*created);
                   AddPolicyWarnings(call, &response);
                   call->Reply(response);
                 });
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

void OnPutRole(UnaryCallPtr<v1::PutRoleRequest, v1::PutRoleResponse> call,
               absl::Duration timeout) {
  const v1::PutRoleRequest& message = call->request();
  std::vector<TrustRule> rules;
  for (const v1::TrustRule& rule : message.trust_rules())
    rules.push_back({rule.issuer(), rule.audience(), rule.subject()});
  AccessOperations& access = call->broker().access();
  access.PutRole(message.user_name(), message.policy(), std::move(rules),
                 message.max_session_duration_seconds(), timeout,
                 [call = std::move(call)](const absl::Status& put) {
                   if (!put.ok()) return call->Reply(put);
                   v1::PutRoleResponse response;
                   response.set_role_arn(RoleArn(call->broker().account(),
                                                 call->request().user_name()));
                   AddPolicyWarnings(call, &response);
                   AddIssuerWarning(call->request(), call->broker(), &response);
                   call->Reply(response);
                 });
}

void OnDeleteUser(
    UnaryCallPtr<v1::DeleteUserRequest, v1::DeleteUserResponse> call,
    absl::Duration timeout) {
  const v1::DeleteUserRequest& message = call->request();
  const UserRemoval& removal = call->broker().user_removal();
  removal.Delete(message.user_name(), timeout, Acknowledge(std::move(call)));
}

void OnListUsers(UnaryCallPtr<v1::ListUsersRequest, v1::ListUsersResponse> call,
                 absl::Duration timeout) {
  AccessOperations& access = call->broker().access();
  access.Read(timeout,
              [call = std::move(call)](
                  const absl::StatusOr<AccessOperations::DirectoryPtr>& known) {
                if (!known.ok()) return call->Reply(known.status());
                v1::ListUsersResponse response;
                ToMessage(**known, call->broker().account(), &response);
                call->Reply(response);
              });
}

void OnCreateAccessKey(
    UnaryCallPtr<v1::CreateAccessKeyRequest, v1::CreateAccessKeyResponse> call,
    absl::Duration timeout) {
  const v1::CreateAccessKeyRequest& message = call->request();
  AccessOperations& access = call->broker().access();
  access.CreateKey(
      message.user_name(), timeout,
      [call = std::move(call)](const absl::StatusOr<AccessKey>& made) {
        if (!made.ok()) return call->Reply(made.status());
        v1::CreateAccessKeyResponse response;
        response.set_access_key_id(made->id);
        response.set_secret_access_key(made->secret);
        call->Reply(response);
      });
}

void OnUpdateAccessKey(
    UnaryCallPtr<v1::UpdateAccessKeyRequest, v1::UpdateAccessKeyResponse> call,
    absl::Duration timeout) {
  const v1::UpdateAccessKeyRequest& message = call->request();
  AccessOperations& access = call->broker().access();
  access.SetDisabled(message.access_key_id(), message.disabled(), timeout,
                     Acknowledge(std::move(call)));
}

void OnDeleteAccessKey(
    UnaryCallPtr<v1::DeleteAccessKeyRequest, v1::DeleteAccessKeyResponse> call,
    absl::Duration timeout) {
  const v1::DeleteAccessKeyRequest& message = call->request();
  AccessOperations& access = call->broker().access();
  access.DeleteKey(message.access_key_id(), timeout,
                   Acknowledge(std::move(call)));
}

void OnUpdateAccessMode(
    UnaryCallPtr<v1::UpdateAccessModeRequest, v1::UpdateAccessModeResponse>
        call,
    absl::Duration timeout) {
  const v1::AccessMode mode = call->request().mode();
  if (mode != v1::OPEN && mode != v1::CLOSED) {
    return call->Reply(BadEnum("mode", mode, {"OPEN", "CLOSED"}));
  }
  AccessOperations& access = call->broker().access();
  access.SetClosed(mode == v1::CLOSED, timeout, Acknowledge(std::move(call)));
}

void OnGetCallerIdentity(
    UnaryCallPtr<v1::GetCallerIdentityRequest, v1::GetCallerIdentityResponse>
        call,
    absl::Duration /*timeout*/) {
  v1::GetCallerIdentityResponse response;
  const Authorizer& authorizer = call->broker().authorizer();
  if (const auto user = authorizer.UserOf(call->caller())) {
    response.set_arn(authorizer.CallerArn(call->caller(), *user));
    response.set_user_name(user->name);
    response.set_access_key_id(call->caller().access_key_id);
  }
  call->Reply(response);
}

void OnSimulateAccess(
    UnaryCallPtr<v1::SimulateAccessRequest, v1::SimulateAccessResponse> call,
    absl::Duration timeout) {
  AccessOperations& access = call->broker().access();
  access.Read(
      timeout,
      [call = std::move(call)](
          const absl::StatusOr<AccessOperations::DirectoryPtr>& known) {
        if (!known.ok()) return call->Reply(known.status());
        call->Reply(SimulateAccess(call->broker(), **known, call->request()));
      });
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
