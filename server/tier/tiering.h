// Tiering is a node's background work for the tier. It checks that all nodes
// share the same store, uploads and sweeps for the groups that this node leads,
// and reports what fails (docs/operate/tiering.md).
//
// Owned by a Node. It has a thread if a tier is configured, and nothing of it
// survives a crash.
#ifndef TRIREME_SERVER_TIER_TIERING_H_
#define TRIREME_SERVER_TIER_TIERING_H_

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "replication/node_report.h"
#include "replication/replicas.h"
#include "server/tier/tier_claim.h"
#include "server/tier/tier_marker.h"
#include "server/tier/tier_sweeper.h"
#include "server/tier/tier_uploader.h"
#include "storage/base/clock.h"
#include "storage/base/machine.h"
#include "storage/base/monotonic_event.h"
#include "storage/state/state_machine.h"

namespace trireme {

class Tiering {
 public:
  // All must outlive it. `clock` has the cluster's time.
  Tiering(StateMachine* state, Replicas* replicas, const Clock* clock,
          TierClaim::Disk disk, absl::Duration probe_period);
  ~Tiering() { Stop(); }

  void Start(const std::string& thread_name);
  void Stop();

  // Thread-safe. Nothing if the node has no tier and needs none.
  std::optional<TierReport> Report() const;

 private:
  // In the order in which their failures are reported.
  enum class Task { kProbe, kAgree, kUpload, kSweep, kPurge };
  // A group's directory in the tier, or a stream's below it.
  using Directory = std::pair<GroupId, std::optional<StreamId>>;
  struct Failure {
    absl::Status why;
    absl::Duration since;  // Both are monotonic.
    absl::Duration retry_at;
    bool is_logged = false;
  };

  // Returns the pause before the next round.
  absl::Duration RunRound();
  bool IsSurveyDue(absl::Time now) const;
  void Probe();
  std::string DescribeDamage(const TierCache::Failure& failure) const;
  void RecheckDownloads();
  absl::Status CheckNodesAgree(const std::string& marker) const;
  absl::Status AgreeOnStore();
  // Measures the lag, and uploads a slice of each due stream if it may. Returns
  // whether any was due, so that the next survey follows immediately.
  absl::StatusOr<bool> UploadDue(const std::set<GroupId>& led, bool may_upload);
  // Counts the wait before the first renewal, and then renews if `may_renew`.
  void AwaitClaim(bool may_renew);
  // After the first renewal, renews the claim if that is due.
  void RenewClaim();
  void ForgetOtherGroups(const std::set<GroupId>& led);
  absl::Status SweepDue(const std::set<GroupId>& led);
  // Sweeps one of the directories that have kept traces again.
  absl::Status RetryPurge();
  // Takes a TracesRemainError out of a sweep's outcome. It is a failure of its
  // own task, whose backoff delays no other deletion.
  absl::Status NotePurge(const Directory& directory, absl::Status outcome);
  std::set<GroupId> LedGroups() const;

  // Records that a call to the store has returned.
  void NoteStep();
  // Records the outcome of a task, and logs a change.
  void Note(Task task, const absl::Status& outcome);
  bool IsFailing(Task task) const;
  // False while the task backs off.
  bool MayRun(Task task) const;

  // Set at construction.
  StateMachine* const state_;
  Replicas* const replicas_;
  const Clock* const clock_;
  const absl::Duration started_;  // Monotonic.
  const absl::Duration probe_period_;
  MonotonicEvent stop_;
  std::unique_ptr<Thread> thread_;

  // The thread's own.
  Task task_ = Task::kProbe;  // To which the store's retries belong.
  TierStore store_;
  TierClaim claim_;
  TierMarker store_marker_;
  // Monotonic. Nothing until the claim has passed a check.
  std::optional<absl::Duration> waited_until_;
  // The last attempt to renew it. Objects are deleted only after a success.
  std::optional<absl::Status> renewal_;
  absl::Time renewed_at_ = absl::InfinitePast();
  const TierUploader uploader_;
  const TierSweeper sweeper_;
  absl::Duration next_probe_;  // These two are monotonic.
  absl::Duration next_recheck_;
  std::set<GroupId> surveyed_;
  absl::Time surveyed_at_ = absl::InfinitePast();
  bool has_located_ = false;
  bool has_backlog_ = false;
  std::map<GroupId, absl::Time> swept_at_;
  // Their failed uploads can be swept once another has succeeded.
  std::set<StreamPlace> retried_;
  std::set<StreamPlace> unswept_;
  std::set<Directory> unpurged_;  // They keep traces of deleted objects.
  Directory last_purged_;

  mutable absl::Mutex mu_;
  absl::Duration stepped_at_ ABSL_GUARDED_BY(mu_);  // Of the last Note.
  std::string marker_ ABSL_GUARDED_BY(mu_);
  std::map<Task, Failure> failures_ ABSL_GUARDED_BY(mu_);
  // Of the oldest due upload. InfiniteFuture: none. Nothing: not known.
  std::optional<absl::Time> due_since_ ABSL_GUARDED_BY(mu_);
};

}  // namespace trireme

#endif  // TRIREME_SERVER_TIER_TIERING_H_
