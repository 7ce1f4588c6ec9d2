// The API in C++ terms: what every front end translates to and from. Requests
// hold views that belong to the caller and must stay valid until the
// operation's task has ended. It may end on any thread, which must not block.
// Errors are typed (storage/base/errors.h).
#ifndef TRIREME_SERVER_BASE_API_API_H_
#define TRIREME_SERVER_BASE_API_API_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "proto/common/records/plain_record.h"
#include "server/base/api/put_sequence.h"
#include "server/base/api/record_encoding.h"
#include "server/base/api/request_context.h"
#include "server/base/api/resource_names.h"
#include "server/base/api/router.h"
#include "server/base/api/shard_filter.h"
#include "server/base/api/shard_lineage.h"
#include "server/base/api/task.h"
#include "server/base/limits/admission.h"
#include "server/base/limits/limits.h"
#include "storage/base/sequence_number.h"
#include "storage/catalog/catalog.h"

namespace trireme {

// Whether a stream's answers say EncryptionType KMS.
inline bool IsEncrypted(const Stream& stream) {
  return !stream.kms_key_id.empty();
}

// --- Writing ---

struct PutEntry {
  absl::string_view data;
  absl::string_view partition_key;      // Empty: none; for AUTO streams only.
  absl::string_view explicit_hash_key;  // Empty: none.
  uint64_t number = 0;                  // Its producer's for it. 0: none.
  // The shard that its key belongs to, as the sender knows the stream.
  std::optional<ShardIndex> shard = {};
  uint64_t after_number = 0;  // Of a record that must be stored first. 0: none.
  // It is written to this shard or not at all.
  std::optional<ShardIndex> only_shard = {};
  // RangeDigest of either shard, as the sender knows it. 0: it is not checked.
  uint64_t range_digest = 0;
  // Encoded as in proto/common/records/record_headers.h.
  absl::string_view headers = {};

  PlainRecord record() const { return {partition_key, data, headers}; }
};
// Consecutive records of a put that have come encoded (records.proto,
// RecordBatch). Their entries get keys, data and headers once it is admitted.
struct EncodedPutBatch {
  uint32_t first = 0;  // The index of its first entry.
  uint32_t record_count = 0;
  size_t record_bytes = 0;    // Without compression, as the sender claims.
  absl::string_view frame;    // Empty: it is not compressed.
  absl::string_view records;  // Of a frame, once that is expanded.
};
// They own bytes that a request's views refer to.
using PutBuffers = std::vector<std::shared_ptr<const void>>;
// Who puts records exactly once (records.proto, Producer).
struct PutProducer {
  absl::string_view id;
  uint64_t epoch = 0;
  uint64_t oldest_number = 0;
  bool keeps_first_copy = false;  // A reused number is no error.
  bool is_transient = false;
};
struct PutRecordRequest {
  StreamAddress stream;
  PutEntry record;
  absl::string_view sequence_number_for_ordering;  // Empty: none.
  // As in all that have it: only says whether the call would succeed
  // (server/base/api/dry_run.h).
  bool dry_run = false;
  std::optional<PutProducer> producer = {};
  PutBuffers buffers = {};
};
struct PutRecordsRequest {
  StreamAddress stream;
  std::vector<PutEntry> records;
  size_t records_max = kPutRecordsMax;
  // Whose shards they name (StreamIdToString).
  absl::string_view shards_stream_id = {};
  // For a caller that puts the next before this one is answered, and wants them
  // in order. Null: none.
  std::shared_ptr<PutSequence> sequence;
  bool dry_run = false;
  std::optional<PutProducer> producer = {};
  std::vector<EncodedPutBatch> encoded = {};  // By their first entries.
  PutBuffers buffers = {};
};
struct ReleaseProducerRequest {
  StreamAddress stream;
  absl::string_view producer_id;
  uint64_t epoch = 0;
};
// Where one record came to stand, or why it is not known to stand anywhere.
struct PutResult {
  absl::Status status;
  SequenceNumber sequence_number;  // Names its shard too.
  bool duplicate = false;  // An earlier put of its producer wrote it there.
  bool encrypted = false;  // Of PutRecord: as below.
  bool content_differs = false;  // From that of the earlier put.
  bool is_of_same_epoch = false;  // As that put, for certain.
};
struct PutRecordsResponse {
  std::vector<PutResult> records;  // As many as were sent, in order.
  bool encrypted = false;          // The stream is.
};

// --- Reading ---

// On both wires by name (type_names.h); the numbers are ours alone.
enum class ShardIteratorType {
  kUnspecified,
  kAfterSequenceNumber,
  kLatest,
  kAtTimestamp,
  kAtSequenceNumber,
  kTrimHorizon,
};
struct StartingPosition {
  ShardIteratorType type = ShardIteratorType::kUnspecified;
  absl::string_view sequence_number;  // Empty: none.
  std::optional<absl::Time> timestamp;
  // The reader has had the record at the number, so it does not miss that one.
  bool is_checkpoint = false;
};
struct GetShardIteratorRequest {
  StreamAddress stream;
  absl::string_view shard_id;
  StartingPosition position;
  bool dry_run = false;
};
struct GetShardIteratorResponse {
  std::string shard_iterator;
};

struct GetRecordsRequest {
  absl::string_view shard_iterator;
  int32_t limit = 0;             // 0: kGetRecordsMax.
  absl::string_view stream_arn;  // Empty: none.
  absl::string_view stream_id;   // Empty: none.
  bool dry_run = false;
  size_t bytes_max = kGetRecordsBytesMax;  // Of the records.
  bool with_log_time = false;
  bool accepts_blocks = false;
};
struct GetRecordsResponse {
  RecordRun records;
  // Empty exactly when the shard is closed and read to its end.
  std::string next_shard_iterator;
  int64_t millis_behind_latest = 0;
  std::vector<ChildShard> child_shards;
  bool skipped_expired = false;              // See ShardRead.
  std::string continuation_sequence_number;  // Only without records.
  bool encrypted = false;                    // The stream is.
  std::optional<int64_t> log_time_ms;        // As in records.proto.
  Ticket ticket;  // Held until the answer has left the node.
};

struct SubscribeToShardRequest {
  StreamAddress stream;
  absl::string_view shard_id;
  StartingPosition position;
  // A registered consumer's; then `stream` may be left out. Empty: none.
  absl::string_view consumer_arn;
  bool dry_run = false;
};
struct SubscriptionEvent {
  RecordRun records;
  // Empty exactly in the last event of a closed shard.
  std::string continuation_sequence_number;
  int64_t millis_behind_latest = 0;
  std::vector<ChildShard> child_shards;  // In that event only.
  bool skipped_expired = false;          // See ShardRead.
  bool encrypted = false;                // The stream is.
};

// --- Streams ---

struct CreateStreamRequest {
  absl::string_view stream_name;
  int32_t shard_count = 0;
  int32_t max_record_size_in_kib = 0;  // 0: the default.
  Tags tags;
  StreamMode mode = StreamMode::kProvisioned;
  std::optional<int32_t> warm_mibps;
  RecordDistribution distribution = RecordDistribution::kUserPartitionKey;
  bool encrypts = false;
};
struct DeleteStreamRequest {
  StreamAddress stream;
  bool enforce_consumer_deletion = false;
};
struct DescribeStreamRequest {
  StreamAddress stream;
  int32_t limit = 0;                           // 0: a full page.
  absl::string_view exclusive_start_shard_id;  // Empty: from the first.
};
struct DescribeStreamResponse {
  StreamPtr stream;
  std::vector<const Shard*> shards;  // Of `stream`.
  bool has_more_shards = false;
};
struct ListStreamsRequest {
  int32_t limit = 0;
  absl::string_view exclusive_start_stream_name;
  absl::string_view next_token;
};
struct ListStreamsResponse {
  std::vector<StreamPtr> streams;
  bool has_more_streams = false;
  std::string next_token;
};
struct SplitShardRequest {
  StreamAddress stream;
  absl::string_view shard_to_split;
  absl::string_view new_starting_hash_key;  // Decimal; the upper child's.
};
struct MergeShardsRequest {
  StreamAddress stream;
  absl::string_view shard_to_merge;
  absl::string_view adjacent_shard_to_merge;
};
struct UpdateShardCountRequest {
  StreamAddress stream;
  int32_t target_shard_count = 0;
};
struct UpdateShardCountResponse {
  StreamPtr stream;  // As it was before.
  uint32_t target_shard_count = 0;
};
struct UpdateMaxRecordSizeRequest {
  StreamAddress stream;
  int32_t max_record_size_in_kib = 0;
};
// What IncreaseStreamRetentionPeriod and DecreaseStreamRetentionPeriod take.
struct RetentionPeriodRequest {
  StreamAddress stream;
  int32_t retention_period_hours = 0;
};
// What is absent stays as it is.
struct UpdateRetentionRequest {
  StreamAddress stream;
  std::optional<absl::Duration> period = std::nullopt;
  std::optional<uint64_t> size_limit_bytes = std::nullopt;  // 0: none.
  std::optional<bool> rejects_when_full = std::nullopt;
};
struct TrimStreamRequest {
  StreamAddress stream;
  absl::Time before;
  uint64_t size_limit_bytes = 0;  // See v1::TrimStreamCommand.
};
struct DescribeLimitsResponse {
  uint64_t shard_limit = 0;
  uint64_t open_shard_count = 0;
  uint64_t on_demand_stream_count = 0;
  uint64_t on_demand_stream_count_limit = 0;
};
struct AddTagsRequest {
  StreamAddress stream;
  Tags tags;
};
struct RemoveTagsRequest {
  StreamAddress stream;
  std::vector<std::string> keys;
};
struct ListTagsRequest {
  StreamAddress stream;
  absl::string_view exclusive_start_tag_key;  // Empty: from the first.
  int32_t limit = 0;                          // 0: all.
};
struct ListTagsResponse {
  Tags tags;
  bool has_more_tags = false;
};
struct ListShardsRequest {
  StreamAddress stream;
  absl::string_view next_token;
  int32_t max_results = 0;
  absl::string_view exclusive_start_shard_id;
  ShardFilter filter;
  // When the stream that is meant was made, if another of its name may have
  // come. In seconds.
  std::optional<absl::Time> stream_creation_timestamp;
};
struct ListShardsResponse {
  StreamPtr stream;
  std::vector<const Shard*> shards;  // Of `stream`.
  std::string next_token;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_BASE_API_API_H_
