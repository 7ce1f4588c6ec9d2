// A client of a Trireme cluster: every call of the API, synchronous, with
// retries and failover over the endpoints given. Calls that fail carry a typed
// reason (client/error.h).
//
// What is repeated, with jittered backoff, until `timeout`:
// - a failure to connect and UNAVAILABLE with a reason: nothing was done;
// - RESOURCE_EXHAUSTED with a reason, after the server's RetryInfo if any;
// - for reads also a broken connection or an attempt without an answer.
// A write whose connection broke may have taken place. It is not repeated but
// ends with DEADLINE_EXCEEDED/OutcomeUnknown, unless `allow_duplicates` is
// set: then it is repeated, and a record may be there twice.
//
// Puts go straight to the node that leads the record's shard, from the second
// put of a stream on, and so do subscribers. Any node takes any call: a leader
// that is not known, or cannot be reached from here, costs a forward.
//
// Any thread. Producers, subscribers and readers made from a client must be
// destroyed before it.
//
// Programs include client/client.h.
#ifndef TRIREME_CLIENT_CLIENT_CLASS_H_
#define TRIREME_CLIENT_CLIENT_CLASS_H_

#include <grpcpp/security/credentials.h>

#include <atomic>  // IWYU pragma: export
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <thread>  // IWYU pragma: export
#include <vector>

#include "absl/container/flat_hash_map.h"  // IWYU pragma: export
#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "client/access_key.h"
#include "client/cancellation.h"
#include "client/hash_key.h"
#include "client/tls.h"
#include "trireme/v1/access.pb.h"
#include "trireme/v1/channels.pb.h"
#include "trireme/v1/cluster.pb.h"
#include "trireme/v1/consumer_groups.pb.h"
#include "trireme/v1/inspection.pb.h"
#include "trireme/v1/queues.pb.h"
#include "trireme/v1/records.pb.h"
#include "trireme/v1/schemas.pb.h"
#include "trireme/v1/settings.pb.h"
#include "trireme/v1/streams.pb.h"

namespace grpc {
class ClientContext;
class Status;
}  // namespace grpc

namespace trireme::client {

class Endpoints;
struct Endpoint;
class Topology;

struct ClientOptions {
  // HOST:PORT, or https://HOST:PORT for all of them.
  std::vector<std::string> endpoints = {"127.0.0.1:7420"};
  // Null: as `tls` and the endpoints say.
  std::shared_ptr<grpc::ChannelCredentials> credentials;
  // For a whole call, repetitions included.
  absl::Duration timeout = absl::Seconds(30);
  // For one attempt of a read; then the next endpoint is asked.
  absl::Duration attempt_timeout = absl::Seconds(10);
  // How long to go on when no endpoint can be connected to; and when all of
  // them refuse, because nobody listens there.
  absl::Duration connect_timeout = absl::Seconds(5);
  absl::Duration refused_timeout = absl::Seconds(5);
  bool allow_duplicates = false;
  // Given, or asked for by the endpoints: calls go by TLS.
  std::optional<TlsOptions> tls;
  // Whose calls they are; nothing: nobody's, or the certificate's.
  std::optional<AccessKey> access_key;
};

// Of a queue: its records, or those that were received too often.
enum class QueueLine { kRecords, kDeadLetters };

class Client {
 public:
  // Connects nowhere yet. Errors: InvalidArgument for an endpoint that is not
  // HOST:PORT, and those of MakeTlsCredentials.
  static absl::StatusOr<std::unique_ptr<Client>> Create(ClientOptions options);
  ~Client();

  // --- streams ---
  absl::Status CreateStream(absl::string_view name, int shard_count);
  absl::Status CreateStream(const v1::CreateStreamRequest& request);
  // The stream is encrypted at rest from its first record on.
  absl::Status CreateEncryptedStream(
      const v1::CreateEncryptedStreamRequest& request);
  absl::Status DeleteStream(absl::string_view name,
                            bool enforce_consumer_deletion = false);
  // Start a reshard: the stream is UPDATING, then ACTIVE.
  absl::Status SplitShard(const v1::SplitShardRequest& request);
  absl::Status MergeShards(const v1::MergeShardsRequest& request);
  absl::StatusOr<v1::UpdateShardCountResponse> UpdateShardCount(
      absl::string_view name, int target_shard_count);
  // The stream is UPDATING, then ACTIVE.
  absl::Status UpdateStreamMode(const v1::UpdateStreamModeRequest& request);
  absl::StatusOr<v1::UpdateStreamWarmThroughputResponse>
  UpdateStreamWarmThroughput(absl::string_view name, int mibps);
  // What an on-demand stream did about its load, oldest first.
  absl::StatusOr<std::vector<v1::ScalingDecision>> ListScalingDecisions(
      absl::string_view name);
  // From the next record on.
  absl::Status UpdateStreamRecordDistributionStrategy(
      absl::string_view name, v1::RecordDistributionStrategy strategy);
  // From the next record on; 1024..10240.
  absl::Status UpdateMaxRecordSize(absl::string_view name, int kib);
  // 24..8760 hours; the stream is UPDATING, then ACTIVE.
  absl::Status IncreaseRetentionPeriod(absl::string_view name, int hours);
  absl::Status DecreaseRetentionPeriod(absl::string_view name, int hours);
  // Any period from a minute on, and the size limit. With a new period, the
  // stream is UPDATING, then ACTIVE.
  absl::Status UpdateStreamRetention(
      const v1::UpdateStreamRetentionRequest& request);
  // Removes the records that arrived before that time, for good.
  absl::StatusOr<v1::TrimStreamResponse> TrimStream(absl::string_view name,
                                                    absl::Time before);
  absl::StatusOr<v1::DescribeLimitsResponse> DescribeLimits();
  absl::Status AddTags(absl::string_view name,
                       const std::map<std::string, std::string>& tags);
  absl::Status RemoveTags(absl::string_view name,
                          const std::vector<std::string>& keys);
  absl::StatusOr<std::map<std::string, std::string>> ListTags(
      absl::string_view name);
  // The same by ARN.
  absl::Status TagResource(absl::string_view arn,
                           const std::map<std::string, std::string>& tags);
  absl::Status UntagResource(absl::string_view arn,
                             const std::vector<std::string>& keys);
  absl::StatusOr<std::map<std::string, std::string>> ListTagsForResource(
      absl::string_view arn);
  // JSON; that of a resource that has none is "{}".
  absl::Status PutResourcePolicy(absl::string_view arn,
                                 absl::string_view policy);
  // The same, with the warnings about the policy.
  absl::StatusOr<v1::PutResourcePolicyResponse> PutResourcePolicy(
      const v1::PutResourcePolicyRequest& request);
  absl::StatusOr<std::string> GetResourcePolicy(absl::string_view arn);
  absl::Status DeleteResourcePolicy(absl::string_view arn);
  absl::StatusOr<v1::EnableEnhancedMonitoringResponse> EnableEnhancedMonitoring(
      const v1::EnableEnhancedMonitoringRequest& request);
  absl::StatusOr<v1::DisableEnhancedMonitoringResponse>
  DisableEnhancedMonitoring(
      const v1::DisableEnhancedMonitoringRequest& request);
  // The stream is UPDATING, then ACTIVE.
  absl::Status StartStreamEncryption(absl::string_view name,
                                     absl::string_view key_id);
  // The same, and it also chooses whether the server compresses the records
  // before it encrypts them.
  absl::Status StartStreamEncryption(absl::string_view name,
                                     absl::string_view key_id,
                                     std::optional<bool> compress);
  absl::Status StopStreamEncryption(absl::string_view name,
                                    absl::string_view key_id);
  // With all its shards, however many pages that takes.
  absl::StatusOr<v1::StreamDescription> DescribeStream(absl::string_view name);
  absl::StatusOr<v1::StreamDescriptionSummary> DescribeStreamSummary(
      absl::string_view name);
  // With `include_usage` it has the stream's sizes.
  absl::StatusOr<v1::StreamDescriptionSummary> DescribeStreamSummary(
      const v1::DescribeStreamSummaryRequest& request);
  absl::StatusOr<std::vector<v1::StreamSummary>> ListStreams();
  // All pages of it. With `include_usage` it has sizes and write rates.
  absl::StatusOr<std::vector<v1::StreamSummary>> ListStreams(
      v1::ListStreamsRequest request);
  // All pages of it.
  absl::StatusOr<std::vector<v1::Shard>> ListShards(
      absl::string_view name, const v1::ShardFilter& filter = {});
  absl::StatusOr<std::vector<v1::Shard>> ListShards(
      const v1::ListShardsRequest& request);
  // Ask until the stream is ACTIVE, or gone. Errors: DeadlineExceeded.
  absl::Status WaitUntilActive(absl::string_view name, absl::Duration timeout);
  absl::Status WaitUntilGone(absl::string_view name, absl::Duration timeout);

  // --- registered consumers ---
  absl::StatusOr<v1::Consumer> RegisterStreamConsumer(
      absl::string_view stream, absl::string_view name,
      const std::map<std::string, std::string>& tags = {});
  // `consumer`: its name, or its ARN; with that `stream` may be empty.
  absl::Status DeregisterStreamConsumer(absl::string_view stream,
                                        absl::string_view consumer);
  absl::StatusOr<v1::ConsumerDescription> DescribeStreamConsumer(
      absl::string_view stream, absl::string_view consumer);
  // All pages of it.
  absl::StatusOr<std::vector<v1::Consumer>> ListStreamConsumers(
      absl::string_view stream);

  // --- consumer groups (consumer_groups.proto; client/consumer.h) ---
  absl::StatusOr<v1::JoinConsumerGroupResponse> JoinConsumerGroup(
      const v1::JoinConsumerGroupRequest& request);
  // Each endpoint is asked once: a heartbeat that comes late is worth little.
  absl::StatusOr<v1::HeartbeatResponse> Heartbeat(
      const v1::HeartbeatRequest& request, absl::Time deadline);
  absl::StatusOr<v1::CheckpointResponse> Checkpoint(
      const v1::CheckpointRequest& request);
  // Each endpoint is asked once, and not for long.
  absl::StatusOr<v1::ReleaseLeasesResponse> ReleaseLeases(
      const v1::ReleaseLeasesRequest& request);
  absl::Status LeaveConsumerGroup(const v1::WorkerHandle& worker);
  absl::Status AssignLeases(const v1::AssignLeasesRequest& request);
  absl::StatusOr<std::vector<v1::ConsumerGroupSummary>> ListConsumerGroups(
      absl::string_view stream);
  // With all its leases, however many pages that takes.
  absl::StatusOr<v1::DescribeConsumerGroupResponse> DescribeConsumerGroup(
      absl::string_view stream, absl::string_view group);
  absl::Status ResetConsumerGroup(absl::string_view stream,
                                  absl::string_view group,
                                  const v1::StartingPosition& from);
  // Moves the checkpoint of one shard.
  absl::StatusOr<v1::ResetConsumerGroupShardResponse> ResetConsumerGroupShard(
      const v1::ResetConsumerGroupShardRequest& request);
  // The group's workers leave this record out.
  absl::StatusOr<v1::SkipRecordResponse> SkipRecord(
      const v1::SkipRecordRequest& request);
  absl::Status DeleteConsumerGroup(absl::string_view stream,
                                   absl::string_view group);

  // --- the account ---
  absl::StatusOr<v1::MinimumThroughputBillingCommitment>
  DescribeAccountSettings();
  // ENABLED or DISABLED.
  absl::StatusOr<v1::MinimumThroughputBillingCommitment> UpdateAccountSettings(
      v1::MinimumThroughputBillingCommitment::Status commitment);

  // --- records ---
  absl::StatusOr<v1::PutRecordResponse> PutRecord(
      const v1::PutRecordRequest& request);
  // It fails with Aborted (RecordsFailed) if any record has failed. Goes where
  // its first record's shard is led.
  absl::StatusOr<v1::PutRecordsResponse> PutRecords(
      const v1::PutRecordsRequest& request);
  // The same, but only the response says which records have failed.
  absl::StatusOr<v1::PutRecordsResponse> TryPutRecords(
      const v1::PutRecordsRequest& request);
  absl::StatusOr<std::string> GetShardIterator(
      absl::string_view stream, absl::string_view shard_id,
      const v1::StartingPosition& from);
  absl::StatusOr<v1::GetRecordsResponse> GetRecords(absl::string_view iterator,
                                                    int limit);
  absl::StatusOr<v1::GetRecordsResponse> GetRecords(
      v1::GetRecordsRequest request);
  // The same, and it reuses the memory of `response`.
  absl::Status GetRecords(v1::GetRecordsRequest request,
                          v1::GetRecordsResponse* response);
  // One page of a search. Repeat it with the cursor until it is complete.
  absl::StatusOr<v1::SearchRecordsResponse> SearchRecords(
      const v1::SearchRecordsRequest& request);

  // --- who may call (access.proto) ---
  // JSON as IAM has it. True: there was no such user.
  absl::StatusOr<bool> PutUser(absl::string_view name,
                               absl::string_view policy);
  // The same, with the warnings about the policy.
  absl::StatusOr<v1::PutUserResponse> PutUser(
      const v1::PutUserRequest& request);
  absl::StatusOr<v1::PutRoleResponse> PutRole(
      const v1::PutRoleRequest& request);
  absl::Status DeleteUser(absl::string_view name);
  absl::StatusOr<v1::ListUsersResponse> ListUsers();
  absl::StatusOr<AccessKey> CreateAccessKey(absl::string_view user_name);
  absl::Status UpdateAccessKey(absl::string_view key_id, bool disabled);
  absl::Status DeleteAccessKey(absl::string_view key_id);
  absl::Status UpdateAccessMode(v1::AccessMode mode);
  absl::StatusOr<v1::GetCallerIdentityResponse> GetCallerIdentity();
  absl::StatusOr<v1::SimulateAccessResponse> SimulateAccess(
      const v1::SimulateAccessRequest& request);

  // --- queues over streams (queues.proto) ---
  // By name or ARN, where it is one that is there.
  absl::StatusOr<v1::Queue> CreateQueue(const v1::CreateQueueRequest& request);
  absl::StatusOr<v1::Queue> UpdateQueue(const v1::UpdateQueueRequest& request);
  absl::Status DeleteQueue(absl::string_view queue);
  absl::StatusOr<v1::Queue> DescribeQueue(absl::string_view queue);
  // The response has the backlog, or says why that is unknown.
  absl::StatusOr<v1::DescribeQueueResponse> DescribeQueueWithBacklog(
      absl::string_view queue);
  // Of all streams if none is named.
  absl::StatusOr<std::vector<v1::Queue>> ListQueues(
      absl::string_view stream_name);
  absl::StatusOr<std::vector<v1::QueueRecord>> ReceiveQueueRecords(
      const v1::ReceiveQueueRecordsRequest& request,
      QueueLine line = QueueLine::kRecords);
  // These give what failed.
  absl::StatusOr<std::vector<v1::FailedReceipt>> AcknowledgeQueueRecords(
      const v1::SettleQueueRecordsRequest& request,
      QueueLine line = QueueLine::kRecords);
  absl::StatusOr<std::vector<v1::FailedReceipt>> UpdateQueueRecordsVisibility(
      const v1::SettleQueueRecordsRequest& request,
      QueueLine line = QueueLine::kRecords);
  absl::StatusOr<std::vector<v1::FailedReceipt>> RestoreDeadLetterQueueRecords(
      const v1::SettleQueueRecordsRequest& request);

  // --- channels from streams into buckets (channels.proto) ---
  // By name or ARN, where it is one that is there.
  absl::StatusOr<v1::Channel> CreateChannel(
      const v1::CreateChannelRequest& request);
  absl::StatusOr<v1::Channel> UpdateChannel(absl::string_view channel,
                                            uint32_t freshness_seconds);
  absl::StatusOr<v1::Channel> UpdateChannel(
      const v1::UpdateChannelRequest& request);
  // Starts it; DescribeChannel reports the progress.
  absl::StatusOr<v1::Channel> RedeliverChannel(absl::string_view channel);
  absl::Status DeleteChannel(absl::string_view channel);
  absl::StatusOr<v1::Channel> DescribeChannel(absl::string_view channel);
  // Of all streams if none is named.
  absl::StatusOr<std::vector<v1::Channel>> ListChannels(
      absl::string_view stream_name);

  // --- schemas of records (schemas.proto) ---
  absl::StatusOr<v1::SchemaVersion> CreateSchema(
      const v1::CreateSchemaRequest& request);
  absl::StatusOr<v1::SchemaVersion> RegisterSchemaVersion(
      const v1::RegisterSchemaVersionRequest& request);
  absl::StatusOr<v1::SchemaVersion> GetSchemaVersion(
      const v1::GetSchemaVersionRequest& request);
  // Of all registries if none is named.
  absl::StatusOr<std::vector<v1::Schema>> ListSchemas(
      absl::string_view registry);
  absl::Status UpdateSchema(const v1::UpdateSchemaRequest& request);
  absl::Status DeleteSchema(absl::string_view registry, absl::string_view name);

  // --- cluster ---
  absl::StatusOr<v1::GetClusterStatusResponse> GetClusterStatus();
  // Another machine stands in for a node that is gone; the others reach its
  // port for peers at HOST:PORT.
  absl::Status ReplaceNode(uint32_t node_id, absl::string_view peer_address);
  // The node is to lead nothing, or may lead again.
  absl::Status DrainNode(uint32_t node_id, bool undo);
  // Evens out what the replication groups take, or moves the shards that are
  // named.
  absl::StatusOr<v1::BalanceGroupsResponse> BalanceGroups(
      const v1::BalanceGroupsRequest& request);
  // How many replication groups there are for shards then.
  absl::StatusOr<uint32_t> AddGroups(uint32_t count);
  // The same once three nodes that ask for it are in the cluster, with so many
  // groups more.
  absl::StatusOr<uint32_t> AddCell(uint32_t groups);
  // The cell, 1 being the first, gets no new shards, or some again.
  absl::Status DrainCell(uint32_t cell, bool undo);
  absl::Status RemoveCell(uint32_t cell);
  // The same with what it has going to the first cell: how many replication
  // groups still do. Call again until none is left.
  absl::StatusOr<uint32_t> HandOverCell(uint32_t cell);
  absl::Status FinalizeUpgrade();
  absl::StatusOr<v1::RewrapDataKeysResponse> RewrapDataKeys();
  // What a group holds; takes as long as there is to read. `held` of the last
  // one: only what has come since. `take` gets chunks until it says false.
  // `format_level` is as in BackupGroupRequest.
  absl::StatusOr<v1::GroupPosition> BackupGroup(
      uint32_t group, absl::string_view held,
      absl::FunctionRef<bool(absl::string_view chunk)> take,
      uint32_t format_level = 0);
  // Notes a successful backup, for the status and the metrics.
  absl::Status RecordBackup(absl::string_view run_name);
  // Makes a stream anew as a backup has it. `send` is asked for the chunks of a
  // group, and gives them to `take` until that says false.
  using ChunkTaker = absl::FunctionRef<bool(absl::string_view chunk)>;
  using BackupSource =
      absl::FunctionRef<absl::Status(uint32_t group, ChunkTaker take)>;
  absl::StatusOr<v1::RestoredStream> RestoreStream(
      const v1::RestoreStreamRequest& request, BackupSource send);
  // Compares what the replicas of each group hold; takes as long as there is to
  // read, whatever the timeout. When the asked node is lost another one begins
  // anew, unless a repair is wanted: a group may be told of twice.
  using VerificationListener =
      absl::FunctionRef<void(const v1::VerifyGroupsResponse&)>;
  absl::Status VerifyGroups(const v1::VerifyGroupsRequest& request,
                            VerificationListener listener);

  // Ends every call in progress, of producers and subscribers too, and every
  // later one, with CANCELLED/Cancelled.
  void Cancel() { cancellation_.Cancel(); }

  Cancellation& cancellation() { return cancellation_; }
  const ClientOptions& options() const { return options_; }

 private:
  friend struct ClientRouting;

  enum class Repeat {
    kFreely,
    kWhenNotDone,
    kOnceEach,   // Each endpoint is asked once, and not for long.
    kInTurn,     // The same; they share what time there is.
    kPatiently,  // As freely, but each attempt has all the time there is.
  };
  using Attempt =
      absl::FunctionRef<grpc::Status(const Endpoint&, grpc::ClientContext*)>;

  Client(ClientOptions options, std::unique_ptr<Endpoints> endpoints);

  // To any node, within the timeout of a call.
  absl::Status Call(absl::string_view name, Repeat repeat, Attempt attempt);
  // The same with a method of one of gRPC's stubs, which its request is named
  // after.
  template <typename Stub, typename Request, typename Response>
  absl::StatusOr<Response> Call(
      Repeat repeat,
      grpc::Status (Stub::*method)(grpc::ClientContext*, const Request&,
                                   Response*),
      const Request& request);
  // About a queue's records: to whoever keeps it, if that is known.
  template <typename Stub, typename Request, typename Response>
  absl::Status CallQueue(absl::string_view name, Repeat repeat,
                         grpc::Status (Stub::*method)(grpc::ClientContext*,
                                                      const Request&,
                                                      Response*),
                         const Request& request, Response* response);
  // `group`: goes to its leader; none: to any node.
  absl::Status CallUntil(absl::Time deadline, absl::string_view name,
                         Repeat repeat, Attempt attempt,
                         std::optional<uint32_t> group = std::nullopt,
                         uint64_t upload_bytes = 0);
  absl::Status CallOnce(absl::string_view name, Repeat repeat,
                        const Endpoint& endpoint, absl::Time deadline,
                        Attempt attempt, uint64_t upload_bytes);
  Repeat OfWrites() const {
    return options_.allow_duplicates ? Repeat::kFreely : Repeat::kWhenNotDone;
  }
  // All pages as one.
  absl::StatusOr<v1::ListShardsResponse> ListShards(
      v1::ListShardsRequest request, Repeat repeat, absl::Time deadline);
  absl::StatusOr<v1::GetClusterStatusResponse> GetClusterStatus(
      const v1::GetClusterStatusRequest& request, Repeat repeat,
      absl::Time deadline);
  // A call that writes, to the leader of the group of a record's keys.
  absl::Status Put(absl::string_view name, absl::string_view stream,
                   absl::string_view partition_key,
                   absl::string_view explicit_hash_key, uint64_t bytes,
                   Attempt attempt);
  absl::Time Deadline() const;

  // Set at construction.
  const ClientOptions options_;
  const std::unique_ptr<Endpoints> endpoints_;

  // Each has a lock of its own.
  Cancellation cancellation_;
  const std::unique_ptr<Topology> topology_;
};

// Shorthands.
v1::StartingPosition FromTrimHorizon();
v1::StartingPosition FromLatest();
v1::StartingPosition FromTime(absl::Time time);
v1::StartingPosition AtSequenceNumber(absl::string_view number);
v1::StartingPosition AfterSequenceNumber(absl::string_view number);

}  // namespace trireme::client

#endif  // TRIREME_CLIENT_CLIENT_CLASS_H_
