// KnownReports has this node's own report, and the newest one of every node
// that it has heard.
//
// Owned by the GroupLoop; thread-safe. Nothing survives a crash.
#ifndef TRIREME_REPLICATION_KNOWN_REPORTS_H_
#define TRIREME_REPLICATION_KNOWN_REPORTS_H_

#include <memory>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/container/flat_hash_map.h"
#include "absl/functional/function_ref.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "replication/node_report.h"
#include "storage/base/ids.h"

namespace trireme {

class KnownReports {
 public:
  explicit KnownReports(NodeId self) : self_(self) {}

  void ChangeOwn(absl::FunctionRef<void(NodeReport&)> change);
  // All times are monotonic.
  void Hear(NodeId from, std::shared_ptr<const NodeReport> report,
            absl::Duration now);

  // Calls `read` with the node's report, unless there is none.
  void Read(NodeId node, absl::FunctionRef<void(const NodeReport&)> read) const;
  absl::Duration FastestLogWrite() const;
  // This node comes first.
  std::vector<KnownNode> All(absl::Duration now) const;

 private:
  struct Heard {
    std::shared_ptr<const NodeReport> report;
    absl::Duration at;
  };

  const NodeId self_;

  mutable absl::Mutex mu_;
  NodeReport own_ ABSL_GUARDED_BY(mu_);
  absl::flat_hash_map<NodeId, Heard> heard_ ABSL_GUARDED_BY(mu_);
};

}  // namespace trireme

#endif  // TRIREME_REPLICATION_KNOWN_REPORTS_H_
