// Consumes a stream as one worker of a consumer group: joins it, keeps the
// leases of the shards that the cluster gives it alive, reads each of them in
// order on a thread of its own, and hands the records to a RecordProcessor
// (client/record_processor.h). docs/guides/consumer-groups.md tells the whole
// story.
//
// At least once: a record is given again, to this worker or another, unless a
// checkpoint behind it was accepted. Parents are read to their ends before
// their children are begun. A worker that is not heard for the lease duration
// loses its leases; it stops giving records to its processors by itself when
// its heartbeats are not answered for so long.
//
// Stop, Wait and metrics from any thread, but not from a processor or on_error;
// from there RequestStop.
//
// All shards share one Consume call (docs/guides/grpc.md#consume-a-stream).
#ifndef TRIREME_CLIENT_CONSUMER_H_
#define TRIREME_CLIENT_CONSUMER_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "client/cancellation.h"
#include "client/client_class.h"
#include "client/hash_key.h"
#include "client/header.h"
#include "client/record_processor.h"

namespace trireme::client {

enum class ReadMode {
  kPush,  // A record comes when it is committed.
  kPoll,  // A shard that has caught up is read every poll_interval.
};
enum class CheckpointMode {
  // What Process returned OK for is checkpointed every checkpoint_interval, for
  // all shards together, and at the end. Not of processors that do it
  // themselves, such as those of batches.
  kAutomatic,
  kExplicit,  // By the processors alone; the end of a shard is all the same.
};

// The node sends only the records that meet all conditions that are set.
struct RecordFilter {
  std::vector<std::string> partition_keys = {};  // It has one of them.
  std::vector<Header> headers = {};              // It has all of them.
  // It matches one of them (docs/guides/consuming.md#filter-records).
  std::vector<std::string> patterns = {};

  bool empty() const {
    return partition_keys.empty() && headers.empty() && patterns.empty();
  }
};

struct ReadingOptions {
  ReadMode mode = ReadMode::kPush;
  // More than 0, as the other interval. Over 5 s counts as 5 s.
  absl::Duration poll_interval = absl::Seconds(1);
  // What Process is given at most, 1..10,000; one aggregated record may exceed
  // it.
  int records_max = 10'000;
  // The records of all shards that are received and not yet processed. It
  // counts as at least 64 KiB and at most 256 MiB.
  size_t buffer_bytes_max = 16u << 20;
  CheckpointMode checkpoint = CheckpointMode::kAutomatic;
  absl::Duration checkpoint_interval = absl::Seconds(1);
  // Aggregated and compressed records are given as their producer put them.
  bool unpack = true;
  // Without `unpack`: compressed records are decompressed all the same, and
  // aggregated ones stay whole.
  bool decompress = false;
  // With kPush: subscribe as this registered consumer (enhanced fan-out).
  std::string consumer_arn;
  // A processor is stalled while Process or OnShardEnd does not return OK, and
  // the checkpoint does not advance. After this long, on_error gets
  // kProcessorStalled (error.h), and again whenever the time has doubled.
  absl::Duration stall_warning = absl::Minutes(1);
  // After this long, the lease is released. The worker then hands its other
  // shards over too, if there are other workers, and takes no new ones until a
  // lease duration after the processor has returned.
  absl::Duration stall_timeout = absl::Minutes(20);
  // Also decompresses the zstd frames that no Producer has marked as its own,
  // such as the unaggregated records of a Producer up to release 0.3.
  bool decompress_all = false;
  RecordFilter filter = {};
  // The consumer stops once it has processed the records that arrived before
  // this time, or with `until_end` those that the stream has at its start.
  absl::Time until = absl::InfiniteFuture();
  bool until_end = false;
};

// Records that Process or the handler has finished.
struct ProcessedBatch {
  absl::string_view shard_id;
  uint64_t records = 0;
  uint64_t bytes = 0;
  absl::Duration duration;  // With all retries.
  absl::Duration behind_latest;
};

struct ConsumerOptions {
  std::string stream_name;
  std::string group_name;
  // 1..256 bytes, one process's at a time: a second worker of the same id takes
  // the first one's leases over at once. Empty: a random one.
  std::string worker_id;

  // These count for the group's first worker; else the group's own do.
  absl::Duration lease_duration = absl::Seconds(10);    // 1 s..1 h
  absl::Duration hand_off_timeout = absl::Seconds(30);  // 0..1 h
  v1::StartingPosition from = FromTrimHorizon();

  // How records come and are given.
  ReadingOptions reading;

  // Optional: what went wrong and is tried again, what ends the consumer,
  // records that expired unread (kRecordsSkipped in error.h), and a stalled
  // processor (kProcessorStalled). `shard_id` is empty when it is about the
  // worker. On any of the consumer's threads. Without it, they are written to
  // standard error, except for the one that Wait returns.
  std::function<void(absl::string_view shard_id, const absl::Status& status)>
      on_error;
  // Optional: a call to a node has opened, at the start or after an error.
  std::function<void()> on_connect = {};
  // Optional: for metrics. On the shard's thread.
  std::function<void(const ProcessedBatch&)> on_batch = {};

  // Optional: the last record of an assigned shard that your own database has.
  // Reading continues after it, or after the checkpoint if there is none. An
  // error is retried. On the shard's thread.
  std::function<absl::StatusOr<std::optional<RecordPosition>>(
      const ShardLease&)>
      choose_position = {};

  // These three need a RecordHandler (docs/guides/relays.md).
  std::string output_stream_name = {};
  // Takes a record that has failed max_attempts times. Without it, the consumer
  // then stops with the error.
  std::string dead_letter_stream_name = {};
  // 0 means 3 with a dead-letter stream, and otherwise no limit.
  int max_attempts = 0;

  // Instead of group_name: reads all shards, and the cluster stores nothing.
  bool without_group = false;
  // Without a group: Consumer::positions of an earlier run, instead of `from`.
  std::map<std::string, std::string> positions = {};
  // Without a group: reads only this shard, and stops at its end.
  std::string shard_id = {};
};

struct ShardProgress {
  std::string shard_id;
  uint64_t records = 0;         // User records that Process returned OK for,
  uint64_t bytes = 0;           // and their keys, data and headers.
  uint64_t process_errors = 0;  // Calls of Process, or OnShardEnd, that failed.
  // The last page's MillisBehindLatest; or, if that is more, how old the first
  // record of those in hand is.
  absl::Duration behind_latest = absl::InfiniteDuration();
  std::optional<RecordPosition> processed;  // The last record that is.
  uint64_t skips = 0;                       // Reports of kRecordsSkipped.
  // User records that were left out, because their producer has put them again
  // into the right shard.
  uint64_t resent_records = 0;
  uint64_t filtered_records = 0;  // Left out by the node.
  uint64_t outputs = 0;           // From the handler.
  uint64_t dead_letters = 0;
};

struct ConsumerMetrics {
  std::string worker_id;
  uint64_t leases_gained = 0;
  uint64_t leases_lost = 0;  // Without having been handed off.
  // Over all shards: user records that Process returned OK for.
  uint64_t records = 0;
  uint64_t bytes = 0;  // Of their keys, data and headers.
  uint64_t process_errors = 0;
  std::vector<ShardProgress> shards;  // Of the leases held now; by shard.
  // Over all shards, as in ShardProgress.
  uint64_t skips = 0;
  uint64_t resent_records = 0;
  uint64_t filtered_records = 0;
  uint64_t outputs = 0;
  uint64_t dead_letters = 0;
  uint64_t broken_calls = 0;
};

class Consumer {
 public:
  // Starts at once. `client` must outlive it.
  Consumer(Client& client, ConsumerOptions options,
           RecordProcessorFactory factory);
  Consumer(Client& client, ConsumerOptions options, RecordHandler handler);
  Consumer(const Consumer&) = delete;
  Consumer& operator=(const Consumer&) = delete;
  // Stop.
  ~Consumer();

  // Lets the processors finish (OnHandOff), checkpoints, gives the leases up
  // and leaves the group. Waits for that.
  void Stop();
  // Asks for it and returns at once.
  void RequestStop();
  // Waits for the end: OK after a stop, else the error that repeating does not
  // cure: ResourceNotFoundException when the stream or the group is deleted,
  // WorkerReplacedException when another one has this one's id,
  // InvalidArgumentException or ValidationException for an option outside its
  // range, LimitExceededException when the stream has its limit of groups, or
  // the group of workers.
  absl::Status Wait();

  // Waits until all records that were acknowledged before this call are
  // processed, or belong to another worker that is alive. Not from a callback.
  // Errors: Unavailable after the timeout, and Cancelled after the end.
  absl::Status AwaitCaughtUp(absl::Duration timeout);

  ConsumerMetrics metrics() const;
  // Without a group: how far each shard is processed. The texts are opaque.
  std::map<std::string, std::string> positions() const;

 private:
  class Core;
  Core* const core_;  // Owned. Callbacks may use it while it is being deleted.
};

}  // namespace trireme::client

#endif  // TRIREME_CLIENT_CONSUMER_H_
