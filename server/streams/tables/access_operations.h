// AccessOperations changes who may call, and do what: users, their policies and
// access keys, in a table of the meta group (server/access/access_directory.h).
// Every change is planned on the directory as it is, and made only if that is
// still so.
//
// Owned by the Broker; thread-safe; nothing blocks.
#ifndef TRIREME_SERVER_STREAMS_TABLES_ACCESS_OPERATIONS_H_
#define TRIREME_SERVER_STREAMS_TABLES_ACCESS_OPERATIONS_H_

#include <atomic>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "server/access/access.h"
#include "server/base/api/api.h"
#include "server/base/api/feature_gate.h"
#include "server/streams/tables/table_operations.h"

namespace trireme {

class AccessOperations {
 public:
  using StatusDone = absl::AnyInvocable<void(absl::Status)>;
  using DirectoryPtr = std::shared_ptr<const AccessDirectory>;

  static constexpr size_t kUsersMax = 10'000;
  static constexpr size_t kTrustRulesMax = 100;

  // All must outlive it.
  AccessOperations(const Access* access, TableOperations* tables,
                   const FeatureGate* gate)
      : access_(access), tables_(tables), gate_(gate) {}

  // With all that was acknowledged anywhere before.
  void Read(absl::Duration timeout, Done<DirectoryPtr> done);

  // Whether there was no such user. Errors of this and the others as
  // access.proto says.
  void PutUser(absl::string_view name, absl::string_view policy,
               absl::Duration timeout, Done<bool> done);
  void PutRole(absl::string_view name, absl::string_view policy,
               std::vector<TrustRule> trust_rules, uint32_t session_seconds_max,
               absl::Duration timeout, StatusDone done);
  // Why DeleteUser would fail, as far as this node knows.
  absl::Status CheckDeleteUser(absl::string_view name) const;
  // Front ends call UserRemoval instead.
  void DeleteUser(absl::string_view name, absl::Duration timeout,
                  StatusDone done);
  void CreateKey(absl::string_view user, absl::Duration timeout,
                 Done<AccessKey> done);
  void SetDisabled(absl::string_view key_id, bool disabled,
                   absl::Duration timeout, StatusDone done);
  void DeleteKey(absl::string_view key_id, absl::Duration timeout,
                 StatusDone done);
  void SetClosed(bool closed, absl::Duration timeout, StatusDone done);

  // Wraps all stored secrets with this node's current master key, and returns
  // how many it changed.
  void Rewrap(absl::Duration timeout, Done<uint64_t> done);
  // Starts to wrap the secrets that are still plain, if all nodes can read them
  // afterwards. The meta group's leader calls it periodically.
  void MaybeWrapPlainSecrets();
  // The same for giving a new secret to the roles that a backup has restored
  // without one. Until then, nobody can assume them.
  void MaybeRenewRoleSecrets();

 private:
  // Of some items of the table.
  struct Changes {
    std::vector<TableWrite> writes;
    bool closed = false;
    bool keeps_keys = false;  // It cannot lock an administrator out.
  };
  using Planner =
      std::function<absl::StatusOr<Changes>(const AccessDirectory&)>;

  static Planner RemovalOf(absl::string_view name);
  // The ID of the master key for a new secret. Empty: it is stored plain.
  std::string MasterKeyForSecrets(const AccessDirectory& known) const;
  void RewrapSome(uint64_t count, absl::Duration deadline, Done<uint64_t> done);
  void Change(Planner planner, absl::Duration timeout, StatusDone done);
  absl::StatusOr<std::vector<TableWrite>> Plan(const Planner& planner,
                                               const FoundTable& table) const;

  // Set at construction.
  const Access* const access_;
  TableOperations* const tables_;
  const FeatureGate* const gate_;

  std::atomic<bool> is_wrapping_ = false;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_TABLES_ACCESS_OPERATIONS_H_
