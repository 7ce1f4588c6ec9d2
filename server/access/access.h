// Access knows who may call: the daemon's own keys, and what the cluster keeps,
// as this node has applied it, from the moment on that it is applied.
//
// Owned by the FrontEnd; thread-safe. Nothing of it survives a crash.
#ifndef TRIREME_SERVER_ACCESS_ACCESS_H_
#define TRIREME_SERVER_ACCESS_ACCESS_H_

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>

#include "absl/base/thread_annotations.h"
#include "absl/container/flat_hash_map.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "server/access/access_directory.h"
#include "server/access/access_keys.h"
#include "server/access/key_token.h"
#include "server/base/config/allowed_hosts.h"
#include "storage/base/clock.h"
#include "storage/tables/item_table_set.h"

namespace trireme {

struct AccessOptions {
  AccessKeys file_keys;
  // Every port asks who calls, whatever the cluster says.
  bool closed = false;
  // The same for another reason: NodeConfig::IsExposedWithoutKeys. It does not
  // change the cluster's setting.
  bool is_exposed = false;
  AllowedHosts hosts;
};

// What a node responds instead of a rejection until it is current: the key or
// the permission that it lacks may have been created while it was down.
absl::Status AccessNotCurrent();
// What a node responds when it cannot unwrap a secret that a call needs.
absl::Status LockedSecret(const StoredSecret& secret);

class Access {
 public:
  static constexpr size_t kTokensMax = 10'000;

  explicit Access(AccessOptions options);

  // What the cluster keeps counts from here on. Both must outlive this.
  void Attach(const ItemTableSet* tables, Clock* clock);
  void ReplaceFileKeys(AccessKeys keys);
  void ReplaceMasterKeys(MasterKeys keys);
  // Whether this node has heard what the cluster keeps: one that has just
  // started may not know yet that it asks who calls.
  bool is_current() const { return is_current_.load(); }
  void SetCurrent(bool is_current) { is_current_.store(is_current); }

  // As it stands now. Who holds on to it can see by the pointer whether
  // anything has changed since.
  std::shared_ptr<const AccessDirectory> directory() const;

  bool is_exposed() const { return is_exposed_; }
  // If only its exposed address makes this node require authentication, the
  // text to append to a rejection, with the next step. Otherwise it is empty.
  absl::string_view ExposureAdvice() const;

  // Checks the Host and Origin of a request to a port that does not require
  // authentication. kAccessDenied, or kNodeStarting if the port may turn out to
  // require it.
  absl::Status CheckSite(Port port, absl::string_view host,
                         absl::string_view origin) const;
  // The same whether or not the port requires authentication. kAccessDenied.
  absl::Status CheckHost(absl::string_view host) const;
  absl::Status CheckOrigin(absl::string_view origin,
                           absl::string_view host) const;

  // The cluster's time, against which tokens are checked.
  absl::Time Now() const;

  // Sets the key of `caller`, and its session if it has one, from a call's
  // token. The key stays empty when it is not known, and who calls does not
  // matter. Unauthenticated; Unavailable, such as AccessNotCurrent. After an
  // error, the key is the one that the token claims, for the audit log.
  absl::Status OpenToken(absl::string_view token, Caller* caller) const;

 private:
  bool HoldsDuringJump(const KeyToken& token) const;

  struct OpenedToken {
    std::string key_id;
    absl::Time until;
    std::shared_ptr<const RoleSession> session;
  };

  // What a directory is made of.
  struct Sources {
    AccessKeys file_keys;
    const ItemTableSet* tables = nullptr;
    uint64_t number = 0;  // Grows when one of them is replaced.
    MasterKeys master_keys;
  };

  // `known` when it still holds.
  std::shared_ptr<const AccessDirectory> Renew(
      const Sources& sources,
      std::shared_ptr<const AccessDirectory> known) const;

  // Set at construction.
  const bool closed_;
  const bool is_exposed_;
  const AllowedHosts hosts_;

  std::atomic<bool> is_current_ = true;

  mutable absl::Mutex mu_;
  Sources sources_ ABSL_GUARDED_BY(mu_);
  Clock* clock_ ABSL_GUARDED_BY(mu_) = SystemClock::Get();
  // Null: to be made.
  mutable std::shared_ptr<const AccessDirectory> directory_
      ABSL_GUARDED_BY(mu_);
  // Of the tables, when directory_ was made.
  mutable uint64_t changes_ ABSL_GUARDED_BY(mu_) = 0;
  // Of directory_'s keys.
  mutable absl::flat_hash_map<std::string, OpenedToken> tokens_
      ABSL_GUARDED_BY(mu_);
};

}  // namespace trireme

#endif  // TRIREME_SERVER_ACCESS_ACCESS_H_
