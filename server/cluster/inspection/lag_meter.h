// LagMeter measures the lag of all readers whose positions the cluster stores.
// The lag of a queue comes from the report of the node that owns it.
//
// Owned by the Inspection. Its methods block on the disk and on other cells.
// Nothing survives a crash.
#ifndef TRIREME_SERVER_CLUSTER_INSPECTION_LAG_METER_H_
#define TRIREME_SERVER_CLUSTER_INSPECTION_LAG_METER_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "server/cluster/inspection/inspection_parts.h"
#include "server/cluster/inspection/kcl_applications.h"
#include "server/cluster/inspection/reader_lag.h"
#include "server/streams/reading/shard_backlog.h"

namespace trireme {

class LagMeter {
 public:
  // `parts` must outlive it.
  explicit LagMeter(const InspectionParts* parts) : parts_(*parts) {}

  // Sorted by reader. One call at a time.
  std::vector<ReaderLag> MeasureAll(const std::vector<KclTable>& tables);

  // These two are thread-safe, and do not count records.
  std::optional<ReaderLag> MeasureGroup(const History::Series& group) const;
  ReaderLag MeasureChannel(const Channel& channel, StreamPtr stream) const;

 private:
  // The groups of the cells that have failed to respond. One timeout for each
  // of their shards would delay the lag of every reader.
  using DownGroups = std::set<GroupId>;
  using Streams = std::map<StreamId, StreamPtr>;
  // What one measurement leaves for the next.
  struct Memory {
    std::map<ShardIndex, ShardBacklog> backlogs;
    std::map<ShardIndex, Counter> pinned_ends;
    bool was_unmeasured = false;
    // Of a channel without a lag or an error. It has none until this changes.
    std::optional<size_t> idle_mark;
  };

  // Null: all groups.
  std::vector<ReaderLeases> GroupLeases(const History::Series* only) const;
  ReaderLeases ChannelLeases(const Channel& channel, StreamPtr stream) const;
  // Adds the channels that need measuring to `readers`, and returns the others.
  std::vector<ReaderLag> AddChannels(const std::vector<Channel>& channels,
                                     const Streams& streams,
                                     const DownGroups& down,
                                     std::vector<ReaderLeases>* readers);
  // Of the stream's shards. Nothing if this node may not know them.
  std::optional<size_t> HashOfEnds(const Stream& stream,
                                   const DownGroups& down) const;
  // Learns where the logs of the streams in other cells end.
  DownGroups AskOtherCells(const Streams& streams) const;
  void MarkCellDown(GroupId group, DownGroups* down) const;
  // A lease at LATEST has no position, but it lags at least by the records that
  // have arrived since this node first saw it.
  void PinLatest(const DownGroups& down, ReaderLeases* leases);
  ReaderLag MeasureTime(const ReaderLeases& leases, DownGroups* down) const;
  // Each of the `lagging` readers gets an equal share of reading and memory.
  void CountRecords(const Stream& stream, size_t lagging, ReaderLag* lag);
  void AddQueues(std::vector<ReaderLag>* lags) const;

  const InspectionParts& parts_;  // Set at construction.

  // Owned by MeasureAll.
  std::map<History::Series, Memory> memories_;
  uint64_t measurements_ = 0;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_CLUSTER_INSPECTION_LAG_METER_H_
