#include "storage/catalog/account_settings.h"

#include <algorithm>

#include "trireme/internal/command.pb.h"

namespace trireme {
namespace {

constexpr absl::Duration kCommitmentMin = absl::Hours(24);

}  // namespace

BillingCommitment AsOf(BillingCommitment commitment, absl::Time now) {
  if (commitment.status == CommitmentStatus::kEnding &&
      commitment.earliest_end <= now) {
    commitment.status = CommitmentStatus::kDisabled;
    commitment.ended = commitment.earliest_end;
    commitment.earliest_end.reset();
  }
  return commitment;
}

BillingCommitment Changed(const BillingCommitment& commitment, bool enable,
                          absl::Time now) {
  BillingCommitment changed = AsOf(commitment, now);
  if (enable) {
    if (changed.status == CommitmentStatus::kDisabled) {
      changed.started = now;
      changed.ended.reset();
      changed.earliest_end = now + kCommitmentMin;
    }
    changed.status = CommitmentStatus::kEnabled;
    return changed;
  }
  if (changed.status != CommitmentStatus::kEnabled) return changed;
  if (now < changed.earliest_end) {
    changed.status = CommitmentStatus::kEnding;
    return changed;
  }
  changed.status = CommitmentStatus::kDisabled;
  changed.ended = now;
  changed.earliest_end.reset();
  return changed;
}

AddedGroups MakeAddedGroups(uint32_t until, const GroupFounders& founders) {
  AddedGroups added;
  added.until = until;
  for (const v1::GroupFounder& founder : founders) {
    const NodeId node(founder.node());
    added.founders[node] = founder.incarnation();
    if (!founder.peer_address().empty())
      added.joined[node] = {founder.zone(), founder.peer_address()};
  }
  return added;
}

std::string EncodeAccount(const AccountSettings& account) {
  const BillingCommitment& commitment = account.commitment;
  v1::AccountRow row;
  row.set_commitment_status(static_cast<uint32_t>(commitment.status));
  if (commitment.started) {
    row.set_commitment_started_ms(absl::ToUnixMillis(*commitment.started));
  }
  if (commitment.ended) {
    row.set_commitment_ended_ms(absl::ToUnixMillis(*commitment.ended));
  }
  if (commitment.earliest_end) {
    row.set_commitment_earliest_end_ms(
        absl::ToUnixMillis(*commitment.earliest_end));
  }
  if (account.format_level != 1) row.set_format_level(account.format_level);
  for (const AddedGroups& added : account.added_groups) {
    v1::AddedGroupsRow& groups = *row.add_added_groups();
    groups.set_until(added.until);
    groups.set_state(static_cast<uint32_t>(added.state));
    for (const auto& [node, incarnation] : added.founders) {
      v1::GroupFounder& founder = *groups.add_founders();
      founder.set_node(node.value());
      founder.set_incarnation(incarnation);
      const auto joined = added.joined.find(node);
      if (joined == added.joined.end()) continue;
      founder.set_zone(joined->second.zone);
      founder.set_peer_address(joined->second.peer_address);
    }
  }
  return row.SerializeAsString();
}

absl::StatusOr<AccountSettings> DecodeAccount(absl::string_view bytes) {
  v1::AccountRow row;
  if (!row.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())) ||
      row.commitment_status() > 2) {
    return absl::DataLossError("malformed account settings row");
  }
  AccountSettings account;
  BillingCommitment& commitment = account.commitment;
  commitment.status = static_cast<CommitmentStatus>(row.commitment_status());
  if (row.has_commitment_started_ms()) {
    commitment.started = absl::FromUnixMillis(row.commitment_started_ms());
  }
  if (row.has_commitment_ended_ms()) {
    commitment.ended = absl::FromUnixMillis(row.commitment_ended_ms());
  }
  if (row.has_commitment_earliest_end_ms()) {
    commitment.earliest_end =
        absl::FromUnixMillis(row.commitment_earliest_end_ms());
  }
  account.format_level = std::max(row.format_level(), 1u);
  for (const v1::AddedGroupsRow& groups : row.added_groups()) {
    if (groups.until() > kGroupCountMax)
      return absl::DataLossError(
          "the account settings row has too many replication groups");
    if (groups.state() > static_cast<uint32_t>(CellState::kGone))
      return absl::DataLossError(
          "the account settings row has an unknown cell state");
    account.added_groups.push_back(
        MakeAddedGroups(groups.until(), groups.founders()));
    account.added_groups.back().state = static_cast<CellState>(groups.state());
  }
  return account;
}

}  // namespace trireme
