// The client's side of the Consume protocol
// (docs/guides/grpc.md#consume-a-stream). It passes the node's messages to the
// shards, reports their progress, and opens a new call when one breaks.
//
// Run has a thread of its own, which calls the hooks. The rest is thread-safe.
#ifndef TRIREME_CLIENT_INTERNAL_CONSUMER_CONSUME_LINK_H_
#define TRIREME_CLIENT_INTERNAL_CONSUMER_CONSUME_LINK_H_

#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "client/client_class.h"
#include "client/internal/consumer/consume_calls.h"
#include "client/internal/consumer/held_shard.h"
#include "trireme/v1/consume.pb.h"

namespace trireme::client {

class ConsumeLink {
 public:
  struct Hooks {
    std::function<void()> on_opened;
    std::function<void()> on_broken;
    // It must see to it that the shard's End is called.
    std::function<void(std::shared_ptr<HeldShard>)> on_assigned;
    std::function<void(absl::string_view shard_id, const absl::Status&)>
        on_error;
  };

  // `client` must outlive it.
  ConsumeLink(Client& client, v1::ConsumeOpen open, Hooks hooks);

  // Returns when it has stopped or failed. All shards are lost by then.
  absl::Status Run();
  // Run returns the first `why` that is an error.
  void RequestStop(const absl::Status& why);
  absl::Status AwaitCaughtUp(absl::Duration timeout);
  std::map<std::string, std::string> positions() const;

 private:
  using ShardPtr = std::shared_ptr<HeldShard>;
  struct Uncommitted {
    v1::ConsumeRequest request;
    int64_t output_bytes = 0;
  };
  struct CallState {
    bool is_open = false;
    bool has_asked_to_leave = false;
    bool is_outdated = false;  // A new call is to replace it immediately.
    uint64_t received = 0;
    size_t sent = 0;  // Of uncommitted_.
    uint64_t probe = 0;
    uint64_t probe_number = 0;
    absl::Duration opened_at;
    absl::Duration regular_at;
    absl::Duration heard_at;
  };

  absl::Status RunCalls();
  absl::Status RunCall(const Endpoint& endpoint);
  absl::Status OnSilence(const Endpoint& endpoint, absl::Duration call_length);
  // Nothing if another call is to follow.
  std::optional<absl::Status> ResultAfter(const absl::Status& status);
  // It has stopped, and need not or cannot leave its group.
  bool MayEndEarly();
  v1::ConsumeRequest MakeOpen();
  void SendProgress();
  void OnMessage(v1::ConsumeResponse message);
  void OnOpened(const v1::ConsumeOpened& opened);
  void OnAssigned(v1::ShardAssigned assigned);
  void OnLost(const v1::ShardLost& lost);
  void OnConfirmed(const v1::ConsumeConfirmed& confirmed);
  ShardPtr Find(const std::string& shard_id) const;
  void Enter(HeldShard::Mode mode) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void ResumeReading() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  bool HaveAllEnded() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  // Set at construction.
  Client& client_;
  const Hooks hooks_;
  const bool has_group_;
  const bool has_manual_checkpoints_;

  // Owned by the thread of Run.
  v1::ConsumeOpen open_;
  CallState call_;
  bool has_opened_ = false;
  size_t failures_ = 0;   // Of calls that did not open, in a row.
  size_t old_nodes_ = 0;  // Those of them that lack the call, in a row.
  uint64_t number_ = 0;
  std::string next_reported_;
  std::deque<Uncommitted> uncommitted_;
  absl::Duration valid_until_;
  absl::Duration progress_interval_ = absl::Seconds(1);
  int silence_factor_ = 1;
  std::optional<absl::Duration> give_up_at_;

  ConsumeCalls calls_;
  std::atomic<bool> is_report_due_ = false;
  LinkSignals signals_;

  mutable absl::Mutex mu_;
  std::map<std::string, ShardPtr> shards_ ABSL_GUARDED_BY(mu_);
  // They are lost, but their threads still run.
  std::vector<ShardPtr> lost_ ABSL_GUARDED_BY(mu_);
  // Without a group, those of the shards that it does not hold.
  std::map<std::string, std::string> positions_ ABSL_GUARDED_BY(mu_);
  HeldShard::Mode mode_ ABSL_GUARDED_BY(mu_) = HeldShard::Mode::kRunning;
  absl::Status result_ ABSL_GUARDED_BY(mu_);
  absl::Status last_error_ ABSL_GUARDED_BY(mu_);
  uint64_t probes_ ABSL_GUARDED_BY(mu_) = 0;
  uint64_t answered_probes_ ABSL_GUARDED_BY(mu_) = 0;
};

}  // namespace trireme::client

#endif  // TRIREME_CLIENT_INTERNAL_CONSUMER_CONSUME_LINK_H_
