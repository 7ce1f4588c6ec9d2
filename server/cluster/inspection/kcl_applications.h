// Finds the streams that a lease table of the KCL belongs to.
#ifndef TRIREME_SERVER_CLUSTER_INSPECTION_KCL_APPLICATIONS_H_
#define TRIREME_SERVER_CLUSTER_INSPECTION_KCL_APPLICATIONS_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "server/base/api/router.h"
#include "server/base/metrics/history.h"
#include "server/streams/reading/shard_reader.h"
#include "storage/catalog/catalog.h"
#include "storage/consumer_groups/lease_table.h"

namespace trireme {

// The attributes of a lease, as the KCL stores them.
struct KclLease {
  std::string key;
  std::string owner;
  std::string checkpoint;
  // The time in Unix milliseconds, if the checkpoint is AT_TIMESTAMP.
  int64_t sub_sequence_number = 0;
  std::string starting_hash_key;  // Empty before KCL 2.3.
  std::string ending_hash_key;
};
struct KclTable {
  std::string name;
  std::vector<KclLease> leases;
};

// The leases that one consumer group or application has on one stream, or the
// positions of a channel.
struct ReaderLeases {
  struct Entry {
    std::string owner;
    LeasePosition checkpoint;
    std::optional<LeasePosition> pinned = std::nullopt;  // See LagMeter.
  };

  History::Series reader;
  StreamPtr stream;
  std::map<ShardIndex, Entry> leases;
  bool stream_is_uncertain = false;
  // See ReaderLag.
  uint32_t workers = 0;
  bool is_failing = false;
  absl::Duration buffering = absl::ZeroDuration();
};

// The leases of a multi-stream application name their streams. Other leases do
// not, so their stream is the one whose shards fit them. If several streams
// fit, all are returned and marked as uncertain.
std::vector<ReaderLeases> FindKclStreams(const KclTable& table,
                                         const Catalog& catalog,
                                         const ShardReader& reader);

}  // namespace trireme

#endif  // TRIREME_SERVER_CLUSTER_INSPECTION_KCL_APPLICATIONS_H_
