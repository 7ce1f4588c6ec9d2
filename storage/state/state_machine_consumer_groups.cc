// StateMachine's side of consumer groups: their rows, in the store and in
// memory (docs/internals/decisions/0010).
#include <utility>

#include "storage/base/status_macros.h"
#include "storage/consumer_groups/consumer_group_commands.h"
#include "storage/consumer_groups/consumer_group_rows.h"
#include "storage/state/state_machine.h"
#include "trireme/internal/group_commands.pb.h"

namespace trireme {

ApplyResult StateMachine::ApplyToConsumerGroups(
    LogIndex index, const v1::GroupCommand& command) {
  ConsumerGroupsDecision decision =
      DecideConsumerGroups({leases_.groups(), catalog_, index}, command);
  PutConsumerGroups(std::move(decision.changes));
  ApplyResult result;
  result.status = std::move(decision.status);
  result.reply = std::move(decision.reply);
  return result;
}

void StateMachine::PutConsumerGroups(std::vector<ConsumerGroupChange> changes) {
  for (ConsumerGroupChange& change : changes) {
    PutConsumerGroupRows(RowChangesOf(leases_.groups(), change));
    consumer_group_changes_.push_back(std::move(change));
  }
}

void StateMachine::PutConsumerGroupRows(
    std::span<const ConsumerGroupRowChange> rows) {
  for (const ConsumerGroupRowChange& change : rows) {
    if (change.row.has_value()) {
      batch_.Put(*store_->tables(), change.key, *change.row);
    } else {
      batch_.Delete(*store_->tables(), change.key);
    }
  }
}

void StateMachine::InstallConsumerGroups(const ConsumerGroups& installed) {
  for (const auto& [id, group] : leases_.groups()) {
    PutConsumerGroupRows(
        RowChangesOf(leases_.groups(), {id, /*removed=*/true}));
  }
  PutConsumerGroupRows(RowsOf(installed));
  installed_consumer_groups_ = installed;
}

void StateMachine::PublishConsumerGroups() {
  if (installed_consumer_groups_.has_value()) {
    leases_.Replace(*std::exchange(installed_consumer_groups_, {}));
  }
  leases_.Publish(consumer_group_changes_);
}

}  // namespace trireme
