// How far a consumer group, a KCL application, a queue or a channel is behind
// (docs/operate/monitoring.md#lag). The API, the metrics and the cluster's
// problems all present this one report.
#ifndef TRIREME_SERVER_CLUSTER_INSPECTION_READER_LAG_H_
#define TRIREME_SERVER_CLUSTER_INSPECTION_READER_LAG_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "server/base/metrics/history.h"
#include "storage/base/ids.h"

namespace trireme {

struct ShardLag {
  ShardIndex shard;
  std::string owner;
  std::string checkpoint;                // As the KCL writes it.
  std::optional<int64_t> millis_behind;  // See MillisBehind.
  Counter oldest = 0;                    // That record's, if there is one.
};

struct ReaderProblem {
  const char* kind;
  std::string predicate;  // It follows the reader's name.
  const char* summary;    // It follows a number of readers.
};

struct ReaderLag {
  History::Series reader;
  std::vector<ShardLag> shards;  // Only of groups and KCL applications.
  bool stream_is_uncertain = false;
  // Shards that may lag, but that this node could not read.
  uint32_t unmeasured_shards = 0;

  // Each is absent while it is unknown. The first is the highest of any shard.
  std::optional<int64_t> millis_behind;
  std::optional<uint64_t> records_behind;
  std::optional<bool> has_workers;
  bool is_lower_bound = false;  // Not all records were counted.

  // The previous measurement had unmeasured shards too.
  bool stays_unmeasured = false;
  uint32_t workers = 0;  // Of a group, or the lease owners of an application.
  bool has_missed = false;   // Records after a checkpoint have expired.
  bool is_failing = false;   // A channel reports an error.
  absl::Duration buffering;  // The lag that a channel has by design.

  // "consumer_group", "kcl_application", "queue" or "channel".
  const char* KindName() const;
  // The most specific one.
  std::optional<ReaderProblem> FindProblem() const;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_CLUSTER_INSPECTION_READER_LAG_H_
