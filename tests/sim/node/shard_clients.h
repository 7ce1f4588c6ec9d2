// The two ways in which an actor reads a shard: one page with GetRecords, or a
// subscription.
#ifndef TRIREME_TESTS_SIM_NODE_SHARD_CLIENTS_H_
#define TRIREME_TESTS_SIM_NODE_SHARD_CLIENTS_H_

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "tests/sim/node/scene.h"

namespace trireme::sim {

// A response of GetRecords, or an event of a subscription.
struct Page {
  RecordRun records;
  std::string next;  // The next iterator, or the continuation sequence number.
  int64_t millis_behind = 0;
  std::vector<ChildShard> children;  // Only at the end of the shard.
  std::optional<int64_t> log_time_ms = std::nullopt;
  bool follows_skip = false;
};

// Calls `take` with each record of the page.
void ForEachRecord(const Page& page,
                   absl::FunctionRef<void(const EncodedRecord&)> take);

absl::StatusOr<std::string> GetIterator(Scene& scene, int node,
                                        const StreamLedger& stream,
                                        ShardIndex shard,
                                        const ReadStart& start);
absl::StatusOr<Page> GetPage(Scene& scene, int node,
                             const std::string& iterator, int32_t limit,
                             bool with_log_time = false);

// One SubscribeToShard call. The destructor cancels it.
class Subscriber {
 public:
  // `consumer_arn` may be empty.
  Subscriber(Scene* scene, int node, const StreamLedger& stream,
             ShardIndex shard, const ReadStart& start,
             const std::string& consumer_arn);
  ~Subscriber();
  Subscriber(const Subscriber&) = delete;

  // Lets the node send the next event, and waits for it for up to `timeout`.
  // An error ends the call; Cancelled is its regular end.
  absl::StatusOr<std::optional<Page>> Next(Micros timeout);

 private:
  class Sink;

  Scene* const scene_;
  SimProcess* const process_;  // Null: the node was down.
  std::shared_ptr<Sink> sink_;
  bool holds_event_ = false;  // The node waits until it is read.
};

}  // namespace trireme::sim

#endif  // TRIREME_TESTS_SIM_NODE_SHARD_CLIENTS_H_
