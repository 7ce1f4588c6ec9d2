// How the records of one request stand in it, and so in its answer: an entry
// each, or in batches of one shard (records.proto, RecordBatch).
#ifndef TRIREME_CLIENT_INTERNAL_PRODUCER_REQUEST_RECORDS_H_
#define TRIREME_CLIENT_INTERNAL_PRODUCER_REQUEST_RECORDS_H_

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "client/internal/producer/container.h"
#include "client/internal/producer/pack.h"
#include "proto/common/records/batch_compression.h"
#include "proto/common/records/sequence_step.h"
#include "trireme/v1/records.pb.h"

namespace trireme::client {

struct BatchForm {
  // Nodes of release 0.4 take only columns, which have no headers.
  bool is_encoded = true;
  BatchCompressor* compressor = nullptr;  // Null: none.
};

class RequestRecords {
 public:
  struct Batch {
    const ShardMap::Shard* shard;
    std::vector<uint32_t> positions;  // Of its containers.
  };

  // Adds them to the request.
  void Fill(std::span<const Container> containers, BatchForm form,
            v1::PutRecordsRequest& request);
  // The same, as one batch each. Positions are those of the containers that
  // they would be.
  void Fill(std::span<const Pack> packs, BatchForm form,
            v1::PutRecordsRequest& request);
  // Of their data, and of the rest of encoded records, as it was sent.
  uint64_t bytes() const { return bytes_; }

  // The positions of the containers that have an entry, in the entries' order.
  const std::vector<uint32_t>& singles() const { return singles_; }
  // In the request's order.
  const std::vector<Batch>& batches() const { return batches_; }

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
  void AddBatch(const Batch& batch, absl::string_view encoded,
                std::span<const uint64_t> numbers, BatchForm form,
                v1::PutRecordsRequest& request);

  std::vector<uint32_t> singles_;  // Those with an entry.
  std::vector<Batch> batches_;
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
    const std::vector<uint32_t>& batch = batches_[i].positions;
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
      IncrementSequenceNumber(written.mutable_sequence_number());
    }
  }
}

}  // namespace trireme::client

#endif  // TRIREME_CLIENT_INTERNAL_PRODUCER_REQUEST_RECORDS_H_
