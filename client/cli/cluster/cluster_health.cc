#include "client/cli/cluster/cluster_health.h"

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "client/cli/output/progress.h"

namespace trireme::cli {
namespace {

constexpr absl::Duration kAskAgain = absl::Milliseconds(200);

}  // namespace

std::vector<v1::Problem> ProblemsOf(const v1::GetClusterStatusResponse& status,
                                    const HealthScope& scope) {
  std::vector<v1::Problem> problems;
  const v1::ProblemList found =
      FindProblems(status, absl::Now(), scope.lag_max);
  for (const v1::Problem& problem : status.problems().items()) {
    if (problem.kind() != kReplicaLagProblem) problems.push_back(problem);
  }
  for (const v1::Problem& problem : found.items()) {
    if (problem.kind() == kReplicaLagProblem) problems.push_back(problem);
  }
  // Such a check must not hold up the restarts that end these problems.
  if (scope.only_answering || scope.only_nodes) {
    std::erase_if(problems, [](const v1::Problem& problem) {
      return problem.kind() == kProducersProblem ||
             problem.kind() == kUnprotectedProblem;
    });
  }
  if (!scope.only_answering) return problems;
  std::erase_if(problems, [&](const v1::Problem& problem) {
    // Either node may be the cause of these two.
    return problem.kind() == kConnectionProblem ||
           problem.kind() == kClockProblem ||
           (problem.node_id() != 0 &&
            problem.node_id() != status.answered_by());
  });
  return problems;
}

std::vector<std::string> ClusterTroubles(
    const v1::GetClusterStatusResponse& status, const HealthScope& scope) {
  std::vector<std::string> troubles;
  if (!status.has_problems()) {
    troubles.push_back(
        "the responding node does not report problems; upgrade it to release "
        "0.4 or later");
  }
  for (const v1::Problem& problem : ProblemsOf(status, scope)) {
    if (!problem.warning()) troubles.push_back(problem.message());
  }
  return troubles;
}

std::string FindUnhealthy(const v1::GetClusterStatusResponse& status,
                          absl::Duration waited, const HealthScope& scope) {
  const std::vector<std::string> troubles =
      ClusterTroubles(status, scope.Awaited());
  if (!troubles.empty()) return troubles.front();
  if (scope.only_answering) return "";
  for (const v1::NodeStatus& node : status.nodes()) {
    if (absl::Milliseconds(node.last_report_age_ms()) > waited)
      return absl::StrCat("node ", node.node_id(), " has not reported yet");
  }
  return "";
}

AwaitedCluster AwaitCluster(
    Session& session, client::Client& client, const std::string& label,
    absl::FunctionRef<std::string(const v1::GetClusterStatusResponse&)>
        find_missing) {
  const absl::Time deadline = absl::Now() + session.timeout;
  Progress progress(session.console(), label, 0);
  while (true) {
    AwaitedCluster now{client.GetClusterStatus(), ""};
    now.missing = now.status.ok() ? find_missing(*now.status)
                                  : std::string(now.status.status().message());
    if (now.missing.empty()) return now;
    progress.Update(0, now.missing);
    if (absl::Now() >= deadline || !session.interrupt().WaitFor(kAskAgain)) {
      return now;
    }
  }
}

}  // namespace trireme::cli
