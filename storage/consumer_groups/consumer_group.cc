#include "storage/consumer_groups/consumer_group.h"

#include <algorithm>
#include <tuple>

namespace trireme {
namespace {

// The latest arrival time that a sequence number can hold.
constexpr uint64_t kLastRecordSecond = (uint64_t{1} << 36) - 1;

template <typename Rows, typename Changes>
void ApplyRows(const Changes& changes, Rows* rows) {
  for (const auto& [key, row] : changes) {
    if (row.has_value()) {
      rows->insert_or_assign(key, *row);
    } else {
      rows->erase(key);
    }
  }
}

auto ReachOf(const LeasePosition& position) {
  return std::make_tuple(position.kind, position.counter,
                         position.sub_sequence);
}

}  // namespace

bool LeasePosition::IsBehind(const LeasePosition& other) const {
  if (kind < LeasePositionKind::kSequenceNumber) return *this != other;
  return ReachOf(*this) < ReachOf(other);
}

// A checkpoint names the last processed user record, and the size of an
// aggregated record is not known here. So this one names no record: its
// sequence number has the previous counter and the latest time. It sorts after
// every user record with that counter, and before the next counter.
LeasePosition CheckpointBefore(Counter next) {
  if (next == 0) return LeasePosition{LeasePositionKind::kTrimHorizon};
  return LeasePosition{LeasePositionKind::kSequenceNumber, 0, next - 1, 0,
                       kLastRecordSecond};
}

bool CoversWholeRecord(const LeasePosition& position) {
  return position.kind == LeasePositionKind::kSequenceNumber &&
         (position.sub_sequence >= kWholeRecordSubSequence ||
          position.record_s == kLastRecordSecond);
}

bool HasPassed(const LeasePosition& checkpoint, const LeasePosition& record) {
  return ReachOf(checkpoint) >= ReachOf(record) ||
         (checkpoint.counter == record.counter &&
          CoversWholeRecord(checkpoint));
}

bool IsOwner(const GroupUser& user, const GroupOwners& owners) {
  return std::ranges::any_of(owners, [&user](const GroupUser& owner) {
    return owner.name == user.name &&
           (owner.created_ms == 0 || owner.created_ms == user.created_ms);
  });
}

ConsumerGroup ConsumerGroup::WithoutPending() const {
  ConsumerGroup copy;
  copy.name = name;
  copy.settings = settings;
  copy.workers = workers;
  copy.owners = owners;
  for (const auto& [shard, lease] : leases) {
    Lease& kept = copy.leases[shard];
    kept.owner = lease.owner;
    kept.counter = lease.counter;
    kept.next_owner = lease.next_owner;
    kept.checkpoint = lease.checkpoint;
    kept.owner_switches = lease.owner_switches;
    kept.bytes_per_second = lease.bytes_per_second;
    kept.skips = lease.skips;
  }
  return copy;
}

const std::pair<const ConsumerGroupId, ConsumerGroup>* FindGroup(
    const ConsumerGroups& groups, StreamId stream, absl::string_view name) {
  for (auto at = groups.lower_bound({stream, 0});
       at != groups.end() && at->first.stream == stream; ++at) {
    if (at->second.name == name) return &*at;
  }
  return nullptr;
}

void ApplyChange(const ConsumerGroupChange& change, ConsumerGroups* groups) {
  if (change.removed) {
    groups->erase(change.id);
    return;
  }
  if (change.made.has_value()) {
    groups->insert_or_assign(change.id, *change.made);
  }
  const auto found = groups->find(change.id);
  if (found == groups->end()) return;
  ApplyRows(change.workers, &found->second.workers);
  ApplyRows(change.leases, &found->second.leases);
  for (const GroupUser& owner : change.added_owners)
    found->second.owners.push_back(owner);
}

}  // namespace trireme
