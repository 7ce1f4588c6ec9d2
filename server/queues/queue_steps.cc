#include "server/queues/queue_steps.h"

#include <utility>

#include "server/base/api/await.h"
#include "server/base/api/replica_tasks.h"
#include "storage/base/errors.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

constexpr size_t kJournalReadBytes = 4u << 20;

}  // namespace

absl::Status QueueSteps::UpdateRow(RowChange change) {
  return Await(queues_->Update(queue_, std::move(change), NewContext()));
}

ProposalOutcome QueueSteps::Propose(GroupId group,
                                    std::shared_ptr<const ProposalBody> body) {
  return Await(trireme::Propose(replicas_, {group, std::move(body), kTimeout}));
}

absl::Status QueueSteps::AwaitFresh(const std::vector<LogPlace>& places) const {
  return Await(logs_->AwaitFresh(places, NewContext()));
}

absl::Status QueueSteps::Read(const LogPlace& place, TakeBatch take) {
  RETURN_IF_ERROR(AwaitFresh({place}));
  Counter next = 0;
  while (true) {
    std::vector<std::pair<Counter, std::string>> blocks;
    ShardState at;
    std::string expanded;
    const auto keep = [&](const StoredBlock& stored) -> absl::StatusOr<bool> {
      ASSIGN_OR_RETURN(const BlockView block, stored.Expand(&expanded));
      blocks.emplace_back(block.id.first + block.record_count, block.batch);
      return true;
    };
    ASSIGN_OR_RETURN(const bool is_whole,
                     logs_->TryRead(place, next, kJournalReadBytes,
                                    /*horizon_ms=*/0, keep, &at));
    // Without its seal, the end of what is here need not be the journal's end.
    if (!at.exists || !at.end.has_value()) {
      return MakeError(ErrorReason::kNoLeader,
                       "this node's copy of the queue's journal is incomplete");
    }
    if (!is_whole) continue;
    if (blocks.empty()) return absl::OkStatus();
    for (const auto& [after, batch] : blocks) {
      RETURN_IF_ERROR(take(batch));
      next = after;
    }
  }
}

}  // namespace trireme
