#include "server/delivery/channels/backlog_count.h"

#include <algorithm>

namespace trireme {

BacklogCount::BacklogCount(const v1::ChannelPositionRow& position)
    : start_(position.next()) {
  if (position.counted_from() != position.next() ||
      position.counted_ends_size() != position.counted_records_size())
    return;
  for (int i = 0; i < position.counted_ends_size(); ++i)
    Append(position.counted_ends(i), position.counted_records(i));
}

void BacklogCount::StoreIn(v1::ChannelPositionRow* position) const {
  position->set_counted_from(empty() ? 0 : position->next());
  position->clear_counted_ends();
  position->clear_counted_records();
  for (const Range& range : ranges_) {
    position->add_counted_ends(range.end);
    position->add_counted_records(range.records);
  }
}

uint64_t BacklogCount::records() const {
  uint64_t sum = 0;
  for (const Range& range : ranges_) sum += range.records;
  return sum;
}

void BacklogCount::Append(Counter end, uint64_t records) {
  if (end <= this->end()) return;
  ranges_.push_back({end, records});
  if (ranges_.size() <= kRangesMax) return;
  const auto with_next = [](auto range) {
    return range[0].records + range[1].records;
  };
  auto smallest = ranges_.begin();
  for (auto range = smallest; range + 1 != ranges_.end(); ++range) {
    if (with_next(range) < with_next(smallest)) smallest = range;
  }
  smallest[1].records = with_next(smallest);
  ranges_.erase(smallest);
}

uint64_t BacklogCount::Take(Counter counter) {
  const uint64_t missed = Pass(counter);
  if (!empty() && ranges_.front().records > 0) --ranges_.front().records;
  return missed;
}

uint64_t BacklogCount::Pass(Counter next) {
  uint64_t missed = 0;
  while (!empty() && ranges_.front().end <= next) {
    missed += ranges_.front().records;
    ranges_.erase(ranges_.begin());
  }
  start_ = std::max(start_, next);
  return missed;
}

}  // namespace trireme
