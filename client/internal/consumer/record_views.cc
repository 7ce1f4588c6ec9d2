#include "client/record_views.h"

#include <optional>
#include <span>

#include "absl/strings/str_cat.h"
#include "client/error.h"
#include "client/status_macros.h"
#include "proto/common/records/batch_compression.h"
#include "proto/common/records/plain_record.h"
#include "proto/common/records/record_headers.h"
#include "proto/common/records/sequence_step.h"

namespace trireme::client {
namespace {

// These count decompressed bytes. A valid response has far less than its limit.
constexpr size_t kExpandedBlockBytesMax = 11 << 20;
constexpr size_t kExpandedResponseBytesMax = 32 << 20;

absl::Status BadBlock(const v1::RecordBlock& block, absl::string_view why) {
  return absl::DataLossError(absl::StrCat(
      "the block at ", block.first_sequence_number(), " is corrupt: ", why));
}

// Checks all but the records, and returns the buffer space that they need.
absl::StatusOr<size_t> SpaceForBlock(const v1::RecordBlock& block) {
  if (!IsFullSequenceNumber(block.first_sequence_number()))
    return absl::DataLossError("a block has an invalid sequence number");
  if (block.record_count() == 0) return BadBlock(block, "it has no records");
  std::string last = block.first_sequence_number();
  if (!AdvanceSequenceNumber(block.record_count() - 1, &last))
    return BadBlock(block, "its sequence numbers exceed 56 digits");
  if (block.compression() == v1::COMPRESSION_UNSPECIFIED) return 0;
  if (block.compression() != v1::COMPRESSION_ZSTD)
    return BadBlock(block, "its compression is unknown");
  const std::optional<uint32_t> bytes = ExpandedBytes(block.encoded_records());
  if (!bytes.has_value() || *bytes > kExpandedBlockBytesMax)
    return BadBlock(block, "its frame does not declare a size up to 11 MiB");
  return *bytes;
}

}  // namespace

HeaderViews::Iterator& HeaderViews::Iterator::operator++() {
  HeaderView header;
  at_end_ = !TakeHeader(&rest_, &header);
  entry_ = {header.name, header.value};
  return *this;
}

std::string RecordView::sequence_number() const {
  std::string number;
  CopySequenceNumber(&number);
  return number;
}

void RecordView::CopySequenceNumber(std::string* number) const {
  *number = *first_sequence_number_;
  if (index_ > 0) AdvanceSequenceNumber(index_, number);
}

void RecordView::CopyTo(UserRecord* record) const {
  CopySequenceNumber(&record->position.sequence_number);
  record->position.sub_sequence_number = 0;
  record->aggregated = false;
  record->approximate_arrival_timestamp = arrival_;
  record->partition_key.assign(partition_key_.data(), partition_key_.size());
  record->explicit_hash_key.clear();
  record->data.assign(data_.data(), data_.size());
  record->headers.clear();
  if (headers_.empty()) return;
  for (const auto [name, value] : headers())
    record->headers.push_back({std::string(name), std::string(value)});
}

void RecordView::CopyTo(v1::Record* record) const {
  CopySequenceNumber(record->mutable_sequence_number());
  google::protobuf::Timestamp& time =
      *record->mutable_approximate_arrival_timestamp();
  const timespec arrival = absl::ToTimespec(arrival_);
  time.set_seconds(arrival.tv_sec);
  time.set_nanos(static_cast<int32_t>(arrival.tv_nsec));
  record->mutable_partition_key()->assign(partition_key_.data(),
                                          partition_key_.size());
  record->mutable_data()->assign(data_.data(), data_.size());
  record->clear_headers();
  DecodeHeaders(headers_, record->mutable_headers());
}

template <typename Response>
absl::Status RecordViews::AssignAny(const Response& response,
                                    absl::string_view call) {
  views_.clear();
  encoded_headers_.clear();
  absl::Status status = AddBlocks(response.blocks());
  if (!views_.empty() && !response.records().empty())
    status = absl::DataLossError("the response has both blocks and records");
  for (const v1::Record& record : response.records())
    status.Update(AddRecord(record));
  if (status.ok()) return status;
  views_.clear();
  return MakeError(absl::StatusCode::kDataLoss, kCorruptBlock, call,
                   status.message());
}

absl::Status RecordViews::Assign(const v1::GetRecordsResponse& response) {
  return AssignAny(response, "GetRecords");
}

absl::Status RecordViews::Assign(const v1::SubscribeToShardEvent& response) {
  return AssignAny(response, "SubscribeToShard");
}

absl::Status RecordViews::Assign(const v1::ConsumeBatch& response) {
  return AssignAny(response, "Consume");
}

absl::Status RecordViews::AddRecord(const v1::Record& record) {
  RecordView& view = views_.emplace_back();
  view.partition_key_ = record.partition_key();
  view.data_ = record.data();
  const auto& time = record.approximate_arrival_timestamp();
  view.arrival_ =
      absl::FromUnixSeconds(time.seconds()) + absl::Nanoseconds(time.nanos());
  view.first_sequence_number_ = &record.sequence_number();
  if (record.headers().empty()) return absl::OkStatus();
  std::string& encoded = encoded_headers_.emplace_back();
  for (const v1::RecordHeader& header : record.headers()) {
    CLIENT_RETURN_IF_ERROR(
        AddHeader({header.name(), header.value()}, &encoded));
  }
  view.headers_ = encoded;
  return absl::OkStatus();
}

absl::Status RecordViews::AddBlocks(const Blocks& blocks) {
  size_t total = 0;
  for (const v1::RecordBlock& block : blocks) {
    CLIENT_ASSIGN_OR_RETURN(const size_t bytes, SpaceForBlock(block));
    total += bytes;
  }
  if (total > kExpandedResponseBytesMax)
    return absl::DataLossError("the blocks of a response exceed 32 MiB");
  if (total > expanded_capacity_ || expanded_ == nullptr) {  // As after a move.
    // The spare part costs no memory until it is written.
    expanded_capacity_ = total + total / 2;
    expanded_ = std::make_unique_for_overwrite<char[]>(expanded_capacity_);
  }
  char* next = expanded_.get();
  for (const v1::RecordBlock& block : blocks) {
    absl::string_view batch = block.encoded_records();
    if (block.compression() == v1::COMPRESSION_ZSTD) {
      const std::span<char> space(next, ExpandedBytes(batch).value_or(0));
      const absl::Status expanded = ExpandBatch(batch, space);
      if (!expanded.ok()) return BadBlock(block, expanded.message());
      batch = {space.data(), space.size()};
      next += space.size();
    }
    CLIENT_RETURN_IF_ERROR(AddBlock(block, batch));
  }
  return absl::OkStatus();
}

absl::Status RecordViews::AddBlock(const v1::RecordBlock& block,
                                   absl::string_view batch) {
  const absl::Time arrival = absl::FromUnixMillis(block.arrival_ms());
  const std::string& first = block.first_sequence_number();
  const uint32_t count = block.record_count();
  uint32_t index = 0;
  for (PlainRecord record; index < count && TakePlainRecord(&batch, &record);) {
    RecordView& view = views_.emplace_back();
    view.partition_key_ = record.partition_key;
    view.data_ = record.data;
    view.headers_ = record.headers;
    view.arrival_ = arrival;
    view.index_ = index++;
    view.first_sequence_number_ = &first;
  }
  if (index == count && batch.empty()) return absl::OkStatus();
  return BadBlock(block, absl::StrCat("it does not have exactly ", count,
                                      " valid records"));
}

}  // namespace trireme::client
