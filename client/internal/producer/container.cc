#include "client/internal/producer/container.h"

#include <algorithm>
#include <utility>

#include "absl/hash/hash.h"
#include "absl/strings/str_cat.h"
#include "client/error.h"
#include "client/internal/producer/producer_shared.h"
#include "client/status_macros.h"
#include "proto/common/records/plain_record.h"
#include "proto/common/records/record_headers.h"

namespace trireme::client {
namespace {

// What a member whose time is over is told; `why` may be OK.
absl::Status GivenUp(const Member& member, const absl::Status& why) {
  if (member.has_time_to_live) {
    return MakeError(
        absl::StatusCode::kDeadlineExceeded, kExpired, kPutStreamCall,
        absl::StrCat("the record was not written within its time to live of ",
                     absl::FormatDuration(member.expires - member.put_at),
                     why.ok() ? "" : ": ", why.message()));
  }
  if (!why.ok()) return why;
  return MakeError(absl::StatusCode::kDeadlineExceeded, kNotConnected,
                   kPutStreamCall,
                   "the record could not be sent within the delivery timeout");
}

const std::shared_ptr<const Container::ShardName>& NoShard() {
  static const auto* const none =
      new std::shared_ptr<const Container::ShardName>(
          std::make_shared<Container::ShardName>());
  return *none;
}

}  // namespace

absl::Status EncodeCheckedHeaders(const std::vector<Header>& headers,
                                  std::string& encoded) {
  for (const Header& header : headers)
    CLIENT_RETURN_IF_ERROR(AddHeader({header.name, header.value}, &encoded));
  return CheckHeaders(encoded);
}

Container::Container(UserPut put, const ShardMap::Shard* shard)
    : shard_(shard), record_(std::move(put.record)), made_for_(NoShard()) {
  AddMember(std::move(put.member));
}

Container::Container(UserPut put, const ShardMap::Shard& shard)
    : aggregate_(put.record.headers.empty() ? std::make_unique<Aggregate>()
                                            : nullptr),
      made_for_(std::make_shared<ShardName>(shard.id, shard.stream_id,
                                            shard.range_digest)) {
  PutBack(std::move(put));
}

void Container::AddMember(Member member) {
  bytes_ += member.bytes;
  expires_ = std::min(expires_, member.expires);
  members_.push_back(std::move(member));
}

bool Container::Join(UserPut& put, const AggregationOptions& limits) {
  const uint64_t key_bytes =
      put.record.partition_key.size() + put.record.explicit_hash_key.size();
  if (aggregate_->count() >= limits.aggregate_records_max ||
      key_bytes_ + key_bytes > kAggregateKeyBytesMax ||
      !aggregate_->AddWithin(put.record, limits.aggregate_bytes_max)) {
    return false;
  }
  key_bytes_ += key_bytes;
  AddMember(std::move(put.member));
  return true;
}

void Container::Seal() {
  seal_at = absl::InfiniteFuture();
  if (aggregate_ == nullptr || aggregate_->count() != 1) return;
  record_ = std::move(aggregate_->TakeRecords().front());
  aggregate_.reset();
}

void Container::FillEntry(v1::PutRecordsEntry* entry) const {
  if (is_aggregate()) {
    entry->set_partition_key(kAggregatePartitionKey);
    entry->set_explicit_hash_key(HashKeyText(aggregate_->FirstHashKey()));
    entry->set_data(aggregate_->Encode());
  } else {
    entry->set_partition_key(record_.partition_key);
    entry->set_explicit_hash_key(record_.explicit_hash_key);
    entry->set_data(record_.data);
    for (const Header& header : record_.headers) {
      v1::RecordHeader& added = *entry->add_headers();
      added.set_name(header.name);
      added.set_value(header.value);
    }
  }
  entry->set_number(number);
  entry->set_shard_id(shard_id());
  entry->set_range_digest(made_for_->range_digest);
}

void Container::AppendTo(std::string& encoded_records) const {
  std::string headers;
  // Put has checked them.
  EncodeCheckedHeaders(record_.headers, headers).IgnoreError();
  AppendPlainRecord({record_.partition_key, record_.data, headers},
                    &encoded_records);
}

void Container::Succeed(Container&& container, PutOutcome outcome,
                        Outcomes& outcomes) {
  outcomes.AddWritten(container.members_, std::move(outcome));
  for (const Member& member : container.members_) outcomes.Release(member);
  outcomes.AddContainer();
  outcomes.Settle(container.number);
}

void Container::Fail(Container&& container, const absl::Status& why,
                     Outcomes& outcomes) {
  for (Member& member : container.members_) {
    if (!member.is_told) outcomes.Add(member, container.Error(why));
    outcomes.Release(member);
  }
  outcomes.Settle(container.number);
}

bool Container::GiveUpExpired(const Expiry& expiry, const absl::Status& why,
                              Outcomes& outcomes) {
  if (expiry.now < expires_) return true;
  if (may_be_written) return GiveUpUnknown(expiry, outcomes);
  const absl::Status& cause = last_error.ok() ? why : last_error;
  for (UserPut& put : TakePuts()) {
    if (!expiry.HasPassed(put.member)) {
      PutBack(std::move(put));
      continue;
    }
    const absl::Status error = GivenUp(put.member, cause);
    outcomes.AddError(error);
    outcomes.Add(put.member, error);
    outcomes.Release(put.member);
  }
  if (members_.empty()) {
    outcomes.Settle(number);
    return false;
  }
  if (seal_at == absl::InfiniteFuture()) Seal();
  return true;
}

bool Container::GiveUpUnknown(const Expiry& expiry, Outcomes& outcomes) {
  bool is_awaited = false;
  expires_ = absl::InfiniteFuture();
  for (Member& member : members_) {
    if (member.is_told) continue;
    if (!expiry.HasPassed(member)) {
      is_awaited = true;
      expires_ = std::min(expires_, member.expires);
      continue;
    }
    outcomes.AddError(last_error);
    outcomes.Add(member, last_error);
  }
  if (is_awaited) return true;
  outcomes.Settle(number);
  for (const Member& member : members_) outcomes.Release(member);
  return false;
}

void Container::DropTold(Outcomes& outcomes) {
  if (std::ranges::none_of(members_, &Member::is_told)) return;
  for (UserPut& put : TakePuts()) {
    if (put.member.is_told) {
      outcomes.Release(put.member);
    } else {
      PutBack(std::move(put));
    }
  }
  Seal();
}

void Container::PutBack(UserPut put) {
  if (is_aggregate()) {
    aggregate_->Add(std::move(put.record));
  } else {
    record_ = std::move(put.record);
  }
  AddMember(std::move(put.member));
}

std::vector<Container> Container::Halve(Container container) {
  const ShardName& name = *container.made_for_;
  const ShardMap::Shard shard{
      name.stream_id, name.shard_id, {}, 0, name.range_digest};
  std::vector<UserPut> puts = container.TakePuts();
  std::vector<Container> halves;
  for (size_t i = 0; i < puts.size(); ++i) {
    if (i == 0 || i == puts.size() / 2) {
      Container& half = halves.emplace_back(std::move(puts[i]), shard);
      half.attempts = container.attempts;
      half.last_error = container.last_error;
      half.alone = true;
    } else {
      halves.back().PutBack(std::move(puts[i]));
    }
  }
  for (Container& half : halves) half.Seal();
  halves.front().number = container.number;
  return halves;
}

bool Container::IsForClosedShard(const ShardMap& shards) const {
  if (shard_id().empty() || stream_id() != shards.stream_id()) return false;
  const std::optional<HashKey> key =
      is_aggregate()
          ? aggregate_->FirstHashKey()
          : HashKeyOf(record_.partition_key, record_.explicit_hash_key);
  const ShardMap::Shard* const shard =
      key.has_value() ? shards.ShardOf(*key) : nullptr;
  return shard == nullptr || shard->id != shard_id() ||
         shard->range_digest != made_for_->range_digest;
}

size_t Container::Chain() const {
  if (!shard_id().empty()) return absl::HashOf(shard_id());
  return absl::HashOf(record_.explicit_hash_key.empty()
                          ? record_.partition_key
                          : record_.explicit_hash_key);
}

std::vector<UserPut> Container::TakePuts() {
  std::vector<UserPut> puts;
  puts.reserve(members_.size());
  if (is_aggregate()) {
    for (ProducerRecord& record : aggregate_->TakeRecords()) {
      puts.emplace_back().record = std::move(record);
    }
  } else {
    puts.emplace_back().record = std::move(record_);
  }
  for (size_t i = 0; i < puts.size(); ++i) {
    puts[i].member = std::move(members_[i]);
  }
  members_.clear();
  bytes_ = 0;
  expires_ = absl::InfiniteFuture();
  return puts;
}

}  // namespace trireme::client
