#include "storage/base/producer_stamp.h"

#include <algorithm>
#include <utility>

#include "trireme/internal/command.pb.h"

namespace trireme {

void EncodeStamp(const ProducerStamp& stamp, v1::ProducerStamp* message) {
  message->set_producer(stamp.producer);
  message->set_epoch(stamp.epoch);
  message->set_oldest_number(stamp.oldest_number);
  message->mutable_numbers()->Add(stamp.numbers.begin(), stamp.numbers.end());
  message->set_archives_idle(stamp.archives_idle);
  message->set_is_transient(stamp.is_transient);
  for (const Predecessor& predecessor : stamp.predecessors) {
    message->add_predecessor_positions(predecessor.position);
    message->add_predecessor_numbers(predecessor.number);
  }
}

ProducerStamp DecodeStamp(v1::ProducerStamp* message) {
  ProducerStamp stamp{std::move(*message->mutable_producer()),
                      message->epoch(),
                      message->oldest_number(),
                      {message->numbers().begin(), message->numbers().end()}};
  stamp.archives_idle = message->archives_idle();
  stamp.is_transient = message->is_transient();
  const int count = std::min(message->predecessor_positions_size(),
                             message->predecessor_numbers_size());
  for (int i = 0; i < count; ++i) {
    stamp.predecessors.push_back(
        {message->predecessor_positions(i), message->predecessor_numbers(i)});
  }
  return stamp;
}

}  // namespace trireme
