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

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "server/access/access.h"
#include "server/base/api/api.h"
#include "server/base/api/feature_gate.h"
#include "server/base/api/request_context.h"
#include "server/base/api/task.h"
#include "server/streams/tables/table_operations.h"

namespace trireme {

class AccessOperations {
 public:
  using DirectoryPtr = std::shared_ptr<const AccessDirectory>;

  static constexpr size_t kUsersMax = 10'000;
  static constexpr size_t kTrustRulesMax = 100;

  // All must outlive it.
  AccessOperations(const Access* access, TableOperations* tables,
                   const FeatureGate* gate)
      : access_(access), tables_(tables), gate_(gate) {}

  // With all that was acknowledged anywhere before.
  Task<absl::StatusOr<DirectoryPtr>> Read(RequestContext context);

  // Whether there was no such user. Errors of this and the others as
  // access.proto says.
  Task<absl::StatusOr<bool>> PutUser(absl::string_view name,
                                     absl::string_view policy,
                                     RequestContext context);
  Task<absl::Status> PutRole(absl::string_view name, absl::string_view policy,
                             std::vector<TrustRule> trust_rules,
                             uint32_t session_seconds_max,
                             RequestContext context);
  // Why DeleteUser would fail, as far as this node knows.
  absl::Status CheckDeleteUser(absl::string_view name) const;
  // Front ends call UserRemoval instead.
  Task<absl::Status> DeleteUser(absl::string_view name, RequestContext context);
  Task<absl::StatusOr<AccessKey>> CreateKey(absl::string_view user,
                                            RequestContext context);
  Task<absl::Status> SetDisabled(absl::string_view key_id, bool disabled,
                                 RequestContext context);
  Task<absl::Status> DeleteKey(absl::string_view key_id,
                               RequestContext context);
  Task<absl::Status> SetClosed(bool closed, RequestContext context);

  // Wraps all stored secrets with this node's current master key, and returns
  // how many it changed.
  Task<absl::StatusOr<uint64_t>> Rewrap(RequestContext context);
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
  Task<> WrapPlainSecrets();
  Task<> RenewRoleSecrets();
  Task<absl::Status> Change(Planner planner, RequestContext context);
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
