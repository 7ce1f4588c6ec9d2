#include "server/tier/tier_marker.h"

#include <algorithm>
#include <optional>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "storage/base/errors.h"
#include "storage/base/machine.h"
#include "storage/base/status_macros.h"
#include "storage/tables/system_tables.h"
#include "trireme/internal/command.pb.h"
#include "trireme/internal/node_rows.pb.h"

namespace trireme {
namespace {

constexpr size_t kLocationChecksMax = 16;

// Of the table that has the marker's row, and of that row. 0: there is none.
struct MarkerRowPlace {
  TableNumber table = 0;
  ItemVersion version = 0;
};

MarkerRowPlace FindMarkerRow(const ItemTableSet& tables) {
  MarkerRowPlace place;
  tables.Read([&](const ItemTables& all) {
    const auto* const table = all.Find(kNodeTable);
    if (table == nullptr) return;
    const StoredItem* const item = FindItem(table->second, kTierMarkerKey);
    place = {table->first, item == nullptr ? 0 : item->version};
  });
  return place;
}

}  // namespace

// The store may be an outdated copy, or have a marker that release 0.4 has
// created while the right one was not mounted.
absl::Status CheckTierLocation(const StateMachine& state, TierStore* store) {
  ASSIGN_OR_RETURN(const std::string marker, store->ReadMarker());
  if (IsReplacementMarker(marker)) return absl::OkStatus();
  size_t missing = 0;
  for (const auto& [place, totals] : state.tier().index().totals()) {
    for (const ShardChange& log : state.shards().List(place.group)) {
      const Counter until = log.record.tiered_until;
      if (log.shard.stream != place.stream || until == 0) continue;
      ASSIGN_OR_RETURN(const std::vector<PlacedFrame> newest,
                       state.tier().index().FramesOf(
                           {{place.group, log.shard}, until - 1, until}, 1));
      if (newest.empty()) continue;
      const absl::Status read =
          store->Download(newest.front().object, newest.front().frame).status();
      if (!absl::IsNotFound(read))
        return absl::IsDataLoss(read) ? absl::OkStatus() : read;
      ++missing;
      break;
    }
    if (missing == kLocationChecksMax) break;
  }
  if (missing == 0) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      "the newest objects of this cluster are not in the store; mount it or "
      "correct `tier`, and if they are lost for good, trim their streams or "
      "see "
      "docs/operate/tiering.md#replace-a-lost-tier (replacement marker: ",
      ReplacementMarkerFor(state.tier_options().recorded_marker()), ")"));
}

absl::StatusOr<std::string> TierMarker::Read() {
  if (!has_had_tier_ && recorded().empty()) RETURN_IF_ERROR(CreateIfFirst());
  ASSIGN_OR_RETURN(std::string marker, store_->ReadMarker());
  has_had_tier_ = true;
  if (has_located_) return marker;
  RETURN_IF_ERROR(CheckTierLocation(*state_, store_));
  has_located_ = true;
  return marker;
}

// Release 0.4 has recorded no marker, so it looks for every other trace of a
// tier too. A new disk has none of its own until it has caught up.
absl::Status TierMarker::CreateIfFirst() {
  ASSIGN_OR_RETURN(const std::string found, store_->FindMarker());
  ASSIGN_OR_RETURN(has_had_tier_, claim_->WasRenewed());
  if (!found.empty() || has_had_tier_) return absl::OkStatus();
  RETURN_IF_ERROR(CatchUpWithLocalGroups());
  if (!recorded().empty()) return absl::OkStatus();
  RETURN_IF_ERROR(CheckAllCellsRespond());
  const auto has_marker = [](const KnownNode& node) {
    return node.report.tier.has_value() && !node.report.tier->marker.empty();
  };
  if (AnyNodeHasObjects() ||
      std::ranges::any_of(replicas_->KnownNodes(), has_marker))
    return absl::OkStatus();
  return store_->CreateMarker(
      absl::StrFormat("%016x", Machine::Current().RandomBits()));
}

absl::Status TierMarker::CatchUpWithLocalGroups() const {
  RETURN_IF_ERROR(groups_.CatchUp(kMetaGroup));
  if (!recorded().empty()) return absl::OkStatus();
  const Cells cells = state_->catalog().cells();
  for (uint32_t number = 1; number < cells.group_count(); ++number) {
    const GroupId group(number);
    if (!cells.NodesOf(group).empty() && replicas_->HasGroup(group))
      RETURN_IF_ERROR(groups_.CatchUp(group));
  }
  return absl::OkStatus();
}

bool TierMarker::AnyNodeHasObjects() const {
  return !state_->tier().index().totals().empty() ||
         std::ranges::any_of(replicas_->KnownNodes(), [](const auto& node) {
           return node.report.tier.has_value() && node.report.tier->objects > 0;
         });
}

// Only a cell's own nodes report its objects. One of them may have
// a new disk.
absl::Status TierMarker::CheckAllCellsRespond() const {
  const std::vector<KnownNode> known = replicas_->KnownNodes();
  const Cells cells = state_->catalog().cells();
  for (uint32_t number = 1; number < cells.group_count(); ++number) {
    const std::vector<NodeId>& nodes = cells.NodesOf(GroupId(number));
    if (nodes.empty() || replicas_->HasGroup(GroupId(number))) continue;
    const auto responds = [&nodes](const KnownNode& node) {
      return node.age <= kSilenceMax &&
             std::ranges::count(nodes, node.report.node) > 0;
    };
    if (2 * std::ranges::count_if(known, responds) > std::ssize(nodes))
      continue;
    return absl::UnavailableError(absl::StrCat(
        "cannot tell whether the store is new, because the nodes of group ",
        number, " are unreachable"));
  }
  return absl::OkStatus();
}

absl::Status TierMarker::Record(const std::string& marker) {
  if (recorded() == marker) return absl::OkStatus();
  RETURN_IF_ERROR(CatchUpWithLocalGroups());
  if (recorded() == marker) return absl::OkStatus();
  if (!IsReplacementMarker(marker)) {
    RETURN_IF_ERROR(CheckAllCellsRespond());
    if (state_->tier().index().totals().empty() && AnyNodeHasObjects()) {
      return absl::UnavailableError(
          "no node that has objects has confirmed the store yet; check their "
          "`tier`, and finish the upgrade");
    }
    // This node may have known no object when it first checked.
    has_located_ = false;
  }
  ASSIGN_OR_RETURN(const std::string current, Read());
  if (current == marker) RETURN_IF_ERROR(WriteRow(marker));
  if (recorded() == marker) return absl::OkStatus();
  return absl::UnavailableError("the store's marker has changed");
}

absl::Status TierMarker::WriteRow(const std::string& marker) const {
  if (FindMarkerRow(state_->tables()).table == 0) {
    v1::Command create;
    create.mutable_tables()->mutable_create_table()->set_name(
        std::string(kNodeTable));
    const absl::Status created = groups_.Propose(kMetaGroup, create);
    if (ReasonOf(created) != ErrorReason::kResourceInUse)
      RETURN_IF_ERROR(created);
    RETURN_IF_ERROR(groups_.CatchUp(kMetaGroup));
  }
  // In this order, it never overwrites a marker that it has not seen.
  const MarkerRowPlace place = FindMarkerRow(state_->tables());
  if (!recorded().empty() && marker != ReplacementMarkerFor(recorded()))
    return absl::OkStatus();
  v1::TierMarkerRow row;
  row.set_cluster_id(state_->tier_options().cluster_id);
  row.set_marker(marker);
  v1::Command command;
  v1::ItemWrite& write =
      *command.mutable_tables()->mutable_write_items()->add_writes();
  write.set_table(place.table);
  write.set_key(std::string(kTierMarkerKey));
  write.set_version(place.version);
  write.set_put(row.SerializeAsString());
  RETURN_IF_ERROR(groups_.Propose(kMetaGroup, command));
  return groups_.CatchUp(kMetaGroup);
}

}  // namespace trireme
