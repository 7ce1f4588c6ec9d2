#include "client/internal/producer/request_records.h"

#include <algorithm>
#include <numeric>
#include <utility>

#include "absl/container/flat_hash_map.h"

namespace trireme::client {
namespace {

bool IsOutcome(const v1::PutRecordsResult& result) {
  return !result.error_code().empty() || !result.sequence_number().empty();
}

template <typename Results>
bool AreOutcomes(const Results& results, size_t count) {
  return static_cast<size_t>(results.size()) == count &&
         std::all_of(results.begin(), results.end(), IsOutcome);
}

void FillColumns(absl::string_view encoded, v1::RecordBatch& batch) {
  for (PlainRecord record; TakePlainRecord(&encoded, &record);) {
    const absl::string_view key = record.partition_key;
    batch.mutable_partition_keys()->append(key.data(), key.size());
    batch.add_partition_key_bytes(static_cast<uint32_t>(key.size()));
    batch.mutable_data()->append(record.data.data(), record.data.size());
    batch.add_data_bytes(static_cast<uint32_t>(record.data.size()));
  }
}

void FillEncoded(absl::string_view encoded, BatchCompressor* compressor,
                 v1::RecordBatch& batch) {
  std::string frame;
  if (compressor != nullptr && compressor->Takes(encoded.size()))
    frame = compressor->Compress(/*stream=*/0, {&encoded, 1});
  if (frame.empty())
    return batch.set_encoded_records(encoded.data(), encoded.size());
  batch.set_encoded_records(std::move(frame));
  batch.set_compression(v1::COMPRESSION_ZSTD);
}

}  // namespace

void RequestRecords::Fill(std::span<const Container> containers, BatchForm form,
                          v1::PutRecordsRequest& request) {
  absl::flat_hash_map<const ShardMap::Shard*, size_t> batch_of;
  for (uint32_t i = 0; i < containers.size(); ++i) {
    const Container& container = containers[i];
    if (!container.may_be_batched()) {
      singles_.push_back(i);
      v1::PutRecordsEntry* const entry = request.add_records();
      container.FillEntry(entry);
      bytes_ += entry->data().size();
      continue;
    }
    const auto [at, is_new] =
        batch_of.try_emplace(container.shard(), batches_.size());
    if (is_new) batches_.push_back({container.shard()});
    batches_[at->second].positions.push_back(i);
  }
  for (const Batch& batch : batches_) {
    std::string encoded;
    std::vector<uint64_t> numbers;
    for (const uint32_t position : batch.positions) {
      const Container& container = containers[position];
      container.AppendTo(encoded);
      if (container.number != 0) numbers.push_back(container.number);
    }
    AddBatch(batch, encoded, numbers, form, request);
  }
}

void RequestRecords::Fill(std::span<const Pack> packs, BatchForm form,
                          v1::PutRecordsRequest& request) {
  uint32_t position = 0;
  for (const Pack& pack : packs) {
    std::vector<uint32_t> positions(pack.count());
    std::iota(positions.begin(), positions.end(), position);
    position += static_cast<uint32_t>(pack.count());
    batches_.push_back({pack.shard(), std::move(positions)});
    AddBatch(batches_.back(), pack.encoded(), pack.numbers(), form, request);
  }
}

void RequestRecords::AddBatch(const Batch& batch, absl::string_view encoded,
                              std::span<const uint64_t> numbers, BatchForm form,
                              v1::PutRecordsRequest& request) {
  request.set_batches_stream_id(batch.shard->stream_id);
  v1::RecordBatch& added = *request.add_batches();
  added.set_shard_id(batch.shard->id);
  added.set_range_digest(batch.shard->range_digest);
  added.mutable_numbers()->Add(numbers.begin(), numbers.end());
  if (form.is_encoded) {
    added.set_record_count(static_cast<uint32_t>(batch.positions.size()));
    FillEncoded(encoded, form.compressor, added);
  } else {
    FillColumns(encoded, added);
  }
  bytes_ += added.encoded_records().size() + added.data().size();
}

bool RequestRecords::AreBatchesWritten(const v1::PutRecordsResponse& answer) {
  return std::none_of(answer.batches().begin(), answer.batches().end(),
                      [](const v1::RecordBatchResult& result) {
                        return result.first_sequence_number().empty();
                      });
}

bool RequestRecords::WereRerouted(const v1::PutRecordsResponse& answer) const {
  const auto has_stayed = [](const Batch& batch,
                             const v1::RecordBatchResult& results) {
    const auto is_elsewhere = [&](const auto& result) {
      return !result.shard_id().empty() && result.shard_id() != batch.shard->id;
    };
    // A duplicate may be in a parent.
    const auto is_new_elsewhere = [&](const v1::PutRecordsResult& result) {
      return !result.duplicate() && is_elsewhere(result);
    };
    return !is_elsewhere(results) &&
           std::none_of(results.records().begin(), results.records().end(),
                        is_new_elsewhere);
  };
  return !std::equal(batches_.begin(), batches_.end(), answer.batches().begin(),
                     has_stayed);
}

bool RequestRecords::AreAnsweredBy(const v1::PutRecordsResponse& answer) const {
  if (!AreOutcomes(answer.records(), singles_.size()) ||
      static_cast<size_t>(answer.batches_size()) != batches_.size()) {
    return false;
  }
  return std::equal(
      batches_.begin(), batches_.end(), answer.batches().begin(),
      [](const Batch& batch, const v1::RecordBatchResult& result) {
        const std::string& first = result.first_sequence_number();
        return first.empty()
                   ? AreOutcomes(result.records(), batch.positions.size())
                   : IsFullSequenceNumber(first);
      });
}

}  // namespace trireme::client
