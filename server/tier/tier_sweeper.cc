#include "server/tier/tier_sweeper.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/strip.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

constexpr size_t kUnlistedChecksMax = 100;

// A writer that was killed leaves the file `.NAME.part` in a directory.
std::optional<TierObjectName> ParseListedName(const std::string& listed) {
  const size_t file_at = listed.rfind('/') + 1;
  absl::string_view file = absl::string_view(listed).substr(file_at);
  if (!absl::ConsumePrefix(&file, ".") || !absl::ConsumeSuffix(&file, ".part"))
    return TierObjectName::Parse(listed);
  return TierObjectName::Parse(listed.substr(0, file_at) + std::string(file));
}

}  // namespace

absl::StatusOr<std::set<StreamPlace>> TierSweeper::ListStreams(
    GroupId group) const {
  RETURN_IF_ERROR(store_->CheckMarker());
  ASSIGN_OR_RETURN(const std::vector<std::string> directories,
                   store_->List(TierDirectoryOf(group)));
  RETURN_IF_ERROR(store_->CheckMarker());
  std::set<StreamPlace> places;
  for (const std::string& directory : directories) {
    if (const auto place = ParseTierDirectory(directory)) places.insert(*place);
  }
  for (const auto& [place, totals] : state_->tier().index().totals()) {
    if (place.group == group) places.insert(place);
  }
  return places;
}

absl::Status TierSweeper::Sweep(const StreamPlace& place) const {
  RETURN_IF_ERROR(store_->CheckMarker());
  // In this order, the listing has all of these objects, and the catalog knows
  // the stream of any object in the listing.
  ASSIGN_OR_RETURN(const std::vector<TierObjectId> registered,
                   state_->tier().index().List(place));
  ASSIGN_OR_RETURN(const std::vector<std::string> listing,
                   store_->List(TierDirectoryOf(place)));
  ASSIGN_OR_RETURN(const int64_t horizon_ms, ConfirmHorizon(place.stream));
  std::set<TierObjectId> unlisted(registered.begin(), registered.end());
  absl::Status removed;
  for (const std::string& listed : listing) {
    const std::optional<TierObjectName> name = ParseListedName(listed);
    if (!name.has_value() || unlisted.erase(name->id) > 0) continue;
    ASSIGN_OR_RETURN(const bool is_unwanted, IsUnwanted(*name, horizon_ms));
    // One object that cannot be deleted must not keep the others.
    if (is_unwanted) removed.Update(store_->Remove(listed));
    if (absl::IsUnavailable(removed) || absl::IsCancelled(removed)) break;
  }
  RETURN_IF_ERROR(removed);
  // An empty store lists nothing and accepts every deletion.
  RETURN_IF_ERROR(store_->CheckMarker());
  return CheckUnlisted(unlisted, horizon_ms);
}

absl::StatusOr<int64_t> TierSweeper::ConfirmHorizon(StreamId id) const {
  // As in Node::ConfirmedRemovalTime.
  const ExpiryTime before = clock_->ExpiryNow();
  RETURN_IF_ERROR(groups_.CatchUp(kMetaGroup));
  const auto stream = state_->catalog().Find(id);
  if (stream == nullptr || stream->status == StreamStatus::kDeleting)
    return LogHorizons::kAllIsDead;
  return stream->TrimHorizonMs(
      ExpiryTime::Earlier(before, clock_->ExpiryNow()).Before(kExpirySlack));
}

// The lack of a row is never enough. This replica may lag, and the registration
// may be on its way.
absl::StatusOr<bool> TierSweeper::IsUnwanted(const TierObjectName& name,
                                             int64_t horizon_ms) const {
  const TierIndex& index = state_->tier().index();
  ASSIGN_OR_RETURN(const std::optional<TierObject> row, index.Find(name.id));
  if (row.has_value()) return false;
  if (name.id.end_ms <= horizon_ms) return true;
  return index.IsSuperseded(name);
}

// The cache remembers the downloads that fail, which is what the node reports.
absl::Status TierSweeper::CheckUnlisted(const std::set<TierObjectId>& unlisted,
                                        int64_t horizon_ms) const {
  std::vector<PlacedFrame> frames;
  for (const TierObjectId& id : unlisted) {
    if (id.end_ms <= horizon_ms) continue;
    ASSIGN_OR_RETURN(const std::optional<TierObject> object,
                     state_->tier().index().Find(id));
    if (!object.has_value()) continue;
    const TierRange& range = object->ranges.front();
    frames.push_back({object->name(), range.log, range.frames.front()});
    if (frames.size() == kUnlistedChecksMax) break;
  }
  state_->tier().cache()->ReadAhead(frames, /*depth=*/0);
  return absl::OkStatus();
}

}  // namespace trireme
