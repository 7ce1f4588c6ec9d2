// The aggregated record of Kinesis's producer library: several user records in
// one record of a stream (docs/reference/contract.md#aggregated-records,
// proto/trireme/v1/aggregated_record.proto).
#ifndef TRIREME_CLIENT_INTERNAL_FORMAT_AGGREGATION_H_
#define TRIREME_CLIENT_INTERNAL_FORMAT_AGGREGATION_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/strings/string_view.h"
#include "client/hash_key.h"
#include "client/producer_record.h"
#include "client/user_record.h"
#include "proto/common/records/aggregated_record.h"
#include "trireme/v1/aggregated_record.pb.h"
#include "trireme/v1/records.pb.h"

namespace trireme::client {

using trireme::kAggregateKeyBytesMax;
using trireme::kAggregateOverheadBytes;
using trireme::kAggregateRecordsMax;
using trireme::MayBeAggregated;

// User records of one shard, in order. No thread's in particular.
//
// It holds them as the message's bytes: a message of protobuf has two
// allocations for each, which another thread would free.
class Aggregate {
 public:
  // How long Encode's answer would be with `record` too.
  uint64_t BytesWith(const ProducerRecord& record) const {
    return bytes() + PlaceOf(record).bytes;
  }
  // Takes the key, the explicit hash key and the data.
  void Add(ProducerRecord record);
  // Copies them, to one that is not empty. False, and nothing is added, when
  // Encode's answer would be longer than `bytes_max`.
  bool AddWithin(const ProducerRecord& record, uint64_t bytes_max);

  size_t count() const { return count_; }
  // How long Encode's answer would be.
  uint64_t bytes() const {
    return kAggregateOverheadBytes + partition_keys_.fields.size() +
           explicit_hash_keys_.fields.size() + before_first_data_.size() +
           first_.data.size() + others_.size();
  }
  // The first user record's. There is one, and it has a hash key.
  HashKey FirstHashKey() const;
  // What goes out as the data. One user record alone is to be sent plain.
  std::string Encode() const;
  // Leaves it empty.
  std::vector<ProducerRecord> TakeRecords();

 private:
  struct Table {
    // Its size for a key that it does not have.
    uint64_t IndexOf(const std::string& key) const;
    // What the key adds to `fields`, at its index.
    uint64_t BytesOf(const std::string& key, uint64_t index) const;
    void Add(int field, const std::string& key, uint64_t index);

    absl::flat_hash_map<std::string, uint64_t> indices;
    std::string fields;
  };
  // Of a record that is to be added.
  struct Place {
    uint64_t key = 0;
    uint64_t hash_key = 0;      // If it has one.
    uint64_t record_bytes = 0;  // Of its message.
    uint64_t bytes = 0;         // All that it adds.
  };

  Place PlaceOf(const ProducerRecord& record) const;
  // All of its field but the data, and its keys to the tables.
  void AddUpToData(const ProducerRecord& record, const Place& place,
                   std::string& to);
  void AppendMessage(std::string& to) const;

  Table partition_keys_;
  Table explicit_hash_keys_;
  std::string before_first_data_;
  ProducerRecord first_;  // Is not copied: it may be large, and stay alone.
  std::string others_;
  size_t count_ = 0;
};

std::vector<Header> CopyHeaders(
    const google::protobuf::RepeatedPtrField<v1::RecordHeader>& headers);
// The record as one user record.
UserRecord AsItIs(const v1::Record& record);

// The sub-sequence number in the checkpoint of an aggregate that was processed
// whole. With 0, the checkpoint would cover only its first user record.
inline constexpr uint64_t kWholeRecord = kAggregateRecordsMax;

// Appends the user records in `record`, or the record as it is when it is no
// aggregate (see ReadAggregate). Unpack gives the members their headers.
//
// The KPL and Producer aggregate by shard and use kAggregatePartitionKey. If
// such an aggregate meets a reshard, they put the members again whose hash keys
// are outside `range` (null: any). Those are left out, and their number is
// returned. Other libraries mix shards and resend nothing
// (docs/internals/decisions/0011).
uint64_t Deaggregate(const v1::Record& record, const HashKeyRange* range,
                     std::vector<UserRecord>* to);

}  // namespace trireme::client

#endif  // TRIREME_CLIENT_INTERNAL_FORMAT_AGGREGATION_H_
