#include "replication/known_reports.h"

#include <algorithm>
#include <utility>

namespace trireme {

void KnownReports::ChangeOwn(absl::FunctionRef<void(NodeReport&)> change) {
  absl::MutexLock lock(&mu_);
  change(own_);
}

void KnownReports::Hear(NodeId from, std::shared_ptr<const NodeReport> report,
                        absl::Duration now) {
  absl::MutexLock lock(&mu_);
  Heard& heard = heard_[from];
  // A machine that was replaced may be back: the newer one is the node.
  const bool is_replaced = heard.report != nullptr &&
                           report->incarnation != 0 &&
                           report->incarnation < heard.report->incarnation;
  if (!is_replaced) heard = {std::move(report), now};
}

void KnownReports::Read(NodeId node,
                        absl::FunctionRef<void(const NodeReport&)> read) const {
  absl::MutexLock lock(&mu_);
  if (node == self_) return read(own_);
  const auto heard = heard_.find(node);
  if (heard != heard_.end()) read(*heard->second.report);
}

absl::Duration KnownReports::FastestLogWrite() const {
  absl::MutexLock lock(&mu_);
  absl::Duration fastest = own_.log_write_time;
  for (const auto& [peer, heard] : heard_)
    fastest = std::min(fastest, heard.report->log_write_time);
  return fastest;
}

std::vector<KnownNode> KnownReports::All(absl::Duration now) const {
  absl::MutexLock lock(&mu_);
  std::vector<KnownNode> known;
  known.reserve(heard_.size() + 1);
  known.push_back({own_, absl::ZeroDuration()});
  known.front().report.node = self_;
  for (const auto& [node, heard] : heard_)
    known.push_back({*heard.report, now - heard.at});
  return known;
}

}  // namespace trireme
