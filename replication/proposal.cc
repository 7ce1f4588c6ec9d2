#include "replication/proposal.h"

#include <algorithm>

#include "proto/common/check.h"
#include "proto/common/records/batch_compression.h"
#include "storage/base/record.h"

namespace trireme {

absl::string_view PutBatch::Records(std::string* buffer) const {
  if (!is_compressed()) return batch;
  const absl::Status expanded = ExpandBatch(batch, buffer);
  CHECK(expanded.ok(), expanded.ToString());
  return *buffer;
}

PutBatch PutBatch::Front(uint32_t records, size_t bytes) const {
  if (records == record_count) return *this;
  std::string expanded;
  PutBatch front{shard, records,
                 std::string(Records(&expanded).substr(0, bytes))};
  front.unbundled_bytes = UnbundledBytes(front.batch);
  if (stamp != nullptr) {
    auto shorter = std::make_shared<ProducerStamp>(*stamp);
    shorter->numbers.resize(records);
    auto& predecessors = shorter->predecessors;
    while (!predecessors.empty() && predecessors.back().position >= records)
      predecessors.pop_back();
    front.stamp = std::move(shorter);
  }
  return front;
}

size_t PutBatch::bytes() const {
  size_t sum =
      std::max({batch.size(), unbundled_bytes, size_t{expanded_bytes}});
  if (stamp != nullptr) {
    sum += stamp->producer.size() + stamp->numbers.size() * sizeof(uint64_t) +
           stamp->predecessors.size() * sizeof(Predecessor);
  }
  return sum;
}

}  // namespace trireme
