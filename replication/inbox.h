// Inbox is where everything for a node's loop arrives: proposals, envelopes
// from peers, "written", "installed". A bounded queue of many writers and one
// reader; what arrives during one turn is taken whole by the next.
//
// Owned by a GroupLoop. Thread-safe. Nothing survives a crash.
#ifndef TRIREME_REPLICATION_INBOX_H_
#define TRIREME_REPLICATION_INBOX_H_

#include <cstdint>
#include <memory>
#include <utility>
#include <variant>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "replication/fair_room.h"
#include "replication/log_writer.h"
#include "replication/proposal.h"
#include "replication/transport.h"
#include "storage/base/ids.h"
#include "storage/catalog/account_settings.h"
#include "storage/state/replicated_state.h"

namespace trireme {

// The room that a proposal takes among those that wait, part by part of its
// shards; given back when destroyed.
class WaitingPlace {
 public:
  WaitingPlace() = default;
  WaitingPlace(WaitingPlace&& other) noexcept { *this = std::move(other); }
  WaitingPlace& operator=(WaitingPlace&& other) noexcept {
    std::swap(room_, other.room_);
    std::swap(body_, other.body_);
    return *this;
  }
  ~WaitingPlace();

 private:
  friend class Inbox;
  WaitingPlace(FairRoom* room, std::shared_ptr<const ProposalBody> body)
      : room_(room), body_(std::move(body)) {}

  FairRoom* room_ = nullptr;
  std::shared_ptr<const ProposalBody> body_;
};

// A proposal on its way through a node, with the moment it is given up.
struct PendingProposal {
  GroupId group;
  std::shared_ptr<const ProposalBody> body;
  absl::Duration deadline;  // Monotonic.
  ProposalDone done;
  bool forwarded = false;  // A peer's; it goes no further than this node.
  uint64_t order = 0;      // Given by Forwarding; 0: not yet.
  // Until it is packed into an entry, or answered.
  WaitingPlace place = {};
};
struct PendingBarrier {
  GroupId group;
  absl::Duration deadline;  // Monotonic.
  BarrierDone done;
};
// An entry that a peer forwarded was applied here.
struct OutcomeForPeer {
  NodeId peer;
  ForwardedOutcome outcome;
};
struct ConnectionLostTo {
  NodeId peer;
};
// The applier has run dry for a group that waits to pull its state.
struct ReadyToPull {
  GroupId group;
  NodeId from;
};
struct StatePulled {
  GroupId group;
  absl::StatusOr<AppliedPosition> position;
};
// Why a node is to lead nothing.
enum class DrainReason { kStops, kIsTold };
struct DrainRequested {
  DrainReason reason;
  bool is_on = true;
};
struct GroupsAdded {
  std::vector<AddedGroups> all;
};

using InboxEvent =
    std::variant<PendingProposal, PendingBarrier, Envelope, LogWriter::Written,
                 OutcomeForPeer, ConnectionLostTo, ReadyToPull, StatePulled,
                 DrainRequested, GroupsAdded>;

class Inbox {
 public:
  static constexpr uint64_t kGatheredBytesMax = 64U << 10;

  explicit Inbox(uint64_t waiting_bytes_max) : room_(waiting_bytes_max) {}

  // Called when something arrives after TakeAll, or first. Before the first
  // Push.
  void OnArrival(absl::AnyInvocable<void()> on_arrival) {
    on_arrival_ = std::move(on_arrival);
  }

  void Push(InboxEvent event);
  // The same, but while the inbox gathers, it does not wake the reader until
  // kGatheredBytesMax have arrived this way.
  void PushProposal(PendingProposal proposal);
  // Wakes the reader without an event.
  void Wake();
  // While it is on, the reader must call TakeAll without being woken. Turning
  // it off wakes the reader for what has gathered.
  void SetGathering(bool gathers);

  // A place for the proposal. Overloaded when there is no room left, or one of
  // its shards has its part of it. The inbox must outlive the place.
  absl::StatusOr<WaitingPlace> Admit(std::shared_ptr<const ProposalBody> body);

  std::vector<InboxEvent> TakeAll();
  // Nothing is taken any more.
  void Stop();

 private:
  FairRoom room_;  // Of bytes that wait, by shard.

  absl::AnyInvocable<void()> on_arrival_ = [] {};

  absl::Mutex mu_;
  std::vector<InboxEvent> events_ ABSL_GUARDED_BY(mu_);
  bool woken_ ABSL_GUARDED_BY(mu_) = false;  // Since the last TakeAll.
  bool gathers_ ABSL_GUARDED_BY(mu_) = false;
  uint64_t gathered_bytes_ ABSL_GUARDED_BY(mu_) = 0;
  bool stopping_ ABSL_GUARDED_BY(mu_) = false;
};

}  // namespace trireme

#endif  // TRIREME_REPLICATION_INBOX_H_
