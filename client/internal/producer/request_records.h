// How the containers of one request stand in it, and so in its answer: an entry
// each, or in batches of one shard (records.proto, RecordBatch).
#ifndef TRIREME_CLIENT_INTERNAL_PRODUCER_REQUEST_RECORDS_H_
#define TRIREME_CLIENT_INTERNAL_PRODUCER_REQUEST_RECORDS_H_

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "client/internal/format/compression.h"
#include "client/internal/producer/container.h"
#include "client/internal/producer/pack.h"
#include "trireme/v1/records.pb.h"

namespace trireme::client {

class RequestRecords {
 public:
  // Adds them to the request. `compressor`: null for none.
  void Fill(std::span<const Container> containers, Compressor* compressor,
            v1::PutRecordsRequest& request);
  // The same, in batches; positions are those of the containers they would be.
  void Fill(std::span<const Pack> packs, Compressor* compressor,
            v1::PutRecordsRequest& request);
  // Of their data, as it was sent.
  uint64_t bytes() const { return bytes_; }
  // One for each shard that it has batched records of.
  size_t batch_count() const { return batches_.size(); }

  // The positions of the containers that have an entry, in the entries' order.
  const std::vector<uint32_t>& singles() const { return singles_; }
  // The index of each shard's batch.
  const auto& batch_of() const { return batch_of_; }

  // The answer says what became of each.
  bool AreAnsweredBy(const v1::PutRecordsResponse& answer) const;
  // It says of each batch that all of it was written just now.
  static bool AreBatchesWritten(const v1::PutRecordsResponse& answer);
  // A batch was written to another shard than the one that it names.
  bool WereRerouted(const v1::PutRecordsResponse& answer) const;
  // Calls settle(container's position, what became of it) for each, those of a
  // shard in their order.
  template <typename Settle>
  void ForEach(const v1::PutRecordsResponse& answer, Settle settle) const;

 private:
  void AddToBatch(uint32_t position, const BatchedRecord& record,
                  Compressor* compressor, v1::PutRecordsRequest& request);
  // To the sequence number of the next record of a batch.
  static void Advance(std::string& sequence_number);

  std::vector<uint32_t> singles_;               // Those with an entry.
  std::vector<std::vector<uint32_t>> batches_;  // Those of each batch.
  absl::flat_hash_map<const ShardMap::Shard*, int> batch_of_;
  uint64_t bytes_ = 0;
};

template <typename Settle>
void RequestRecords::ForEach(const v1::PutRecordsResponse& answer,
                             Settle settle) const {
  for (size_t i = 0; i < singles_.size(); ++i) {
    settle(singles_[i], answer.records(static_cast<int>(i)));
  }
  v1::PutRecordsResult written;
  for (size_t i = 0; i < batches_.size(); ++i) {
    const v1::RecordBatchResult& result = answer.batches(static_cast<int>(i));
    const std::vector<uint32_t>& batch = batches_[i];
    if (result.first_sequence_number().empty()) {
      for (size_t j = 0; j < batch.size(); ++j) {
        settle(batch[j], result.records(static_cast<int>(j)));
      }
      continue;
    }
    written.set_shard_id(result.shard_id());
    written.set_sequence_number(result.first_sequence_number());
    for (const uint32_t container : batch) {
      settle(container, written);
      Advance(*written.mutable_sequence_number());
    }
  }
}

}  // namespace trireme::client

#endif  // TRIREME_CLIENT_INTERNAL_PRODUCER_REQUEST_RECORDS_H_
