#include "server/grpc/messages/record_messages.h"

#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>
#include <grpcpp/impl/codegen/proto_utils.h>
#include <grpcpp/support/slice.h>

#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "proto/common/check.h"
#include "proto/common/records/record_headers.h"
#include "proto/common/text/quantity.h"
#include "server/base/api/type_names.h"
#include "server/base/limits/limits.h"
#include "server/grpc/messages/record_batches.h"
#include "server/grpc/messages/stream_messages.h"
#include "server/streams/writing/put_checks.h"
#include "storage/base/errors.h"
#include "storage/base/hash_key.h"
#include "storage/base/shard_id.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

// Below this a copy costs less than a reference count.
constexpr size_t kSharedSliceBytesMin = 512;
// gRPC clients take messages of 4 MiB, unless they say otherwise.
constexpr size_t kUnaskedBytesMax = (4u << 20) - (16u << 10);

template <typename Message>
std::optional<absl::Time> TimestampOf(const Message& message) {
  if (!message.has_timestamp()) return std::nullopt;
  return TimeOf(message.timestamp());
}

// Views into `message`.
template <typename Message>
StreamAddress AddressIn(const Message& message) {
  return {message.stream_name(), message.stream_arn(), /*is_resource=*/false,
          message.stream_id()};
}

// `index` is the record's place in its request.
template <typename Message>
absl::StatusOr<PutEntry> EntryIn(const Message& message, size_t index,
                                 PutBuffers* buffers) {
  PutEntry entry{.data = message.data(),
                 .partition_key = message.partition_key(),
                 .explicit_hash_key = message.explicit_hash_key(),
                 .number = message.number(),
                 .after_number = message.after_number()};
  if (message.headers().empty()) return entry;
  absl::StatusOr<std::string> headers = EncodeHeaders(message.headers());
  if (!headers.ok()) return InvalidHeaders(index, headers.status());
  auto buffer = std::make_shared<const std::string>(*std::move(headers));
  entry.headers = *buffer;
  buffers->push_back(std::move(buffer));
  return entry;
}

template <typename Message>
std::optional<PutProducer> ProducerIn(const Message& message) {
  if (!message.has_producer()) return std::nullopt;
  const v1::Producer& producer = message.producer();
  return PutProducer{
      producer.producer_id(), producer.epoch(), producer.oldest_number(),
      producer.keep_first_copy() && !producer.reject_reused_numbers(),
      producer.is_transient()};
}

grpc::Slice SharedSlice(const EncodedSpan& span) {
  if (span.bytes.size() < kSharedSliceBytesMin) {
    return grpc::Slice(span.bytes.data(), span.bytes.size());
  }
  // The slice keeps the encoded batch alive until gRPC has sent it.
  using Owner = std::shared_ptr<const std::string>;
  return grpc::Slice(
      const_cast<char*>(span.bytes.data()), span.bytes.size(),
      [](void* owner) { delete static_cast<Owner*>(owner); },
      new Owner(span.owner));
}

// The records' own bytes, then those of the other fields: a serialized message
// may hold its fields in any order.
grpc::ByteBuffer Assemble(const RecordRun& records, const std::string& rest,
                          const std::string& prefix = "") {
  std::vector<grpc::Slice> slices;
  slices.reserve(records.spans.size() + 2);
  if (!prefix.empty()) slices.emplace_back(prefix);
  for (const EncodedSpan& span : records.spans) {
    slices.push_back(SharedSlice(span));
  }
  if (!rest.empty() || slices.empty()) slices.emplace_back(rest);
  return grpc::ByteBuffer(slices.data(), slices.size());
}

}  // namespace

absl::Time TimeOf(const google::protobuf::Timestamp& timestamp) {
  return absl::FromUnixSeconds(timestamp.seconds()) +
         absl::Nanoseconds(timestamp.nanos());
}

ReleaseProducerRequest FromMessage(const v1::ReleaseProducerRequest& message) {
  return {AddressIn(message), message.producer_id(), message.epoch()};
}

absl::StatusOr<PutRecordRequest> FromMessage(
    const v1::PutRecordRequest& message) {
  PutRecordRequest request;
  request.stream = AddressIn(message);
  request.dry_run = message.dry_run();
  ASSIGN_OR_RETURN(request.record, EntryIn(message, 0, &request.buffers));
  request.producer = ProducerIn(message);
  request.sequence_number_for_ordering = message.sequence_number_for_ordering();
  return request;
}

absl::StatusOr<PutRecordsRequest> FromMessage(
    const v1::PutRecordsRequest& message) {
  PutRecordsRequest request;
  request.stream = AddressIn(message);
  request.dry_run = message.dry_run();
  request.producer = ProducerIn(message);
  if (message.batches_size() > 0) request.records_max = kBatchedRecordsMax;
  size_t count = static_cast<size_t>(message.records_size());
  for (const v1::RecordBatch& batch : message.batches())
    count += RecordCountOf(batch);
  // An encoded batch can claim any number.
  if (count > kBatchedRecordsMax)
    return CheckRecordCount(count, request.records_max);
  request.records.reserve(count);
  for (const v1::PutRecordsEntry& entry : message.records()) {
    const size_t index = request.records.size();
    ASSIGN_OR_RETURN(request.records.emplace_back(),
                     EntryIn(entry, index, &request.buffers));
    if (entry.shard_id().empty()) continue;
    request.records.back().range_digest = entry.range_digest();
    ASSIGN_OR_RETURN(request.records.back().only_shard,
                     ParseShardId(entry.shard_id()));
  }
  for (const v1::RecordBatch& batch : message.batches()) {
    RETURN_IF_ERROR(AppendBatch(batch, &request));
  }
  request.shards_stream_id = message.batches_stream_id();
  return request;
}

GetShardIteratorRequest FromMessage(
    const v1::GetShardIteratorRequest& message) {
  GetShardIteratorRequest request;
  request.stream = AddressIn(message);
  request.dry_run = message.dry_run();
  request.shard_id = message.shard_id();
  request.position = {ShardIteratorTypeNamed(v1::ShardIteratorType_Name(
                          message.shard_iterator_type())),
                      message.starting_sequence_number(), TimestampOf(message),
                      message.is_checkpoint()};
  return request;
}

GetRecordsRequest FromMessage(const v1::GetRecordsRequest& message) {
  GetRecordsRequest request = {message.shard_iterator(), message.limit(),
                               message.stream_arn(), message.stream_id(),
                               message.dry_run()};
  request.bytes_max = message.bytes_max() > 0
                          ? static_cast<size_t>(message.bytes_max())
                          : kUnaskedBytesMax;
  request.with_log_time = message.with_log_time();
  request.accepts_blocks = message.accepts_blocks();
  return request;
}

StartingPosition FromMessage(const v1::StartingPosition& message) {
  return {ShardIteratorTypeNamed(v1::ShardIteratorType_Name(message.type())),
          message.sequence_number(), TimestampOf(message),
          message.is_checkpoint()};
}

SubscribeToShardRequest FromMessage(
    const v1::SubscribeToShardRequest& message) {
  SubscribeToShardRequest request;
  request.stream = AddressIn(message);
  request.dry_run = message.dry_run();
  request.shard_id = message.shard_id();
  request.position = FromMessage(message.starting_position());
  request.consumer_arn = message.consumer_arn();
  return request;
}

void ToMessage(const PutResult& result, v1::PutRecordResponse* message) {
  message->set_shard_id(ShardIdToString(result.sequence_number.shard));
  result.sequence_number.AppendTo(message->mutable_sequence_number());
  message->set_duplicate(result.duplicate);
  message->set_content_differs(result.content_differs);
}

v1::PutRecordsResponse ToMessage(const PutRecordsResponse& response,
                                 const v1::PutRecordsRequest& request) {
  v1::PutRecordsResponse message;
  std::span<const PutResult> rest(response.records);
  message.mutable_records()->Reserve(request.records_size());
  int32_t failed = 0;
  for (int i = 0; i < request.records_size(); ++i) {
    if (ToMessage(rest.front(), message.add_records())) ++failed;
    rest = rest.subspan(1);
  }
  for (const v1::RecordBatch& batch : request.batches()) {
    const size_t count = RecordCountOf(batch);
    failed += ToMessage(rest.first(count), message.add_batches());
    rest = rest.subspan(count);
  }
  message.set_failed_record_count(failed);
  // Producers of release 0.4 send one request at a time until they see this.
  message.set_enforces_order(true);
  return message;
}

void ToMessage(const GetShardIteratorResponse& response,
               v1::GetShardIteratorResponse* message) {
  message->set_shard_iterator(response.shard_iterator);
}

void ToMessage(const HashKeyRange& range, v1::HashKeyRange* message) {
  message->set_starting_hash_key(HashKeyToString(range.start));
  message->set_ending_hash_key(HashKeyToString(range.end));
}

void ToMessage(const ChildShard& child, v1::ChildShard* message) {
  message->set_shard_id(ShardIdToString(child.shard));
  for (const ShardIndex parent : child.parents) {
    message->add_parent_shards(ShardIdToString(parent));
  }
  ToMessage(child.range, message->mutable_hash_key_range());
}

absl::Status ParseMessage(const grpc::ByteBuffer& buffer,
                          google::protobuf::Message* message) {
  if (buffer.Length() > kRequestBytesMax) {
    return MakeError(
        ErrorReason::kInvalidArgument,
        absl::StrCat("the request is ", buffer.Length(),
                     " bytes, which exceeds the limit of ", kRequestBytesMax,
                     "; split it into smaller requests"));
  }
  // Deserializing empties the buffer it is given, not the bytes.
  grpc::ByteBuffer bytes = buffer;
  if (grpc::SerializationTraits<google::protobuf::Message>::Deserialize(&bytes,
                                                                        message)
          .ok()) {
    return absl::OkStatus();
  }
  return MakeError(
      ErrorReason::kInvalidArgument,
      absl::StrCat(
          "cannot parse the request (", Quantity(buffer.Length(), "byte"),
          ") as ", message->GetDescriptor()->full_name(),
          "; check the message type, and that all strings are valid UTF-8"));
}

grpc::ByteBuffer SerializeMessage(const google::protobuf::Message& message) {
  grpc::ByteBuffer buffer;
  bool own_buffer = false;
  const grpc::Status status =
      grpc::SerializationTraits<google::protobuf::Message>::Serialize(
          message, &buffer, &own_buffer);
  CHECK(status.ok(), status.error_message());
  return buffer;
}

grpc::ByteBuffer ToBuffer(const GetRecordsResponse& response) {
  v1::GetRecordsResponse rest;
  rest.set_next_shard_iterator(response.next_shard_iterator);
  rest.set_millis_behind_latest(response.millis_behind_latest);
  rest.set_skipped_expired_records(response.skipped_expired);
  rest.set_continuation_sequence_number(response.continuation_sequence_number);
  if (response.log_time_ms) {
    ToTimestamp(absl::FromUnixMillis(*response.log_time_ms),
                rest.mutable_log_time());
  }
  for (const ChildShard& child : response.child_shards) {
    ToMessage(child, rest.add_child_shards());
  }
  return Assemble(response.records, rest.SerializeAsString());
}

grpc::ByteBuffer ToBuffer(const SubscriptionEvent& event) {
  v1::SubscribeToShardEvent rest;
  rest.set_continuation_sequence_number(event.continuation_sequence_number);
  rest.set_millis_behind_latest(event.millis_behind_latest);
  rest.set_skipped_expired_records(event.skipped_expired);
  for (const ChildShard& child : event.child_shards) {
    ToMessage(child, rest.add_child_shards());
  }
  return Assemble(event.records, rest.SerializeAsString());
}

grpc::ByteBuffer ToNestedBuffer(uint32_t field, const RecordRun& records,
                                const google::protobuf::Message& rest) {
  constexpr uint32_t kLengthDelimited = 2;
  const std::string fields = rest.SerializeAsString();
  size_t bytes = fields.size();
  for (const EncodedSpan& span : records.spans) bytes += span.bytes.size();
  std::string prefix;
  {
    google::protobuf::io::StringOutputStream stream(&prefix);
    google::protobuf::io::CodedOutputStream coded(&stream);
    coded.WriteTag(field << 3U | kLengthDelimited);
    coded.WriteVarint64(bytes);
  }
  return Assemble(records, fields, prefix);
}

}  // namespace trireme
