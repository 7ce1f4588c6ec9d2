// StreamLoads tells what is written to the open shards of streams, in whichever
// cells they are: this node measures those of its own, and asks a node of each
// other cell to measure its.
//
// Owned by a LifecycleDriver; thread-safe. Nothing survives a crash.
#ifndef TRIREME_SERVER_STREAMS_READING_STREAM_LOADS_H_
#define TRIREME_SERVER_STREAMS_READING_STREAM_LOADS_H_

#include <cstddef>
#include <memory>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/container/flat_hash_map.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "replication/replicas.h"
#include "server/base/api/router.h"
#include "server/base/limits/load_meter.h"
#include "server/streams/reading/remote_logs.h"
#include "storage/catalog/catalog.h"

namespace trireme {

class StreamLoads {
 public:
  // All must outlive it. `remote`: null where all groups are here.
  StreamLoads(LoadMeter* meter, RemoteLogs* remote, const Replicas* replicas,
              const Catalog* catalog)
      : meter_(meter),
        remote_(remote),
        replicas_(replicas),
        catalog_(catalog) {}

  // Measures the streams from now on, for LoadMeter::kInterest.
  void Look(std::span<const StreamPtr> streams, absl::Time now);

  struct Measured {
    absl::Duration seen;            // By all that have one of its open shards.
    std::vector<ShardLoad> shards;  // As Stream::open.
  };
  // Nothing: some cell has not told its part lately.
  std::optional<Measured> Of(const Stream& stream, absl::Time now) const;
  // For people: Look and Of, with each rate as the average of the time that was
  // seen instead of the whole window. While Of has nothing, `seen` and all
  // rates are zero.
  Measured CurrentRates(const StreamPtr& stream, absl::Time now);

 private:
  // What a cell said of a stream last.
  struct Told {
    absl::Time asked;
    std::optional<absl::Time> answered;
    absl::Duration seen;
    absl::flat_hash_map<ShardIndex, ShardLoad> logs;  // That take something.
  };
  // Answers may come when this is gone.
  struct Elsewhere {
    absl::Mutex mu;
    absl::flat_hash_map<std::pair<size_t, StreamId>, Told> told
        ABSL_GUARDED_BY(mu);
  };

  void Ask(size_t cell, GroupId group, std::span<const StreamPtr> streams,
           absl::Time now);
  static void Take(size_t cell, const v1::NodeReply& answer, absl::Time now,
                   Elsewhere* elsewhere);

  // Set at construction.
  LoadMeter* const meter_;
  RemoteLogs* const remote_;
  const Replicas* const replicas_;
  const Catalog* const catalog_;

  const std::shared_ptr<Elsewhere> elsewhere_ = std::make_shared<Elsewhere>();
};

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_READING_STREAM_LOADS_H_
