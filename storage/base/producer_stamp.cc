#include "storage/base/producer_stamp.h"

#include <algorithm>
#include <numeric>
#include <utility>

#include "trireme/internal/command.pb.h"

namespace trireme {

void EncodeStamp(const ProducerStamp& stamp, v1::ProducerStamp* message) {
  message->set_producer(stamp.producer);
  message->set_epoch(stamp.epoch);
  message->set_oldest_number(stamp.oldest_number);
  auto end = stamp.numbers.end();
  // Only format level 5 has both that flag and `following_count`.
  while (stamp.archives_idle && end - stamp.numbers.begin() > 1 &&
         end[-1] == end[-2] + 1)
    --end;
  message->mutable_numbers()->Add(stamp.numbers.begin(), end);
  message->set_following_count(
      static_cast<uint32_t>(stamp.numbers.end() - end));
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
  if (!stamp.numbers.empty() && message->following_count() < kProducerWindow) {
    stamp.numbers.resize(stamp.numbers.size() + message->following_count());
    const auto last = stamp.numbers.end() - message->following_count() - 1;
    std::iota(last, stamp.numbers.end(), *last);
  }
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
