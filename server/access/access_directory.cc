#include "server/access/access_directory.h"

#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "storage/base/status_macros.h"
#include "trireme/internal/access_rows.pb.h"

namespace trireme {
namespace {

absl::Status MalformedAccessRow(absl::string_view key) {
  return absl::DataLossError(
      absl::StrCat("malformed row '", key, "' in table ", kAccessTable));
}

}  // namespace

bool AccessUser::Trusts(const WebIdentity& identity) const {
  return absl::c_any_of(trust_rules, [&](const TrustRule& rule) {
    return rule.Matches(identity);
  });
}

absl::StatusOr<std::shared_ptr<const AccessDirectory>> AccessDirectory::Make(
    const AccessKeys& file_keys, bool closed, const ItemTable* table,
    const MasterKeys& master_keys) {
  std::shared_ptr<AccessDirectory> directory(new AccessDirectory());
  directory->Add(file_keys);
  directory->closed_ = closed;
  directory->master_keys_ = master_keys;
  if (table == nullptr) return directory;
  if (const StoredItem* const item = FindItem(*table, kAccessSettingsKey)) {
    v1::AccessSettingsRow settings;
    if (!settings.ParseFromString(*item->bytes)) {
      return MalformedAccessRow(kAccessSettingsKey);
    }
    directory->closed_by_cluster_ = settings.closed();
    directory->closed_ |= settings.closed();
    directory->version_ = item->version;
  }
  const auto for_each = [&](absl::string_view prefix, auto add) {
    for (auto at = table->items.lower_bound(prefix); at != table->items.end();
         ++at) {
      absl::string_view name = at->first;
      if (!absl::ConsumePrefix(&name, prefix)) break;
      RETURN_IF_ERROR(((*directory).*add)(name, *at->second.bytes));
    }
    return absl::OkStatus();
  };
  RETURN_IF_ERROR(for_each(kUserPrefix, &AccessDirectory::AddUser));
  RETURN_IF_ERROR(for_each(kAccessKeyPrefix, &AccessDirectory::AddKey));
  return directory;
}

void AccessDirectory::Add(const AccessKeys& file_keys) {
  if (file_keys.empty()) return;
  has_file_keys_ = true;
  auto root = std::make_shared<AccessUser>();
  root->name = std::string(kRootUser);
  root->is_root = true;
  users_.emplace(root->name, root);
  for (const auto& [id, secret] : file_keys.secrets()) {
    keys_.emplace(id, UserKey{root, secret});
  }
}

absl::Status AccessDirectory::AddUser(absl::string_view name,
                                      const std::string& bytes) {
  v1::UserRow row;
  if (!row.ParseFromString(bytes)) return MalformedAccessRow(name);
  auto user = std::make_shared<AccessUser>();
  user->name = std::string(name);
  user->policy_text = row.policy();
  user->created = absl::FromUnixMillis(row.created_ms());
  // One that only a later version can read allows nothing.
  if (absl::StatusOr<Policy> policy =
          Policy::Parse(row.policy(), Policy::Kind::kOfUser);
      policy.ok()) {
    user->policy = *std::move(policy);
  }
  for (const v1::TrustRuleRow& rule : row.trust_rules())
    user->trust_rules.push_back(
        {rule.issuer(), rule.audience(), rule.subject()});
  if (row.session_seconds_max() != 0)
    user->session_seconds_max = row.session_seconds_max();
  if (user->is_role()) {
    user->stored = {row.session_secret(), row.master_key()};
    user->session_secret =
        OpenSecret(user->stored, absl::StrCat(kUserPrefix, name));
  }
  users_.emplace(user->name, std::move(user));
  return absl::OkStatus();
}

// A key of the file stays that: who can write the file may do everything.
absl::Status AccessDirectory::AddKey(absl::string_view id,
                                     const std::string& bytes) {
  v1::AccessKeyRow row;
  if (!row.ParseFromString(bytes)) return MalformedAccessRow(id);
  const std::shared_ptr<const AccessUser> user = FindUser(row.user());
  if (user == nullptr) return MalformedAccessRow(id);
  const StoredSecret stored{row.secret(), row.master_key()};
  keys_.emplace(
      id,
      UserKey{user, OpenSecret(stored, absl::StrCat(kAccessKeyPrefix, id)),
              row.disabled(), absl::FromUnixMillis(row.created_ms()), stored});
  return absl::OkStatus();
}

std::string AccessDirectory::OpenSecret(const StoredSecret& stored,
                                        const std::string& row) {
  std::optional<std::string> secret = stored.Unwrap(master_keys_, row);
  if (stored.master_key.empty()) {
    ++(stored.text.empty() ? secret_counts_.left_out : secret_counts_.plain);
  } else {
    ++(secret.has_value() ? secret_counts_.wrapped : secret_counts_.locked);
    secret_counts_.master_keys.insert(stored.master_key);
  }
  return std::move(secret).value_or("");
}

const UserKey* AccessDirectory::FindKey(absl::string_view id) const {
  const auto found = keys_.find(id);
  return found == keys_.end() ? nullptr : &found->second;
}

std::shared_ptr<const AccessUser> AccessDirectory::FindUser(
    absl::string_view name) const {
  const auto found = users_.find(name);
  return found == users_.end() ? nullptr : found->second;
}

}  // namespace trireme
