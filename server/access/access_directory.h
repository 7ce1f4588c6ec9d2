// AccessDirectory is who may call, as it stands at one moment: the access keys
// of the daemon's file, and the users and keys that the cluster keeps in a
// table of the meta group (docs/internals/storage-format.md#access). Immutable.
#ifndef TRIREME_SERVER_ACCESS_ACCESS_DIRECTORY_H_
#define TRIREME_SERVER_ACCESS_ACCESS_DIRECTORY_H_

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "server/access/access_keys.h"
#include "server/access/caller.h"
#include "server/access/policy.h"
#include "server/access/stored_secret.h"
#include "server/access/trust_rule.h"
#include "storage/consumer_groups/consumer_group.h"
#include "storage/tables/item_tables.h"
#include "storage/tables/system_tables.h"

namespace trireme {

inline constexpr absl::string_view kAccessSettingsKey = "settings";

// Who has the keys of the daemon's file. He may do everything.
inline constexpr absl::string_view kRootUser = "root";

inline constexpr uint32_t kSessionSecondsMin = 900;
inline constexpr uint32_t kSessionSecondsMax = 43'200;
// The default of a session's duration, and of a role's limit on it, as in IAM.
inline constexpr uint32_t kSessionSecondsDefault = 3'600;

struct AccessUser {
  std::string name;
  bool is_root = false;
  std::string policy_text;  // As it was given.
  Policy policy;
  absl::Time created;
  // The rest is for roles.
  std::vector<TrustRule> trust_rules;
  std::string session_secret;  // Empty if it is locked; see UserKey.
  StoredSecret stored;
  uint32_t session_seconds_max = kSessionSecondsDefault;

  bool is_role() const { return !trust_rules.empty(); }
  bool is_locked() const { return is_role() && session_secret.empty(); }
  GroupUser AsGroupUser() const { return {name, absl::ToUnixMillis(created)}; }
  bool Trusts(const WebIdentity& identity) const;
};

struct UserKey {
  std::shared_ptr<const AccessUser> user;
  std::string secret;
  bool disabled = false;
  absl::Time created;
  StoredSecret stored;

  // This node lacks the master key of the secret.
  bool is_locked() const { return secret.empty(); }
};

// Of the secrets that the cluster stores.
struct SecretCounts {
  size_t plain = 0;
  size_t wrapped = 0;
  size_t locked = 0;
  size_t left_out = 0;  // Of roles, by the backup that they came from.
  std::set<std::string> master_keys;  // The IDs that have wrapped them.
};

class AccessDirectory {
 public:
  // `closed`: whatever the table says, which is null when the cluster keeps
  // nobody yet. DataLoss for rows that cannot be read.
  static absl::StatusOr<std::shared_ptr<const AccessDirectory>> Make(
      const AccessKeys& file_keys, bool closed, const ItemTable* table,
      const MasterKeys& master_keys);

  // Every port asks who calls.
  bool closed() const { return closed_; }
  // The cluster says so, not only the daemon's configuration.
  bool closed_by_cluster() const { return closed_by_cluster_; }
  bool has_file_keys() const { return has_file_keys_; }
  bool AsksWho(Port port) const {
    return closed_ || (port == Port::kAws && has_file_keys_);
  }
  // Nobody can be told from anybody else.
  bool knows_nobody() const { return users_.empty(); }
  // Of the table's settings; 0: there are none.
  ItemVersion version() const { return version_; }
  const SecretCounts& secret_counts() const { return secret_counts_; }
  const MasterKeys& master_keys() const { return master_keys_; }

  const std::map<std::string, std::shared_ptr<const AccessUser>, std::less<>>&
  users() const {
    return users_;
  }
  const absl::flat_hash_map<std::string, UserKey>& keys() const {
    return keys_;
  }
  // Null when there is none; a disabled one is found.
  const UserKey* FindKey(absl::string_view id) const;
  std::shared_ptr<const AccessUser> FindUser(absl::string_view name) const;

 private:
  AccessDirectory() = default;

  void Add(const AccessKeys& file_keys);
  absl::Status AddUser(absl::string_view name, const std::string& row);
  absl::Status AddKey(absl::string_view id, const std::string& row);
  // Counts the secret. Returns an empty one if it is locked.
  std::string OpenSecret(const StoredSecret& stored, const std::string& row);

  bool closed_ = false;
  bool closed_by_cluster_ = false;
  bool has_file_keys_ = false;
  ItemVersion version_ = 0;
  MasterKeys master_keys_;
  SecretCounts secret_counts_;
  std::map<std::string, std::shared_ptr<const AccessUser>, std::less<>> users_;
  absl::flat_hash_map<std::string, UserKey> keys_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_ACCESS_ACCESS_DIRECTORY_H_
