#include "server/base/peers/node_calls.h"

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

absl::Status CellUnreachable(GroupId group, absl::string_view why) {
  return MakeError(ErrorReason::kNoLeader,
                   absl::StrCat("cannot reach replication group ",
                                group.value(), " in another cell: ", why));
}

}  // namespace

Task<absl::StatusOr<std::string>> AskNode(Transport* transport, NodeId node,
                                          std::string question,
                                          RequestContext context) {
  const auto begin = [&](Resume<absl::StatusOr<std::string>> resume) {
    transport->Ask(node, std::move(question), context.TimeLeft(),
                   std::move(resume));
  };
  co_return co_await Suspend<absl::StatusOr<std::string>>(begin);
}

Task<absl::StatusOr<v1::NodeReply>> NodeCalls::Send(
    v1::NodeCall call, RequestContext context) const {
  const GroupId group(call.group());
  const std::string question = call.SerializeAsString();
  const absl::Duration try_max =
      call.has_read() && call.fresh() && replicas_->HasGroup(group)
          ? kOwnCellReadMax
          : absl::InfiniteDuration();
  for (int tries = 0;; ++tries) {
    if (!replicas_->HasGroup(group) &&
        replicas_->StalenessOf(group) > kCellDownAfter) {
      co_return CellUnreachable(group,
                                "that cell is unreachable or has no quorum");
    }
    const NodeId node = WhoHas(group, tries);
    absl::StatusOr<std::string> told;
    if (node == NodeId()) {
      told = absl::UnavailableError("no node is known to host the group");
    } else {
      told =
          co_await AskNode(transport_, node, question, context.Within(try_max));
    }
    if (told.ok()) {
      v1::NodeReply reply;
      if (reply.ParseFromString(*told)) co_return reply;
      co_return absl::DataLossError(
          "malformed response from a node in another cell");
    }
    if (!IsWorthAskingAgain(told.status())) co_return told.status();
    // Nothing is written by what is asked here.
    if (context.TimeLeft() <= kAskAgain)
      co_return CellUnreachable(group, told.status().message());
    co_await timers_->Sleep(kAskAgain);
  }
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
