#include "replication/proposal.h"

namespace trireme {

PutBatch PutBatch::Front(uint32_t records, size_t bytes) const {
  PutBatch front{shard, records, batch.substr(0, bytes)};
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
  size_t sum = batch.size();
  if (stamp != nullptr) {
    sum += stamp->producer.size() + stamp->numbers.size() * sizeof(uint64_t) +
           stamp->predecessors.size() * sizeof(Predecessor);
  }
  return sum;
}

}  // namespace trireme
