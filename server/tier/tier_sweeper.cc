#include "server/tier/tier_sweeper.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/strip.h"
#include "storage/base/machine.h"
#include "storage/base/status_macros.h"
#include "storage/shards/retention.h"

namespace trireme {
namespace {

constexpr size_t kUnlistedChecksMax = 100;
// A bucket may refuse to delete thousands of versions for months, and trying
// them all would hold up the uploads.
constexpr size_t kTraceFailuresMax = 10;

// Keeps the first error, but any other before a TracesRemainError.
void KeepWorse(const absl::Status& other, absl::Status* status) {
  if (status->ok() ||
      (TracesRemain(*status) && !other.ok() && !TracesRemain(other)))
    *status = other;
}

bool IsStoreInterrupted(const absl::Status& status) {
  return absl::IsUnavailable(status) || absl::IsCancelled(status);
}

// A writer that was killed leaves the file `.NAME.part` in a directory.
std::optional<TierObjectName> ParseListedName(const std::string& listed) {
  const size_t file_at = listed.rfind('/') + 1;
  absl::string_view file = absl::string_view(listed).substr(file_at);
  if (!absl::ConsumePrefix(&file, ".") || !absl::ConsumeSuffix(&file, ".part"))
    return TierObjectName::Parse(listed);
  return TierObjectName::Parse(listed.substr(0, file_at) + std::string(file));
}

}  // namespace

absl::Status TierSweeper::ListStreams(GroupId group,
                                      std::set<StreamPlace>* places) const {
  RETURN_IF_ERROR(store_->CheckMarker());
  ASSIGN_OR_RETURN(const std::vector<std::string> listing,
                   store_->List(TierDirectoryOf(group)));
  std::set<std::string> directories(listing.begin(), listing.end());
  absl::Status traced =
      store_->ListTraces(TierDirectoryOf(group), &directories);
  RETURN_IF_ERROR(store_->CheckMarker());
  for (const std::string& directory : directories) {
    if (const auto place = ParseTierDirectory(directory))
      places->insert(*place);
  }
  for (const auto& [place, totals] : state_->tier().index().totals()) {
    if (place.group == group) places->insert(place);
  }
  return traced;
}

absl::Status TierSweeper::Sweep(const StreamPlace& place) const {
  RETURN_IF_ERROR(store_->CheckMarker());
  // In this order, the listing has all of these objects, and the catalog knows
  // the stream of any object in the listing.
  ASSIGN_OR_RETURN(const std::vector<TierObjectId> registered,
                   state_->tier().index().List(place));
  ASSIGN_OR_RETURN(const std::vector<std::string> listing,
                   store_->List(TierDirectoryOf(place)));
  std::set<std::string> traces;
  const absl::Status traced =
      store_->ListTraces(TierDirectoryOf(place), &traces);
  ASSIGN_OR_RETURN(const int64_t horizon_ms, ConfirmHorizon(place.stream));
  std::set<TierObjectId> unlisted(registered.begin(), registered.end());
  std::vector<std::string> unregistered;
  for (const std::string& listed : listing) {
    traces.erase(listed);
    const std::optional<TierObjectName> name = ParseListedName(listed);
    if (name.has_value() && unlisted.erase(name->id) == 0)
      unregistered.push_back(listed);
  }
  absl::Status removed =
      RemoveUnwanted(std::move(unregistered), horizon_ms, SIZE_MAX);
  // The same rule keeps the versions of an object that was deleted by mistake.
  if (!IsStoreInterrupted(removed)) {
    KeepWorse(RemoveUnwanted({traces.begin(), traces.end()}, horizon_ms,
                             kTraceFailuresMax),
              &removed);
  }
  KeepWorse(traced, &removed);
  if (!removed.ok() && !TracesRemain(removed)) return removed;
  // An empty store lists nothing and accepts every deletion.
  RETURN_IF_ERROR(store_->CheckMarker());
  RETURN_IF_ERROR(CheckUnlisted(unlisted, horizon_ms));
  return removed;
}

absl::Status TierSweeper::RemoveUnwanted(std::vector<std::string> names,
                                         int64_t horizon_ms,
                                         size_t failures_max) const {
  absl::Status outcome;
  size_t failures = 0;
  for (size_t i = 0; i < names.size() && failures < failures_max; ++i) {
    // Locks end with the oldest object first. After a failure the order is
    // random, so that every name gets its turn in some sweep.
    if (failures > 0) {
      const uint64_t random = Machine::Current().RandomBits();
      std::swap(names[i], names[i + random % (names.size() - i)]);
    }
    const std::optional<TierObjectName> name = ParseListedName(names[i]);
    if (!name.has_value()) continue;
    ASSIGN_OR_RETURN(const bool is_unwanted, IsUnwanted(*name, horizon_ms));
    if (!is_unwanted) continue;
    // One object that cannot be deleted must not keep the others.
    absl::Status removed = store_->Remove(names[i]);
    if (IsStoreInterrupted(removed)) return removed;
    failures += TracesRemain(removed);
    KeepWorse(removed, &outcome);
  }
  return outcome;
}

absl::StatusOr<int64_t> TierSweeper::ConfirmHorizon(StreamId id) const {
  // As in RemovalClock::Confirm.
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
