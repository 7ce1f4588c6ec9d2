// Scene is the outside world of a simulated cluster. Its actors (producers,
// readers, the operator) are ordinary blocking code on a machine of their own,
// and know of the cluster only what the Broker's API tells them.
#ifndef TRIREME_TESTS_SIM_NODE_SCENE_H_
#define TRIREME_TESTS_SIM_NODE_SCENE_H_

#include <algorithm>
#include <deque>
#include <functional>
#include <list>
#include <map>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "server/base/api/request_context.h"
#include "server/base/api/task.h"
#include "server/broker/broker.h"
#include "tests/sim/node/ledger.h"
#include "tests/sim/node/whole_cluster.h"

namespace trireme::sim {

// The timeout of every call.
inline constexpr absl::Duration kCallTimeout = absl::Seconds(4);

class Scene {
 public:
  enum class Phase {
    kFaults,     // Everything happens at once.
    kSettling,   // The faults are over, and the writers finish their calls.
    kFinishing,  // Nothing is written any more, and the readers finish.
  };
  enum class Role { kWriter, kReader };

  // What an actor is doing, for the report when it never finishes.
  struct Actor {
    std::string name;
    Role role;
    std::string waits_for;
    absl::Status last_error;
  };

  explicit Scene(WholeCluster* cluster);

  WholeCluster& cluster() { return *cluster_; }
  Random& random() { return cluster_->random(); }
  SimMachine& machine() { return machine_; }
  Micros now() { return cluster_->events().now(); }
  Phase phase() const { return phase_; }
  void set_phase(Phase phase) { phase_ = phase; }
  bool has_faults() const { return phase_ == Phase::kFaults; }
  bool is_finishing() const { return phase_ == Phase::kFinishing; }
  // Whether any record can have outlived its retention period.
  bool has_expired() const { return expired_before_ != absl::InfinitePast(); }
  void set_expired_before(absl::Time time) {
    expired_before_ = std::max(expired_before_, time);
  }

  // For a while, readers start more often, and all of them on this node.
  // The puts of aging streams go to it too.
  void FocusOn(int node, Micros duration) { focus_ = {node, now() + duration}; }
  std::optional<int> focus() {
    return now() < focus_.second ? std::make_optional(focus_.first)
                                 : std::nullopt;
  }

  void Fail(absl::string_view checker, absl::string_view what) {
    cluster_->history().Fail(checker, what);
  }
  // Counts what a run has covered, and adds it to the trace.
  void Count(const std::string& what, uint64_t count = 1);
  const std::map<std::string, uint64_t>& counts() const { return counts_; }

  StreamLedger& AddStream(const std::string& name, StreamId id);
  std::deque<StreamLedger>& streams() { return streams_; }

  void Spawn(std::string name, Role role,
             absl::AnyInvocable<void(Actor&)> body);
  // Those that have not finished.
  const std::list<Actor>& actors() const { return actors_; }

  // --- for actors ---

  Micros Between(Micros least, Micros most) {
    return static_cast<Micros>(random().Between(least, most));
  }
  void Sleep(Micros least, Micros most) {
    machine_.Sleep(Between(least, most));
  }
  // Waits a little after a call has failed.
  void BackOff(Actor& actor, const absl::Status& error);
  // The time a message takes between a client and a node.
  Micros Latency() { return Between(50, 500); }

  // Runs the task of `begin(broker, context)` on the node, and blocks until it
  // has ended or the node is gone. Its result is a Status or a StatusOr. The
  // task outlives `begin`, so its request must not view a temporary of `begin`.
  template <typename Begin>
  auto Call(int node, Begin begin) {
    using Begun = std::invoke_result_t<Begin, Broker&, RequestContext>;
    using Result = decltype(std::declval<Begun>().await_resume());
    Result result = absl::UnknownError("no response");
    const absl::Status delivered =
        Exchange(node, [&](Broker& broker, Respond respond) {
          Start(begin(broker, RequestContext(broker.clock(), kCallTimeout)),
                [&result, respond = std::move(respond)](Result got) mutable {
                  result = std::move(got);
                  respond();
                });
        });
    return delivered.ok() ? std::move(result) : Result(delivered);
  }
  // Runs `work`, which may block, on a thread of the node.
  absl::Status RunOn(int node, absl::FunctionRef<absl::Status(Broker&)> work);

  // The stream as the catalog has it now.
  absl::StatusOr<StreamPtr> Describe(const StreamAddress& stream);
  // Fails the run if `error` denies that a stream or its shard exists, although
  // it does. Returns whether the stream or the shard is gone.
  bool IsGone(const StreamLedger& stream, const Actor& actor,
              const absl::Status& error);

 private:
  using Respond = absl::AnyInvocable<void()>;

  absl::Status Exchange(int node,
                        absl::FunctionRef<void(Broker&, Respond)> begin);

  WholeCluster* const cluster_;
  SimClock clock_;  // Never jumps.
  SimMachine machine_;
  Phase phase_ = Phase::kFaults;
  std::pair<int, Micros> focus_;  // A node, and until when.
  absl::Time expired_before_ = absl::InfinitePast();
  std::map<std::string, uint64_t> counts_;
  std::deque<StreamLedger> streams_;
  std::list<Actor> actors_;
};

}  // namespace trireme::sim

#endif  // TRIREME_TESTS_SIM_NODE_SCENE_H_
