// AuditLog keeps who did what (docs/operate/security.md#audit-log): a line of
// JSON for each call that changes something but records, for each that was
// refused, and for the first join of a key to a consumer group.
//
// Owned by the FrontEnd; thread-safe. Lines go to a file, which is followed by
// a new one when it is full, or among those of the daemon's own log.
#ifndef TRIREME_SERVER_ACCESS_AUDIT_LOG_H_
#define TRIREME_SERVER_ACCESS_AUDIT_LOG_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "absl/base/thread_annotations.h"
#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "server/access/caller.h"

namespace trireme {

// The views belong to who tells of it.
struct AuditedCall {
  const Caller& caller;
  absl::string_view user;      // Empty: nobody knows.
  absl::string_view action;    // "kinesis:CreateStream".
  absl::string_view resource;  // An ARN, or "*"; empty: not known yet.
  absl::Status refusal;        // OK: it was let in.
  std::optional<bool> disabled = std::nullopt;  // See RequestValues.
};

class AuditLog {
 public:
  // Refusals that are alike are told once in this time, with their number.
  static constexpr absl::Duration kRepeatPeriod = absl::Seconds(1);
  static constexpr size_t kRefusalsMax = 1'000;
  // Beyond this number, AddFirst forgets its calls and logs them again.
  static constexpr size_t kFirstCallsMax = 10'000;

  // `path` empty: to the daemon's log. Errors name a file that cannot be
  // written.
  static absl::StatusOr<std::unique_ptr<AuditLog>> Open(
      const std::string& path);
  ~AuditLog();

  // Goes on in a new file when somebody has moved the old one. Errors name a
  // file that cannot be written; lines go where they went before.
  absl::Status Reopen();
  void Add(const AuditedCall& call, absl::Time now);
  // For routine traffic: logs the call unless its key has made one for the same
  // `subject` before.
  void AddFirst(const AuditedCall& call, absl::string_view subject,
                absl::Time now);

 private:
  class File;
  struct Repeated {
    absl::Time told;
    uint64_t untold = 0;  // Since then.
  };

  explicit AuditLog(std::unique_ptr<File> file);
  void Write(const AuditedCall& call, uint64_t untold, absl::Time now);
  // How many alike went untold before this one; nothing: so does it.
  std::optional<uint64_t> TakeRefusal(const std::string& what, absl::Time now);

  // Set at construction.
  const std::unique_ptr<File> file_;  // Null: the daemon's log.

  absl::Mutex mu_;
  absl::flat_hash_map<std::string, Repeated> refusals_ ABSL_GUARDED_BY(mu_);
  absl::flat_hash_set<std::string> first_calls_ ABSL_GUARDED_BY(mu_);
};

// Whether a call that was let in is kept: it changes more than records, items,
// and what workers do all the time.
bool IsAudited(absl::string_view action);

}  // namespace trireme

#endif  // TRIREME_SERVER_ACCESS_AUDIT_LOG_H_
