// WriteMeter counts what each log of this node's groups takes, whoever leads
// them, so that their load can be evened out.
//
// Owned by a FrontEnd, told by the applier. Thread-safe; nothing survives a
// crash.
#ifndef TRIREME_SERVER_BASE_LIMITS_WRITE_METER_H_
#define TRIREME_SERVER_BASE_LIMITS_WRITE_METER_H_

#include <cstdint>
#include <optional>

#include "absl/base/thread_annotations.h"
#include "absl/container/flat_hash_map.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "replication/applier.h"
#include "storage/base/ids.h"

namespace trireme {

class WriteMeter : public AppliedObserver {
 public:
  // Loads are of one to two of them.
  static constexpr absl::Duration kPeriod = absl::Seconds(30);
  // What a record costs besides its bytes, in bytes
  // (docs/reference/performance.md).
  static constexpr uint64_t kRecordCost = 300;

  // By log, a second; those that took nothing are not in it. `now_ms` in Unix
  // milliseconds, by the stamps of entries.
  absl::flat_hash_map<ShardKey, double> Loads(int64_t now_ms) const;

  // AppliedObserver
  void OnApplied(const CommittedEntry& entry,
                 const ApplyResult& result) override;
  void OnStateReplaced(GroupId /*group*/) override {}

 private:
  struct Period {
    int64_t number = 0;  // Since 1970.
    absl::flat_hash_map<ShardKey, uint64_t> taken;
  };

  void BeginPeriod(int64_t number) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  mutable absl::Mutex mu_;
  std::optional<int64_t> first_ms_ ABSL_GUARDED_BY(mu_);
  Period now_ ABSL_GUARDED_BY(mu_);
  Period before_ ABSL_GUARDED_BY(mu_);
};

}  // namespace trireme

#endif  // TRIREME_SERVER_BASE_LIMITS_WRITE_METER_H_
