// BacklogCount remembers how many undelivered records a shard has in which
// range of counters. Counters are not consecutive, and expired records cannot
// be read, so a backlog has to be counted before it expires.
//
// A value type. An aggregated record counts as one.
#ifndef TRIREME_SERVER_DELIVERY_CHANNELS_BACKLOG_COUNT_H_
#define TRIREME_SERVER_DELIVERY_CHANNELS_BACKLOG_COUNT_H_

#include <cstddef>
#include <cstdint>
#include <vector>

#include "storage/base/ids.h"
#include "trireme/internal/channel_rows.pb.h"

namespace trireme {

class BacklogCount {
 public:
  static constexpr size_t kRangesMax = 16;

  // The count that is stored with the position, if that is still valid.
  explicit BacklogCount(const v1::ChannelPositionRow& position);
  // For the position that the row has.
  void StoreIn(v1::ChannelPositionRow* position) const;

  bool empty() const { return ranges_.empty(); }
  uint64_t records() const;
  // The first counter that has not been counted.
  Counter end() const { return empty() ? start_ : ranges_.back().end; }

  // There are so many records from end() up to `end`.
  void Append(Counter end, uint64_t records);
  // The record with this counter has been read. Returns Pass(counter).
  uint64_t Take(Counter counter);
  // The shard has no record left before `next`. Returns how many records of the
  // ranges that end there were never read.
  uint64_t Pass(Counter next);

 private:
  struct Range {
    Counter end = 0;
    uint64_t records = 0;
  };

  Counter start_;
  std::vector<Range> ranges_;  // Ascending, without gaps.
};

}  // namespace trireme

#endif  // TRIREME_SERVER_DELIVERY_CHANNELS_BACKLOG_COUNT_H_
