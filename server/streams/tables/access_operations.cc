#include "server/streams/tables/access_operations.h"

#include <openssl/rand.h>

#include <array>
#include <optional>
#include <set>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "proto/common/check.h"
#include "proto/common/text/quantity.h"
#include "server/access/policy.h"
#include "server/base/limits/limits.h"
#include "storage/base/errors.h"
#include "storage/base/logging.h"
#include "storage/base/status_macros.h"
#include "trireme/internal/access_rows.pb.h"

namespace trireme {
namespace {

constexpr size_t kUserNameCharactersMax = 64;
constexpr absl::string_view kUserNameSigns = "_+=,.@-";

constexpr absl::string_view kKeyIdBegin = "TR";
constexpr size_t kKeyIdCharacters = 20;
constexpr size_t kSecretCharacters = 40;
constexpr absl::string_view kKeyIdAlphabet = "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567";
constexpr absl::string_view kSecretAlphabet =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

// Both alphabets have a power of two of characters: each is as likely.
std::string RandomText(size_t size, absl::string_view alphabet) {
  std::string text(size, '\0');
  CHECK(RAND_bytes(reinterpret_cast<unsigned char*>(text.data()),
                   static_cast<int>(size)) == 1,
        "no random numbers are to be had");
  for (char& c : text) {
    c = alphabet[static_cast<unsigned char>(c) % alphabet.size()];
  }
  return text;
}

AccessKey MakeAccessKey() {
  return {absl::StrCat(kKeyIdBegin,
                       RandomText(kKeyIdCharacters - kKeyIdBegin.size(),
                                  kKeyIdAlphabet)),
          RandomText(kSecretCharacters, kSecretAlphabet)};
}

absl::Status CheckUserName(absl::string_view name) {
  if (name == kRootUser) {
    return MakeError(ErrorReason::kInvalidArgument,
                     "the user name 'root' is reserved for the keys in the "
                     "nodes' access_keys files; use another name");
  }
  if (!name.empty() && name.size() <= kUserNameCharactersMax &&
      absl::c_all_of(name, [](char c) {
        return absl::ascii_isalnum(static_cast<unsigned char>(c)) ||
               absl::StrContains(kUserNameSigns, c);
      })) {
    return absl::OkStatus();
  }
  return MakeError(ErrorReason::kInvalidArgument,
                   absl::StrCat("invalid user or role name '", name,
                                "'; use 1 to ", kUserNameCharactersMax,
                                " letters, digits and ", kUserNameSigns));
}

absl::Status NoSuchUser(absl::string_view name) {
  return MakeError(ErrorReason::kResourceNotFound,
                   absl::StrCat("user '", name, "' not found"));
}

// Those of files are changed in the files.
absl::StatusOr<const UserKey*> FindKept(const AccessDirectory& known,
                                        absl::string_view key_id) {
  const UserKey* const key = known.FindKey(key_id);
  if (key == nullptr) {
    return MakeError(ErrorReason::kResourceNotFound,
                     absl::StrCat("access key '", key_id, "' not found"));
  }
  if (key->user->is_root) {
    return MakeError(
        ErrorReason::kInvalidArgument,
        absl::StrCat("access key ", key_id,
                     " comes from the nodes' access_keys file; edit that file "
                     "on each node, and send SIGHUP to triremed"));
  }
  return key;
}

template <typename Row>
TableWrite PutRow(absl::string_view prefix, absl::string_view name,
                  const Row& row) {
  TableWrite write;
  write.key = absl::StrCat(prefix, name);
  write.action = WriteAction::kPut;
  write.item = row.SerializeAsString();
  return write;
}

TableWrite RemoveRow(absl::string_view prefix, absl::string_view name) {
  TableWrite write;
  write.key = absl::StrCat(prefix, name);
  write.action = WriteAction::kRemove;
  return write;
}

TableWrite PutKeyRow(absl::string_view id, const UserKey& key) {
  v1::AccessKeyRow row;
  row.set_user(key.user->name);
  row.set_secret(key.stored.text);
  row.set_master_key(key.stored.master_key);
  row.set_created_ms(absl::ToUnixMillis(key.created));
  row.set_disabled(key.disabled);
  return PutRow(kAccessKeyPrefix, id, row);
}

TableWrite PutUserRow(const AccessUser& user) {
  v1::UserRow row;
  row.set_policy(user.policy_text);
  row.set_created_ms(absl::ToUnixMillis(user.created));
  for (const TrustRule& rule : user.trust_rules) {
    v1::TrustRuleRow& added = *row.add_trust_rules();
    added.set_issuer(rule.issuer);
    added.set_audience(rule.audience);
    added.set_subject(rule.subject);
  }
  // Also the default, because that of release 0.4 is longer.
  if (user.is_role()) row.set_session_seconds_max(user.session_seconds_max);
  row.set_session_secret(user.stored.text);
  row.set_master_key(user.stored.master_key);
  return PutRow(kUserPrefix, user.name, row);
}

// The existing user or a new one, with this policy.
absl::StatusOr<AccessUser> UserWithPolicy(const AccessDirectory& known,
                                          absl::string_view name,
                                          absl::string_view policy,
                                          absl::Time now) {
  const auto existing = known.FindUser(name);
  if (existing == nullptr &&
      known.users().size() >= AccessOperations::kUsersMax) {
    return MakeError(ErrorReason::kLimitExceeded,
                     absl::StrCat("the cluster has reached its limit of ",
                                  AccessOperations::kUsersMax,
                                  " users and roles; delete one first"));
  }
  AccessUser user = existing == nullptr
                        ? AccessUser{.name = std::string(name), .created = now}
                        : *existing;
  user.policy_text = std::string(policy);
  return user;
}

absl::Status CheckTrustRules(const std::vector<TrustRule>& rules) {
  if (rules.empty() || rules.size() > AccessOperations::kTrustRulesMax) {
    return MakeError(ErrorReason::kInvalidArgument,
                     absl::StrCat("the role has ", rules.size(),
                                  " trust rules; it must have 1 to ",
                                  AccessOperations::kTrustRulesMax));
  }
  for (const TrustRule& rule : rules) RETURN_IF_ERROR(rule.Check());
  return absl::OkStatus();
}

absl::Status CheckSessionSeconds(uint32_t seconds) {
  if (seconds >= kSessionSecondsMin && seconds <= kSessionSecondsMax)
    return absl::OkStatus();
  return MakeError(ErrorReason::kInvalidArgument,
                   absl::StrCat("the maximum session duration is ", seconds,
                                " seconds; it must be ", kSessionSecondsMin,
                                " to ", kSessionSecondsMax));
}

constexpr size_t kSecretRowsMax = 50;  // Of one command.

// As many rows as fit one command, with their secrets under the current key.
absl::StatusOr<std::vector<TableWrite>> RewrappedRows(
    const AccessDirectory& known) {
  const MasterKeys& keys = known.master_keys();
  const std::string current = keys.current_id();
  std::vector<TableWrite> writes;
  for (const auto& [id, key] : known.keys()) {
    if (key.user->is_root || key.stored.master_key == current ||
        writes.size() == kSecretRowsMax)
      continue;
    if (key.is_locked()) return LockedSecret(key.stored);
    UserKey changed = key;
    changed.stored = StoredSecret::Wrap(key.secret, keys, current,
                                        absl::StrCat(kAccessKeyPrefix, id));
    writes.push_back(PutKeyRow(id, changed));
  }
  for (const auto& [name, user] : known.users()) {
    if (user->stored.text.empty() || user->stored.master_key == current ||
        writes.size() == kSecretRowsMax)
      continue;
    if (user->is_locked()) return LockedSecret(user->stored);
    AccessUser changed = *user;
    changed.stored = StoredSecret::Wrap(user->session_secret, keys, current,
                                        absl::StrCat(kUserPrefix, name));
    writes.push_back(PutUserRow(changed));
  }
  return writes;
}

// Whether he could put things right that went wrong with others.
bool MayManageAccess(const AccessUser& user) {
  if (user.is_root) return true;
  AccessFacts facts;
  facts.resource = "*";
  facts.user = user.name;
  for (const char* const action :
       {"trireme:PutUser", "trireme:CreateAccessKey"}) {
    facts.action = action;
    if (!user.policy.AllowsAlways(facts)) return false;
  }
  return true;
}

// The table's items after the writes.
ItemTable TableAfter(const FoundItems& items,
                     const std::vector<TableWrite>& writes) {
  ItemTable table;
  for (const FoundItem& found : items.items) {
    table.items[found.key] = found.item;
  }
  for (const TableWrite& write : writes) {
    table.items.erase(write.key);
    if (write.action != WriteAction::kPut) continue;
    table.items[write.key] = {1, std::make_shared<std::string>(write.item)};
  }
  return table;
}

// A cluster that asks who calls must know somebody who may answer.
absl::Status CheckSomebodyIsLeft(const ItemTable& table) {
  ASSIGN_OR_RETURN(const auto after,
                   AccessDirectory::Make(AccessKeys(), /*closed=*/true, &table,
                                         MasterKeys()));
  if (absl::c_any_of(after->keys(), [](const auto& key) {
        return !key.second.disabled && MayManageAccess(*key.second.user);
      })) {
    return absl::OkStatus();
  }
  return MakeError(
      ErrorReason::kInvalidArgument,
      "this change would leave the cluster without an enabled administrator "
      "key; create one first with `trireme key create USER --role admin`");
}

}  // namespace

Task<absl::StatusOr<AccessOperations::DirectoryPtr>> AccessOperations::Read(
    RequestContext context) {
  CO_RETURN_IF_ERROR(co_await tables_->Refresh(context));
  co_return access_->directory();
}

Task<absl::StatusOr<bool>> AccessOperations::PutUser(absl::string_view name,
                                                     absl::string_view policy,
                                                     RequestContext context) {
  CO_RETURN_IF_ERROR(CheckUserName(name));
  CO_RETURN_IF_ERROR(CheckPolicyText(policy, Policy::Kind::kOfUser));
  const absl::Time now = tables_->clock()->WallNow();
  bool is_new = false;
  const auto plan =
      [&](const AccessDirectory& known) -> absl::StatusOr<Changes> {
    is_new = known.FindUser(name) == nullptr;
    ASSIGN_OR_RETURN(const AccessUser user,
                     UserWithPolicy(known, name, policy, now));
    return Changes{{PutUserRow(user)}, known.closed_by_cluster()};
  };
  CO_RETURN_IF_ERROR(co_await Change(plan, context));
  co_return is_new;
}

Task<absl::Status> AccessOperations::PutRole(absl::string_view name,
                                             absl::string_view policy,
                                             std::vector<TrustRule> trust_rules,
                                             uint32_t session_seconds_max,
                                             RequestContext context) {
  CO_RETURN_IF_ERROR(CheckUserName(name));
  CO_RETURN_IF_ERROR(CheckPolicyText(policy, Policy::Kind::kOfUser));
  CO_RETURN_IF_ERROR(CheckTrustRules(trust_rules));
  if (session_seconds_max != 0)
    CO_RETURN_IF_ERROR(CheckSessionSeconds(session_seconds_max));
  const absl::Time now = tables_->clock()->WallNow();
  const auto plan =
      [&](const AccessDirectory& known) -> absl::StatusOr<Changes> {
    ASSIGN_OR_RETURN(AccessUser role, UserWithPolicy(known, name, policy, now));
    if (known.FindUser(name) == nullptr) {
      role.stored = StoredSecret::Wrap(
          RandomText(kSecretCharacters, kSecretAlphabet), known.master_keys(),
          MasterKeyForSecrets(known), absl::StrCat(kUserPrefix, name));
    } else if (!role.is_role()) {
      return MakeError(ErrorReason::kResourceInUse,
                       absl::StrCat("cannot create role '", name,
                                    "': a user has that name; choose "
                                    "another name, or delete the user"));
    }
    role.trust_rules = trust_rules;
    if (session_seconds_max != 0)
      role.session_seconds_max = session_seconds_max;
    return Changes{{PutUserRow(role)}, known.closed_by_cluster()};
  };
  co_return co_await Change(plan, context);
}

AccessOperations::Planner AccessOperations::RemovalOf(absl::string_view name) {
  return [name = std::string(name)](
             const AccessDirectory& known) -> absl::StatusOr<Changes> {
    const auto user = known.FindUser(name);
    if (user == nullptr || user->is_root) return NoSuchUser(name);
    Changes plan{{RemoveRow(kUserPrefix, name)}, known.closed_by_cluster()};
    for (const auto& [id, key] : known.keys()) {
      if (key.user != user) continue;
      plan.writes.push_back(RemoveRow(kAccessKeyPrefix, id));
    }
    return plan;
  };
}

absl::Status AccessOperations::CheckDeleteUser(absl::string_view name) const {
  return Plan(RemovalOf(name),
              tables_->Find(kAccessTable).value_or(FoundTable()))
      .status();
}

Task<absl::Status> AccessOperations::DeleteUser(absl::string_view name,
                                                RequestContext context) {
  co_return co_await Change(RemovalOf(name), context);
}

Task<absl::StatusOr<AccessKey>> AccessOperations::CreateKey(
    absl::string_view user_name, RequestContext context) {
  AccessKey made = MakeAccessKey();
  const absl::Time now = tables_->clock()->WallNow();
  const auto plan =
      [&](const AccessDirectory& known) -> absl::StatusOr<Changes> {
    const auto user = known.FindUser(user_name);
    if (user == nullptr || user->is_root) return NoSuchUser(user_name);
    if (user->is_role()) {
      return MakeError(
          ErrorReason::kInvalidArgument,
          absl::StrCat("cannot create an access key for '", user_name,
                       "': it is a role, and only users have access keys"));
    }
    if (known.keys().size() >= AccessKeys::kKeysMax) {
      return MakeError(
          ErrorReason::kLimitExceeded,
          absl::StrCat("cannot create an access key: the cluster has ",
                       known.keys().size(), " keys, and the limit is ",
                       AccessKeys::kKeysMax, "; delete one first"));
    }
    const StoredSecret stored = StoredSecret::Wrap(
        made.secret, known.master_keys(), MasterKeyForSecrets(known),
        absl::StrCat(kAccessKeyPrefix, made.id));
    return Changes{
        {PutKeyRow(made.id, {.user = user, .created = now, .stored = stored})},
        known.closed_by_cluster()};
  };
  CO_RETURN_IF_ERROR(co_await Change(plan, context));
  co_return made;
}

Task<absl::Status> AccessOperations::SetDisabled(absl::string_view key_id,
                                                 bool disabled,
                                                 RequestContext context) {
  const auto plan =
      [&](const AccessDirectory& known) -> absl::StatusOr<Changes> {
    ASSIGN_OR_RETURN(const UserKey* const key, FindKept(known, key_id));
    UserKey changed = *key;
    changed.disabled = disabled;
    return Changes{{PutKeyRow(key_id, changed)}, known.closed_by_cluster()};
  };
  co_return co_await Change(plan, context);
}

Task<absl::Status> AccessOperations::DeleteKey(absl::string_view key_id,
                                               RequestContext context) {
  const auto plan =
      [&](const AccessDirectory& known) -> absl::StatusOr<Changes> {
    RETURN_IF_ERROR(FindKept(known, key_id).status());
    return Changes{{RemoveRow(kAccessKeyPrefix, key_id)},
                   known.closed_by_cluster()};
  };
  co_return co_await Change(plan, context);
}

Task<absl::Status> AccessOperations::SetClosed(bool closed,
                                               RequestContext context) {
  if (!closed && access_->is_exposed()) {
    co_return MakeError(
        ErrorReason::kInvalidArgument,
        "cannot disable authentication: other machines can reach this node's "
        "`listen` address; to allow any client on a trusted network, first "
        "restart the nodes with `insecure: true`");
  }
  const auto plan = [closed](const AccessDirectory&) {
    return Changes{{}, closed};
  };
  co_return co_await Change(plan, context);
}

// A secret under a key that some node lacks would lock its holder out of that
// node. So a key is used only if all nodes have it, or it is in use already.
std::string AccessOperations::MasterKeyForSecrets(
    const AccessDirectory& known) const {
  const std::set<std::string>& in_use = known.secret_counts().master_keys;
  std::string current = known.master_keys().current_id();
  if (current.empty() || in_use.contains(current) ||
      gate_->AllUseMasterKey(current))
    return current;
  for (const std::string& id : in_use) {
    if (known.master_keys().Has(id)) return id;
  }
  LogWarning(
      "storing a new access secret unencrypted, because the nodes have not all "
      "reported the same master key; it will be wrapped once they have");
  return "";
}

Task<absl::StatusOr<uint64_t>> AccessOperations::Rewrap(
    RequestContext context) {
  CO_RETURN_IF_ERROR(co_await tables_->Refresh(context));
  uint64_t count = 0;
  uint64_t planned = 0;
  const auto plan =
      [&planned](const AccessDirectory& known) -> absl::StatusOr<Changes> {
    ASSIGN_OR_RETURN(std::vector<TableWrite> writes, RewrappedRows(known));
    planned = writes.size();
    return Changes{std::move(writes), known.closed_by_cluster()};
  };
  while (true) {
    CO_ASSIGN_OR_RETURN(const std::vector<TableWrite> due,
                        RewrappedRows(*access_->directory()));
    if (due.empty()) co_return count;
    CO_RETURN_IF_ERROR(co_await Change(plan, context));
    count += planned;
  }
}

void AccessOperations::MaybeWrapPlainSecrets() {
  const DirectoryPtr known = access_->directory();
  const SecretCounts& secrets = known->secret_counts();
  const std::string current = known->master_keys().current_id();
  if (secrets.plain == 0 || secrets.locked > 0 || current.empty() ||
      !gate_->AllUseMasterKey(current) || is_wrapping_.exchange(true))
    return;
  Start(WrapPlainSecrets());
}

Task<> AccessOperations::WrapPlainSecrets() {
  const RequestContext context(tables_->clock(), absl::Minutes(1));
  const absl::StatusOr<uint64_t> count = co_await Rewrap(context);
  is_wrapping_ = false;
  if (count.ok()) {
    LogInfo(absl::StrCat("wrapped ", Quantity(*count, "access secret"),
                         " with the master key"));
    co_return;
  }
  LogWarning(
      absl::StrCat("cannot wrap the access secrets with the master key yet: ",
                   count.status().message()));
}

void AccessOperations::MaybeRenewRoleSecrets() {
  if (access_->directory()->secret_counts().left_out == 0) return;
  Start(RenewRoleSecrets());
}

Task<> AccessOperations::RenewRoleSecrets() {
  const auto plan = [this](const AccessDirectory& known) {
    Changes changes{{}, known.closed_by_cluster()};
    const std::string master_key = MasterKeyForSecrets(known);
    for (const auto& [name, user] : known.users()) {
      if (!user->is_role() || !user->stored.text.empty()) continue;
      AccessUser role = *user;
      role.stored = StoredSecret::Wrap(
          RandomText(kSecretCharacters, kSecretAlphabet), known.master_keys(),
          master_key, absl::StrCat(kUserPrefix, name));
      changes.writes.push_back(PutUserRow(role));
      if (changes.writes.size() == kSecretRowsMax) break;
    }
    changes.keeps_keys = true;
    return changes;
  };
  const RequestContext context(tables_->clock(), absl::Seconds(5));
  const absl::Status renewed = co_await Change(plan, context);
  if (renewed.ok()) co_return;
  LogWarning(absl::StrCat("cannot give the restored roles a secret yet: ",
                          renewed.message()));
}

Task<absl::Status> AccessOperations::Change(Planner planner,
                                            RequestContext context) {
  const auto plan = [&](const FoundTable& table) {
    return Plan(planner, table);
  };
  CO_RETURN_IF_ERROR(co_await tables_->ChangeOwn(kAccessTable, plan, context));
  co_await tables_->router().AwaitCommitted(context);
  co_return absl::OkStatus();
}

absl::StatusOr<std::vector<TableWrite>> AccessOperations::Plan(
    const Planner& planner, const FoundTable& table) const {
  const DirectoryPtr known = access_->directory();
  ASSIGN_OR_RETURN(Changes changes, planner(*known));
  v1::AccessSettingsRow settings;
  settings.set_closed(changes.closed);
  TableWrite& head =
      changes.writes.emplace_back(PutRow("", kAccessSettingsKey, settings));
  head.version = known->version();
  const bool closed_here = known->closed() && !known->closed_by_cluster();
  if ((changes.closed || closed_here) && !known->has_file_keys() &&
      !changes.keeps_keys) {
    const ItemRange all{
        .table = table.number, .items_max = SIZE_MAX, .bytes_max = UINT64_MAX};
    RETURN_IF_ERROR(
        CheckSomebodyIsLeft(TableAfter(tables_->List(all), changes.writes)));
  }
  return std::move(changes.writes);
}

}  // namespace trireme
