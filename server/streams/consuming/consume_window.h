// ConsumeWindow bounds the records that one Consume call has read and its
// client has not processed, and decides which shard reads next.
//
// Half of the window is divided equally, so a shard whose handler hangs does
// not stop the others. With many shards, such a share is too small for whole
// blocks. Shards whose batches are processed promptly therefore take turns with
// large batches instead.
//
// Shared by the feeds of a call; thread-safe.
#ifndef TRIREME_SERVER_STREAMS_CONSUMING_CONSUME_WINDOW_H_
#define TRIREME_SERVER_STREAMS_CONSUMING_CONSUME_WINDOW_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "storage/base/clock.h"
#include "storage/consumer_groups/consumer_group.h"

namespace trireme {

class ConsumeWindow {
 public:
  // One shard's part. Only the window uses its fields.
  class Account {
   public:
    // `on_turn` says that TakeTurn would now succeed.
    explicit Account(std::function<void()> on_turn)
        : on_turn_(std::move(on_turn)) {}

   private:
    friend class ConsumeWindow;
    struct Held {
      LeasePosition end;
      uint64_t bytes = 0;
      uint64_t content_bytes = 0;
      absl::Duration since;
    };

    const std::function<void()> on_turn_;
    std::deque<Held> batches_;
    uint64_t bytes_ = 0;  // Of the batches and the turn.
    size_t turn_ = 0;
    std::optional<bool> is_prompt_;
    bool waits_ = false;
    bool is_closed_ = false;
  };
  using AccountPtr = std::shared_ptr<Account>;

  // `clock` must outlive it.
  ConsumeWindow(uint64_t bytes_max, const Clock* clock)
      : bytes_max_(bytes_max), clock_(clock) {}

  AccountPtr Open(std::function<void()> on_turn);
  // Frees all that the account holds. It gets no further turn.
  void Close(Account& account);
  void LimitBatches(size_t bytes_max);

  // Reserves the most bytes that the next batch may have. With 0, the account
  // waits for its turn.
  size_t TakeTurn(const AccountPtr& account);
  // Returns whether other accounts are waiting, and so need GiveTurns.
  bool EndTurn(Account& account);
  // Ends the turn of a read whose records were all left out.
  void EndFilteredTurn(Account& account);
  // Ends the turn with a batch. Returns whether the account now holds so much
  // that the client should report its progress promptly.
  bool Hold(Account& account, const LeasePosition& end, uint64_t bytes,
            uint64_t content_bytes);
  // Frees the batches up to `processed`, and returns their `content_bytes`.
  uint64_t Free(Account& account, const LeasePosition& processed);
  // When the oldest batch that is not processed was read.
  std::optional<absl::Duration> HeldSince(const Account& account) const;

  // Calls `on_turn` of the waiting accounts that can read now. Without
  // `always`, it looks only if something has been freed.
  void GiveTurns(bool always);

 private:
  uint64_t share() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  bool TryReserve(Account& account, absl::Duration now)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void Return(Account& account, uint64_t bytes)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  // Set at construction.
  const uint64_t bytes_max_;
  const Clock* const clock_;

  mutable absl::Mutex mu_;  // It also guards the fields of the accounts.
  uint64_t bytes_ ABSL_GUARDED_BY(mu_) = 0;
  size_t account_count_ ABSL_GUARDED_BY(mu_) = 0;
  size_t batch_bytes_max_ ABSL_GUARDED_BY(mu_) = SIZE_MAX;
  std::vector<AccountPtr> waiting_ ABSL_GUARDED_BY(mu_);  // Longest first.
  bool has_freed_ ABSL_GUARDED_BY(mu_) = false;
  absl::Duration last_large_turn_ ABSL_GUARDED_BY(mu_) =
      -absl::InfiniteDuration();
};

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_CONSUMING_CONSUME_WINDOW_H_
