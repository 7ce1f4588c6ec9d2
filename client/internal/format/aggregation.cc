#include "client/internal/format/aggregation.h"

#include <cstdlib>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"

namespace trireme::client {
namespace {

uint64_t VarintBytes(uint64_t value) {
  uint64_t bytes = 1;
  for (; value >= 0x80; value >>= 7) ++bytes;
  return bytes;
}

// What a field numbered up to 15 takes: its tag, length and bytes.
uint64_t FieldBytes(uint64_t bytes) { return 1 + VarintBytes(bytes) + bytes; }

enum class WireType : uint8_t { kVarint = 0, kBytes = 2 };

// A field's tag, and its number or its length.
void BeginField(int field, WireType type, uint64_t value, std::string& to) {
  to.push_back(static_cast<char>(field << 3 | static_cast<int>(type)));
  for (; value >= 0x80; value >>= 7) {
    to.push_back(static_cast<char>(value | 0x80));
  }
  to.push_back(static_cast<char>(value));
}

absl::Time TimeOf(const v1::Record& record) {
  const auto& time = record.approximate_arrival_timestamp();
  return absl::FromUnixSeconds(time.seconds()) +
         absl::Nanoseconds(time.nanos());
}

}  // namespace

uint64_t Aggregate::Table::IndexOf(const std::string& key) const {
  const auto found = indices.find(key);
  return found == indices.end() ? indices.size() : found->second;
}

uint64_t Aggregate::Table::BytesOf(const std::string& key,
                                   uint64_t index) const {
  return index < indices.size() ? 0 : FieldBytes(key.size());
}

void Aggregate::Table::Add(int field, const std::string& key, uint64_t index) {
  if (index < indices.size()) return;
  indices.emplace(key, index);
  BeginField(field, WireType::kBytes, key.size(), fields);
  fields.append(key);
}

Aggregate::Place Aggregate::PlaceOf(const ProducerRecord& record) const {
  Place place{.key = partition_keys_.IndexOf(record.partition_key)};
  place.record_bytes =
      1 + VarintBytes(place.key) + FieldBytes(record.data.size());
  place.bytes = partition_keys_.BytesOf(record.partition_key, place.key);
  if (const std::string& key = record.explicit_hash_key; !key.empty()) {
    place.hash_key = explicit_hash_keys_.IndexOf(key);
    place.record_bytes += 1 + VarintBytes(place.hash_key);
    place.bytes += explicit_hash_keys_.BytesOf(key, place.hash_key);
  }
  place.bytes += FieldBytes(place.record_bytes);
  return place;
}

void Aggregate::Add(ProducerRecord record) {
  if (count_ > 0) {
    AddWithin(record, UINT64_MAX);
    return;
  }
  AddUpToData(record, PlaceOf(record), before_first_data_);
  first_ = {std::move(record.partition_key), std::move(record.data),
            std::move(record.explicit_hash_key)};
}

bool Aggregate::AddWithin(const ProducerRecord& record, uint64_t bytes_max) {
  const Place place = PlaceOf(record);
  if (bytes() + place.bytes > bytes_max) return false;
  AddUpToData(record, place, others_);
  others_.append(record.data);
  return true;
}

void Aggregate::AddUpToData(const ProducerRecord& record, const Place& place,
                            std::string& to) {
  using Message = v1::AggregatedRecord;
  ++count_;
  BeginField(Message::kRecordsFieldNumber, WireType::kBytes, place.record_bytes,
             to);
  partition_keys_.Add(Message::kPartitionKeyTableFieldNumber,
                      record.partition_key, place.key);
  BeginField(Message::Record::kPartitionKeyIndexFieldNumber, WireType::kVarint,
             place.key, to);
  if (!record.explicit_hash_key.empty()) {
    explicit_hash_keys_.Add(Message::kExplicitHashKeyTableFieldNumber,
                            record.explicit_hash_key, place.hash_key);
    BeginField(Message::Record::kExplicitHashKeyIndexFieldNumber,
               WireType::kVarint, place.hash_key, to);
  }
  BeginField(Message::Record::kDataFieldNumber, WireType::kBytes,
             record.data.size(), to);
}

void Aggregate::AppendMessage(std::string& to) const {
  absl::StrAppend(&to, partition_keys_.fields, explicit_hash_keys_.fields,
                  before_first_data_, first_.data, others_);
}

HashKey Aggregate::FirstHashKey() const {
  return HashKeyOf(first_.partition_key, first_.explicit_hash_key).value();
}

std::string Aggregate::Encode() const {
  std::string encoded(kAggregateMagic);
  encoded.reserve(bytes());
  AppendMessage(encoded);
  // Whoever aggregates has hashed keys before.
  const Md5Digest digest =
      Md5(absl::string_view(encoded).substr(kAggregateMagic.size())).value();
  encoded.append(digest.data(), digest.size());
  return encoded;
}

std::vector<ProducerRecord> Aggregate::TakeRecords() {
  Aggregate taken = std::exchange(*this, {});
  std::vector<ProducerRecord> records;
  records.reserve(taken.count());
  if (taken.count() == 1) {
    records.push_back(std::move(taken.first_));
    return records;
  }
  std::string bytes;
  taken.AppendMessage(bytes);
  v1::AggregatedRecord message;
  if (!message.ParseFromString(bytes)) std::abort();  // They are our own.
  for (AggregateMember& member : TakeMembers(message)) {
    records.push_back({std::move(member.partition_key), std::move(member.data),
                       std::move(member.explicit_hash_key)});
  }
  return records;
}

std::vector<Header> CopyHeaders(
    const google::protobuf::RepeatedPtrField<v1::RecordHeader>& headers) {
  std::vector<Header> copies;
  copies.reserve(static_cast<size_t>(headers.size()));
  for (const v1::RecordHeader& header : headers)
    copies.push_back({header.name(), header.value()});
  return copies;
}

UserRecord AsItIs(const v1::Record& record) {
  UserRecord plain;
  plain.position.sequence_number = record.sequence_number();
  plain.approximate_arrival_timestamp = TimeOf(record);
  plain.partition_key = record.partition_key();
  plain.data = record.data();
  plain.headers = CopyHeaders(record.headers());
  return plain;
}

uint64_t Deaggregate(const v1::Record& record, const HashKeyRange* range,
                     std::vector<UserRecord>* to) {
  auto members = ReadAggregate(record.data());
  if (!members.has_value()) {
    to->push_back(AsItIs(record));
    return 0;
  }
  if (!IsAggregatedByShard(record.partition_key(), *members)) range = nullptr;
  uint64_t resent = 0;
  uint64_t next = 0;
  for (AggregateMember& member : *members) {
    UserRecord user;
    user.position = {record.sequence_number(), next++};
    user.aggregated = true;
    user.partition_key = std::move(member.partition_key);
    user.explicit_hash_key = std::move(member.explicit_hash_key);
    if (range != nullptr) {
      const auto key = HashKeyOf(user.partition_key, user.explicit_hash_key);
      if (key.has_value() && !range->Contains(*key)) {
        ++resent;
        continue;
      }
    }
    user.approximate_arrival_timestamp = TimeOf(record);
    user.data = std::move(member.data);
    to->push_back(std::move(user));
  }
  return resent;
}

}  // namespace trireme::client
