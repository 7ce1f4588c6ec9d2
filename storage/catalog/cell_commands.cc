#include "storage/catalog/cell_commands.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "storage/catalog/cell_use.h"
#include "trireme/internal/command.pb.h"

namespace trireme {

bool ChangesCells(const v1::Command& command) {
  return command.has_add_groups() || command.has_set_cell_state();
}

CatalogDecision AddGroups(const CatalogState& state,
                          const v1::AddGroupsCommand& command) {
  CatalogDecision decision;
  // Come again.
  if (state.group_count == command.after()) return decision;
  if (state.group_count != command.before()) {
    return Refuse(
        ErrorReason::kResourceInUse,
        absl::StrCat(
            "the number of replication groups for shards has just changed to ",
            state.group_count - 1, "; retry if you still need more"));
  }
  if (command.after() < command.before() || command.after() > kGroupCountMax) {
    return Refuse(
        ErrorReason::kLimitExceeded,
        absl::StrCat(
            "cannot change the number of replication groups for shards to ",
            int64_t{command.after()} - 1, ": it must be between the current ",
            command.before() - 1, " and the limit of ", kGroupCountMax - 1));
  }
  AccountSettings account = state.catalog.account();
  account.added_groups.push_back(
      MakeAddedGroups(command.after(), command.founders()));
  decision.account = std::move(account);
  return decision;
}

CatalogDecision SetCellState(const CatalogState& state,
                             const v1::SetCellStateCommand& command) {
  AccountSettings account = state.catalog.account();
  std::vector<AddedGroups>& added = account.added_groups;
  uint32_t cell = 1;
  const auto found =
      std::find_if(added.begin(), added.end(), [&](const AddedGroups& groups) {
        return !groups.joined.empty() && ++cell == command.cell();
      });
  if (command.cell() == 1) {
    return Refuse(
        ErrorReason::kInvalidArgument,
        "cell 1 cannot be drained or removed, because it hosts the meta group");
  }
  if (found == added.end()) {
    return Refuse(
        ErrorReason::kResourceNotFound,
        absl::StrCat("cell ", command.cell(),
                     " not found; the highest cell number is ", cell));
  }
  const auto wanted = static_cast<CellState>(command.state());
  CatalogDecision decision;
  if (found->state == wanted) return decision;
  if (!HasNodes(found->state)) {
    return Refuse(ErrorReason::kResourceNotFound,
                  absl::StrCat("cell ", command.cell(), " has been removed"));
  }
  if ((found->state == CellState::kLeaves) != (wanted == CellState::kGone)) {
    return Refuse(
        ErrorReason::kResourceInUse,
        absl::StrCat(
            "cell ", command.cell(),
            wanted == CellState::kGone
                ? " has not started to hand over its replication groups"
                : " is handing over its replication groups; wait until that "
                  "has finished"));
  }
  if (wanted == CellState::kRemoved) {
    absl::Status may = CheckUnused(state.catalog, command.cell() - 1);
    if (!may.ok()) return Refuse(std::move(may));
  }
  found->state = wanted;
  decision.account = std::move(account);
  return decision;
}

}  // namespace trireme
