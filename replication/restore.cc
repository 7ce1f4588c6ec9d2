#include "replication/restore.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "proto/common/check.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

raft::Entry EntryFrom(const ReplayedGroup::EntryHeader& header) {
  raft::Entry entry;
  entry.index = header.index;
  entry.term = header.term;
  entry.type = static_cast<raft::EntryType>(header.type);
  entry.payload_crc = header.payload_crc;
  entry.payload_bytes = header.payload_bytes;
  return entry;
}

using Headers = std::vector<ReplayedGroup::EntryHeader>;

// Entries that an installed state replaced may have stayed in the log, with
// what was written since behind them: releases up to 0.1 did not always write
// the entries that had taken their place. They are committed by the state, not
// by the log, so those that may be others are left out.
Headers::const_iterator FirstOwn(const Headers& entries,
                                 const AppliedPosition& applied) {
  const LogIndex own = std::min(applied.installed + 1, applied.index);
  const LogIndex first = entries.front().index;
  return entries.begin() + (own > first ? own - first : 0);
}

}  // namespace

raft::Membership MembershipOf(const AppliedPosition& applied) {
  if (applied.membership == nullptr) return {};
  absl::StatusOr<raft::Membership> membership =
      raft::DecodeMembership(*applied.membership);
  CHECK(membership.ok(), membership.status().ToString());
  return *std::move(membership);
}

RestoredGroup RestoreGroup(const ReplayedGroup& replayed,
                           const AppliedPosition& applied) {
  RestoredGroup restored;
  raft::Restored& core = restored.core;
  core.hard_state = {replayed.hard_state.term, replayed.hard_state.vote,
                     replayed.hard_state.recovering};
  // What is applied is committed, and its log may be gone: an installed state
  // is ahead of the log, and a trimmed log begins anywhere below it.
  core.base_index = core.applied = applied.index;
  core.base_term = applied.term;
  core.membership = MembershipOf(applied);
  const auto& entries = replayed.entries;
  const LogIndex end = entries.empty() ? replayed.trim : entries.back().index;
  if (entries.empty() || end < applied.index) {
    // Entries are applied only once they are durable here. So a log that ends
    // below what its entries built has lost them; only a state that was
    // installed may be ahead.
    restored.damaged = end < applied.index && applied.installed < applied.index;
    return restored;
  }
  if (entries.front().index > applied.index + 1) {
    restored.damaged = true;
    return restored;
  }
  auto first = entries.begin();
  if (first->index <= applied.index) {
    const auto at_applied = first + (applied.index - first->index);
    if (at_applied->term != applied.term) {
      // A tail from before an installed state; the state replaced it. But what
      // may follow the state was perhaps written after it (see FirstOwn), and
      // vouched for.
      const auto next = at_applied + 1;
      restored.obsolete = true;
      restored.damaged = next != entries.end() && next->term >= applied.term;
      return restored;
    }
    first = FirstOwn(entries, applied);
    // The first entry's predecessor is trimmed and its term forgotten; the
    // first entry itself takes its place as the base.
    if (first->index == 1) {
      core.base_index = core.base_term = 0;
    } else {
      core.base_index = first->index;
      core.base_term = first->term;
      ++first;
    }
  }
  for (; first != entries.end(); ++first) {
    core.entries.push_back(EntryFrom(*first));
  }
  return restored;
}

absl::Status CheckPromises(const Replay& replay, const ReplicatedState& state,
                           uint32_t group_count) {
  RETURN_IF_ERROR(replay.damage);
  for (uint32_t i = 0; i < group_count; ++i) {
    const auto group = replay.groups.find(GroupId(i));
    if (group == replay.groups.end()) continue;
    const AppliedPosition applied = state.Applied(GroupId(i));
    if (RestoreGroup(group->second, applied).damaged) {
      return absl::DataLossError(
          absl::StrCat("the log of group ", i,
                       " does not continue from its stored state at index ",
                       applied.index, ": synced entries are missing"));
    }
  }
  return absl::OkStatus();
}

}  // namespace trireme
