#include "client/internal/producer/request_records.h"

#include <algorithm>
#include <optional>

#include "absl/strings/string_view.h"

namespace trireme::client {
namespace {

// 2^80, by which the sequence numbers of neighbours differ.
constexpr absl::string_view kStep = "1208925819614629174706176";

bool IsOutcome(const v1::PutRecordsResult& result) {
  return !result.error_code().empty() || !result.sequence_number().empty();
}

template <typename Results>
bool AreOutcomes(const Results& results, size_t count) {
  return static_cast<size_t>(results.size()) == count &&
         std::all_of(results.begin(), results.end(), IsOutcome);
}

}  // namespace

void RequestRecords::Fill(std::span<const Container> containers,
                          Compressor* compressor,
                          v1::PutRecordsRequest& request) {
  for (uint32_t i = 0; i < containers.size(); ++i) {
    const Container& container = containers[i];
    if (!container.may_be_batched()) {
      singles_.push_back(i);
      v1::PutRecordsEntry* const entry = request.add_records();
      container.FillEntry(compressor, entry);
      bytes_ += entry->data().size();
      continue;
    }
    AddToBatch(i, container.Batched(), compressor, request);
  }
}

void RequestRecords::Fill(std::span<const Pack> packs, Compressor* compressor,
                          v1::PutRecordsRequest& request) {
  uint32_t position = 0;
  for (const Pack& pack : packs) {
    for (const Pack::Record& record : pack.records()) {
      AddToBatch(position++, pack.Batched(record), compressor, request);
    }
  }
}

void RequestRecords::AddToBatch(uint32_t position, const BatchedRecord& record,
                                Compressor* compressor,
                                v1::PutRecordsRequest& request) {
  const auto [at, is_new] =
      batch_of_.try_emplace(record.shard, request.batches_size());
  if (is_new) {
    batches_.emplace_back();
    request.set_batches_stream_id(record.shard->stream_id);
    v1::RecordBatch& added = *request.add_batches();
    added.set_shard_id(record.shard->id);
    added.set_range_digest(record.shard->range_digest);
  }
  batches_[at->second].push_back(position);
  std::optional<std::string> compressed;
  if (compressor != nullptr) compressed = compressor->Compress(record.data);
  const absl::string_view key = record.partition_key;
  const absl::string_view data =
      compressed.has_value() ? absl::string_view(*compressed) : record.data;
  v1::RecordBatch& batch = *request.mutable_batches(at->second);
  batch.mutable_partition_keys()->append(key.data(), key.size());
  batch.add_partition_key_bytes(static_cast<uint32_t>(key.size()));
  batch.mutable_data()->append(data.data(), data.size());
  batch.add_data_bytes(static_cast<uint32_t>(data.size()));
  if (record.number != 0) batch.add_numbers(record.number);
  bytes_ += data.size();
}

bool RequestRecords::AreBatchesWritten(const v1::PutRecordsResponse& answer) {
  return std::none_of(answer.batches().begin(), answer.batches().end(),
                      [](const v1::RecordBatchResult& result) {
                        return result.first_sequence_number().empty();
                      });
}

bool RequestRecords::WereRerouted(const v1::PutRecordsResponse& answer) const {
  return std::any_of(batch_of_.begin(), batch_of_.end(), [&](const auto& one) {
    const auto is_elsewhere = [&](const auto& result) {
      return !result.shard_id().empty() && result.shard_id() != one.first->id;
    };
    const v1::RecordBatchResult& batch = answer.batches(one.second);
    // A duplicate may be in a parent.
    const auto is_new_elsewhere = [&](const v1::PutRecordsResult& result) {
      return !result.duplicate() && is_elsewhere(result);
    };
    return is_elsewhere(batch) ||
           std::any_of(batch.records().begin(), batch.records().end(),
                       is_new_elsewhere);
  });
}

bool RequestRecords::AreAnsweredBy(const v1::PutRecordsResponse& answer) const {
  if (!AreOutcomes(answer.records(), singles_.size()) ||
      static_cast<size_t>(answer.batches_size()) != batches_.size()) {
    return false;
  }
  return std::equal(batches_.begin(), batches_.end(), answer.batches().begin(),
                    [](const std::vector<uint32_t>& batch,
                       const v1::RecordBatchResult& result) {
                      return !result.first_sequence_number().empty() ||
                             AreOutcomes(result.records(), batch.size());
                    });
}

void RequestRecords::Advance(std::string& sequence_number) {
  char* const digits = sequence_number.data();
  size_t left = sequence_number.size();
  unsigned carry = 0;
  // Without a branch: nobody can foresee a carry.
  const auto add = [&](unsigned step) {
    char& digit = digits[--left];
    const unsigned sum = digit - '0' + step + carry;
    carry = (sum + 6) >> 4;
    digit = static_cast<char>('0' + sum - 10 * carry);
  };
  for (size_t i = kStep.size(); i > 0 && left > 0; --i) add(kStep[i - 1] - '0');
  while (carry != 0 && left > 0) add(0);
}

}  // namespace trireme::client
