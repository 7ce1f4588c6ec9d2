// ConsumeClient is one run of a program that uses Consume as the gRPC guide
// says. During the faults it also breaks its calls, freezes, hangs and dies.
#ifndef TRIREME_TESTS_SIM_NODE_CONSUME_CLIENT_H_
#define TRIREME_TESTS_SIM_NODE_CONSUME_CLIENT_H_

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "tests/sim/node/consume_ledger.h"
#include "tests/sim/node/consume_link.h"

namespace trireme::sim {

// What stays the same when the program is started again.
struct ConsumeProgram {
  // Without a group, its `positions` are saved after each record.
  v1::ConsumeOpen open;
  std::shared_ptr<ConsumeLedger> ledger;
  bool is_alone = true;  // No other worker shares its group.
  // It may add outputs to the shard's report.
  std::function<void(const EncodedRecord&, v1::ShardProgress&)> handle;
  // Whether it should leave for good. It also does after `end`.
  std::function<bool()> is_done;
};

// Runs the program in the calling actor, again after each of its deaths.
void RunConsumeProgram(Scene& scene, Scene::Actor& actor,
                       ConsumeProgram& program);

class ConsumeClient {
 public:
  // All pointers must outlive it. With `reuses_id`, a delayed call of an
  // earlier run may replace this one.
  ConsumeClient(Scene* scene, Scene::Actor* actor, ConsumeProgram* program,
                bool reuses_id);
  ~ConsumeClient();

  // Returns whether the program is done, and need not be started again.
  bool Run();

 private:
  struct Record {
    std::string sequence_number;
    int64_t arrival_ms = 0;
    std::string key;
    std::string data;
  };
  struct Batch {
    std::deque<Record> records;
    v1::ConsumeBatch message;
  };
  struct Held {
    v1::ShardProgress progress;  // With the outputs that are not reported yet.
    std::deque<Batch> batches = {};
    std::string sent_position = {};  // Where this call's batches have come.
    std::optional<int64_t> deadline_ms = {};  // Once it is revoked.
    Micros hangs_since = 0;
    Micros hangs_until = 0;
    bool has_changed = false;
  };

  int64_t ClockMs();
  bool is_group() const { return !program_.open.group_name().empty(); }
  std::optional<uint64_t> BelievedLease(ShardIndex shard);
  void CheckError(const absl::Status& error);

  absl::Status RunCall();
  void Open();
  // An error ends the call.
  absl::Status MaybeMisbehave();
  void Report();
  void Send(v1::ConsumeProgress progress);

  // Each returns whether it has done anything.
  bool ProcessShards();
  bool ProcessNext(ShardIndex shard, Held& held);
  void Advance(Held& held, const std::string& position);

  void OnMessage(ConsumeLink::Message message);
  void OnOpened(const v1::ConsumeOpened& opened);
  void OnAssigned(const v1::ShardAssigned& assigned);
  void OnBatch(ConsumeLink::Message message);
  void OnLost(const v1::ShardLost& lost);
  void OnConfirmed(const v1::ConsumeConfirmed& confirmed);
  void OnReached(absl::string_view claim, Micros asked_at);

  Scene& scene_;
  Scene::Actor& actor_;
  ConsumeProgram& program_;
  ConsumeLedger& ledger_;
  const bool reuses_id_;
  const uint64_t instance_;
  const Micros started_at_;
  const bool reports_stalls_;

  std::optional<v1::ConsumeState> state_;
  std::map<ShardIndex, Held> held_;
  std::deque<v1::ConsumeProgress> uncommitted_;
  uint64_t number_ = 0;
  int64_t valid_until_ms_ = 0;
  Micros next_mishap_at_ = 0;
  bool has_seen_level_4_ = false;
  bool is_leaving_ = false;
  bool is_done_ = false;
  bool is_dead_ = false;

  // Of the current call.
  std::unique_ptr<ConsumeLink> link_;
  Micros called_at_ = 0;
  Micros heard_at_ = 0;
  Micros reported_at_ = 0;
  std::optional<Micros> interval_;  // Known once it is open.
  uint64_t received_ = 0;
  std::map<uint64_t, Micros> probes_;  // By the number of their reports.
  bool wants_report_ = false;
  bool wants_probe_ = false;
  bool has_sent_leave_ = false;
};

}  // namespace trireme::sim

#endif  // TRIREME_TESTS_SIM_NODE_CONSUME_CLIENT_H_
