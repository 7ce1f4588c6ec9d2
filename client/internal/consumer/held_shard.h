// A shard from its `assigned` message on: the batches that wait for its thread,
// how long it may be processed, and what the node is to learn of it
// (docs/guides/grpc.md#consume-a-stream). Thread-safe.
#ifndef TRIREME_CLIENT_INTERNAL_CONSUMER_HELD_SHARD_H_
#define TRIREME_CLIENT_INTERNAL_CONSUMER_HELD_SHARD_H_

#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "client/user_record.h"
#include "trireme/v1/consume.pb.h"

namespace trireme::client {

inline constexpr char kLeaseLost[] = "LeaseLostException";

std::string PositionText(const RecordPosition& position);
// Nothing for a position that is not that of a record.
std::optional<RecordPosition> ParsePosition(absl::string_view text);

// What the shards share with their link.
struct LinkSignals {
  std::function<void()> report_soon;
  std::atomic<int64_t> output_bytes = 0;  // That are not committed.
  std::atomic<bool> has_corrupt_block = false;
};

class HeldShard {
 public:
  enum class Mode : uint8_t { kRunning, kAtReadEnd, kEnding, kLost };

  // `signals` must outlive it. `earlier` is this shard's previous lease.
  HeldShard(v1::ShardAssigned assigned, v1::WorkerHandle worker,
            bool awaits_start, std::shared_ptr<HeldShard> earlier,
            LinkSignals* signals);

  const v1::ShardAssigned& assigned() const { return assigned_; }
  const v1::WorkerHandle& worker() const { return worker_; }
  Mode mode() const;
  bool is_held() const;
  bool has_ended() const;  // Its thread does nothing more.
  bool was_taken() const;  // It was lost before that.
  void AwaitEnd() const;
  absl::Duration stall() const;
  std::string position() const;
  std::string checkpoint() const;

  // --- the link; times are those of LeaseNow ---
  void Add(v1::ConsumeBatch batch);
  void Renew(absl::Duration valid_until);
  void Revoke(absl::Duration deadline);
  // It never goes back to an earlier mode.
  void Enter(Mode mode);
  // Prepares it for a new call. If that cannot continue the lease, the shard is
  // lost and this returns false.
  bool Resume(v1::ConsumeOpen* open);
  // Appends its news, unless the message would exceed its size. Returns the
  // bytes of the outputs, or nothing if the news must wait.
  std::optional<int64_t> Report(bool is_regular, int64_t room,
                                v1::ConsumeProgress* progress);
  void OnCommitted(uint64_t number);

  // --- the shard's thread ---
  void AwaitEarlierLease();
  void Start(absl::string_view position);
  // Nothing once `until` has passed or the mode has changed.
  std::optional<v1::ConsumeBatch> Next(absl::Time until);
  void OnCorruptBlock();
  // False when processing is to end. AwaitHeld waits while the lease is neither
  // known to be held nor to be lost.
  bool AwaitHeld();
  bool Pause(absl::Duration pause);
  // The shard is stalled while one of its two reasons to be busy holds.
  void SetInCall(bool is_in_call);
  void SetWorking(bool is_working);
  void NoteProgress();
  void Advance(absl::string_view position, bool is_urgent);
  // Takes the outputs of one record, and waits until more would fit.
  void Complete(const RecordPosition& position, std::span<v1::Output> outputs,
                int64_t bytes);
  void CheckpointLater(absl::string_view position);
  // Errors: LeaseLostException, or Unavailable without a confirmation.
  absl::Status Commit(absl::string_view position, absl::Duration timeout);
  absl::Status LeaseLost() const;
  void End();

 private:
  bool Held() const ABSL_SHARED_LOCKS_REQUIRED(mu_);
  bool IsEnding() const ABSL_SHARED_LOCKS_REQUIRED(mu_) {
    return mode_ >= Mode::kEnding;
  }
  absl::Duration Stall() const ABSL_SHARED_LOCKS_REQUIRED(mu_);
  void SetBusy(bool* reason, bool is_busy) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  // Set at construction.
  const v1::ShardAssigned assigned_;
  const v1::WorkerHandle worker_;
  LinkSignals& signals_;

  std::shared_ptr<HeldShard> earlier_;  // Owned by the thread.

  mutable absl::Mutex mu_;
  Mode mode_ ABSL_GUARDED_BY(mu_) = Mode::kRunning;
  bool awaits_start_ ABSL_GUARDED_BY(mu_);
  bool has_ended_ ABSL_GUARDED_BY(mu_) = false;
  bool was_taken_ ABSL_GUARDED_BY(mu_) = false;
  absl::Duration valid_until_ ABSL_GUARDED_BY(mu_);
  absl::Duration deadline_ ABSL_GUARDED_BY(mu_) = absl::InfiniteDuration();
  std::deque<v1::ConsumeBatch> batches_ ABSL_GUARDED_BY(mu_);
  bool awaits_new_call_ ABSL_GUARDED_BY(mu_) = false;

  v1::ShardProgress report_ ABSL_GUARDED_BY(mu_);
  bool has_news_ ABSL_GUARDED_BY(mu_) = false;
  int64_t output_bytes_ ABSL_GUARDED_BY(mu_) = 0;  // Of report_.
  absl::Duration reported_at_ ABSL_GUARDED_BY(mu_);
  // The checkpoint that a caller waits for, the number of this call's message
  // that has it, and the newest that is known to be stored.
  std::string awaited_ ABSL_GUARDED_BY(mu_);
  uint64_t awaited_number_ ABSL_GUARDED_BY(mu_) = 0;
  std::string stored_ ABSL_GUARDED_BY(mu_);

  bool is_in_call_ ABSL_GUARDED_BY(mu_) = false;
  bool is_working_ ABSL_GUARDED_BY(mu_) = false;
  absl::Duration busy_since_ ABSL_GUARDED_BY(mu_);
};

}  // namespace trireme::client

#endif  // TRIREME_CLIENT_INTERNAL_CONSUMER_HELD_SHARD_H_
