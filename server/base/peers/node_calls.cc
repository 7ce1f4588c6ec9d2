#include "server/base/peers/node_calls.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "storage/base/errors.h"

namespace trireme {
namespace {

// Before a node is asked again, or the next one.
constexpr absl::Duration kAskAgain = absl::Milliseconds(50);
// Calls to a cell that has been down for so long fail immediately, so that they
// do not occupy the threads that calls to other cells need.
constexpr absl::Duration kCellDownAfter = absl::Seconds(5);
// For a read of records that are corrupt here. A frozen peer also blocks the
// repair, and must leave time for the other one.
constexpr absl::Duration kOwnCellReadMax = absl::Milliseconds(1500);

bool IsWorthAskingAgain(const absl::Status& status) {
  return absl::IsUnavailable(status) || absl::IsDeadlineExceeded(status);
}

}  // namespace

struct NodeCalls::Attempt {
  GroupId group;
  std::string question;
  absl::Duration deadline;  // Monotonic.
  absl::Duration try_max = absl::InfiniteDuration();
  int tries = 0;
  Done done;
};

void NodeCalls::Send(const v1::NodeCall& call, absl::Duration timeout,
                     Done done) const {
  auto attempt = std::make_shared<Attempt>();
  attempt->group = GroupId(call.group());
  attempt->question = call.SerializeAsString();
  attempt->deadline = clock_->MonotonicNow() + timeout;
  if (call.has_read() && call.fresh() && replicas_->HasGroup(attempt->group))
    attempt->try_max = kOwnCellReadMax;
  attempt->done = std::move(done);
  Try(attempt);
}

void NodeCalls::Try(const std::shared_ptr<Attempt>& attempt) const {
  if (!replicas_->HasGroup(attempt->group) &&
      replicas_->StalenessOf(attempt->group) > kCellDownAfter) {
    return attempt->done(MakeError(
        ErrorReason::kNoLeader,
        absl::StrCat(
            "cannot reach replication group ", attempt->group.value(),
            " in another cell: that cell is unreachable or has no quorum")));
  }
  const absl::Duration left = attempt->deadline - clock_->MonotonicNow();
  const NodeId node = WhoHas(attempt->group, attempt->tries++);
  const auto answer = [this, attempt](absl::StatusOr<std::string> told) {
    if (told.ok()) {
      v1::NodeReply message;
      if (message.ParseFromString(*told))
        return attempt->done(std::move(message));
      told =
          absl::DataLossError("malformed response from a node in another cell");
    }
    const bool has_time =
        attempt->deadline - clock_->MonotonicNow() > kAskAgain;
    if (IsWorthAskingAgain(told.status()) && has_time) {
      return timers_->After(kAskAgain, [this, attempt] { Try(attempt); });
    }
    // Nothing is written by what is asked here.
    attempt->done(
        IsWorthAskingAgain(told.status())
            ? MakeError(
                  ErrorReason::kNoLeader,
                  absl::StrCat("cannot reach replication group ",
                               attempt->group.value(),
                               " in another cell: ", told.status().message()))
            : told.status());
  };
  if (node == NodeId())
    return answer(absl::UnavailableError("no node is known to host the group"));
  transport_->Ask(node, attempt->question, std::min(left, attempt->try_max),
                  answer);
}

// Its leader, who has the newest; when that does not answer, all in turn. Not
// this node, which may have begun to lead it since the question was put.
NodeId NodeCalls::WhoHas(GroupId group, int tries) const {
  const NodeId self = replicas_->self();
  const NodeId leader = replicas_->LeaderOf(group);
  if (leader != NodeId() && leader != self && tries % 2 == 0) return leader;
  std::vector<NodeId> nodes = catalog_->cells().NodesOf(group);
  std::erase(nodes, self);
  if (nodes.empty()) return NodeId();
  return nodes[static_cast<size_t>(tries / 2) % nodes.size()];
}

}  // namespace trireme
