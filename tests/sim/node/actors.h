// The actors of the node simulator. Each function starts some and returns. They
// finish by themselves once the scene's phase allows it, and a reader finishes
// only when it has every record that it must get.
#ifndef TRIREME_TESTS_SIM_NODE_ACTORS_H_
#define TRIREME_TESTS_SIM_NODE_ACTORS_H_

#include <memory>
#include <optional>
#include <string>

#include "tests/sim/node/scene.h"

namespace trireme::sim {

// --- producers.cc ---

// Puts numbered records with one partition key, each exactly once.
void StartProducer(Scene& scene, StreamLedger& stream, const std::string& key);
// The same, but it puts many records within a few seconds and then stops.
void StartBurst(Scene& scene, StreamLedger& stream, const std::string& key);
// Runs short-lived producers, which are released or killed, and delivers late
// copies of their puts.
void StartShortJobs(Scene& scene, StreamLedger& stream);

// --- shard_readers.cc ---

struct ReaderOptions {
  bool reads_are_fresh = true;  // The nodes have `read: leader`.
  std::string consumer_arn;  // Some subscriptions use it, unless it is empty.
  bool asks_log_time = false;
};

// Starts pollers and subscribers again and again: at any shard, position and
// node.
void StartShardReaders(Scene& scene, StreamLedger& stream,
                       const ReaderOptions& options);
// Reads every shard from its start through every node.
void StartFinalReaders(Scene& scene, StreamLedger& stream,
                       const ReaderOptions& options);
// A random start. Sequence numbers are possible only with a shard.
ReadStart AnyStart(Scene& scene, const StreamLedger& stream,
                   std::optional<ShardIndex> shard);

// --- group_workers.cc ---

inline constexpr int64_t kGroupLeaseMs = 3000;
inline constexpr int64_t kGroupHandOffMs = 2000;

// With `also_consume`, some of its workers use Consume.
void StartConsumerGroup(Scene& scene, StreamLedger& stream,
                        const std::string& name, bool also_consume);

// --- consume_users.cc ---

class ConsumeLedger;
void StartConsumeWorkers(Scene& scene,
                         const std::shared_ptr<ConsumeLedger>& ledger,
                         const std::string& group);
// Starts a few programs that share their records with no other.
void StartLoneConsumers(Scene& scene, StreamLedger& stream);
// Relays the stream to one that is resharded too, and checks the outputs.
void StartRelay(Scene& scene, StreamLedger& stream);

// --- outlet_users.cc ---

// These create the queue or the channel, and now and then delete it and create
// it again under the same name.
void StartQueue(Scene& scene, StreamLedger& stream, const std::string& name);
class SimBuckets;
// The last two are Firehose delivery streams.
enum class ChannelKind { kChannel, kHandlerToBucket, kHandlerToEndpoint };
void StartChannel(Scene& scene, StreamLedger& stream, const SimBuckets& buckets,
                  const std::string& name, ChannelKind kind);

// --- operators.cc ---

// Creates a stream and waits until it is active. Blocks the actor.
StreamLedger& CreateStream(Scene& scene, Scene::Actor& actor,
                           const std::string& name, int32_t shards);
// These three block the actor too.
void DeleteStream(Scene& scene, Scene::Actor& actor, StreamLedger& stream);
// One split, merge or move.
absl::Status ReshardOnce(Scene& scene, const StreamLedger& ledger);
// Backs the cluster up, and restores one stream under another name.
absl::Status CopyThroughBackup(Scene& scene, int node, const std::string& from,
                               const std::string& to);
// Splits, merges and moves shards.
void StartResharder(Scene& scene, StreamLedger& stream);
// Trims the stream up to a random record, again and again.
void StartTrimmer(Scene& scene, StreamLedger& stream);
// Adds the cells that wait, and removes each of them again. With
// `awaits_expiry`, none is removed before records have expired.
void StartCellOperator(Scene& scene, bool awaits_expiry,
                       const ReaderOptions& options);
// Creates a stream, uses it, deletes it, and begins again.
void StartShortLivedStreams(Scene& scene, const ReaderOptions& options);
// Backs the cluster up, restores the stream under another name, and reads that.
void StartBackup(Scene& scene, StreamLedger& stream,
                 const ReaderOptions& options);

}  // namespace trireme::sim

#endif  // TRIREME_TESTS_SIM_NODE_ACTORS_H_
