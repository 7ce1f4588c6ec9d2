#include "storage/tier/tier_store.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "storage/base/clock.h"
#include "storage/base/crc32c.h"
#include "storage/base/errors.h"
#include "storage/base/machine.h"
#include "storage/base/status_macros.h"
#include "storage/tier/tier_frame.h"

namespace trireme {
namespace {

constexpr char kMarkerExtension[] = ".marker";
constexpr absl::string_view kReplacementPrefix = "replace-";
constexpr size_t kTierPartBytes = 8U << 20;
// For a frame or the marker, including the retries.
constexpr absl::Duration kTierCallTimeout = absl::Seconds(20);

}  // namespace

TierOptions TierOptions::At(std::string location) {
  return {.open = [location = std::move(location)](ObjectStoreOptions options) {
    options.must_exist = true;
    return ObjectStore::Open(location, std::move(options));
  }};
}

TierStore::TierStore(const TierOptions* options, std::function<bool()> stops,
                     std::function<void(const absl::Status&)> on_retry)
    : options_(options),
      stops_(std::move(stops)),
      on_retry_(std::move(on_retry)) {}

absl::Status TierStore::Open() {
  if (store_ != nullptr) return absl::OkStatus();
  ObjectStoreOptions options;
  options.part_bytes = kTierPartBytes;
  options.stops = [this] {
    return stops_() || Machine::Current().clock()->MonotonicNow() > deadline_;
  };
  options.on_retry = [this](const absl::Status& failure) {
    last_failure_ = failure;
    if (on_retry_ != nullptr) on_retry_(failure);
  };
  ASSIGN_OR_RETURN(store_, options_->open(std::move(options)));
  return absl::OkStatus();
}

std::string TierStore::NameInStore(absl::string_view name) const {
  return absl::StrCat(options_->cluster_id, "/", name);
}

template <typename Call>
auto TierStore::WithDeadline(Call call) {
  deadline_ = Machine::Current().clock()->MonotonicNow() + kTierCallTimeout;
  last_failure_ = absl::OkStatus();
  auto result = call();
  deadline_ = absl::InfiniteDuration();
  if (!absl::IsCancelled(result.status()) || stops_()) return result;
  if (last_failure_.ok()) {
    last_failure_ = absl::UnavailableError(
        absl::StrCat(store_->PathOf(""), " has not responded within ",
                     absl::FormatDuration(kTierCallTimeout)));
  }
  return decltype(result)(last_failure_);
}

absl::StatusOr<SmallObject> TierStore::GetUnchecked(
    const std::string& extension) {
  RETURN_IF_ERROR(Open());
  return WithDeadline(
      [&] { return store_->Get(options_->cluster_id + extension); });
}

// The right store may have come back just before the check, so an absence
// counts only between two checks.
absl::StatusOr<SmallObject> TierStore::GetSidecar(
    const std::string& extension) {
  ASSIGN_OR_RETURN(SmallObject object, GetUnchecked(extension));
  RETURN_IF_ERROR(CheckMarker());
  if (!object.version.empty()) return object;
  ASSIGN_OR_RETURN(object, GetUnchecked(extension));
  RETURN_IF_ERROR(CheckMarker());
  return object;
}

absl::Status TierStore::ReplaceSidecar(const std::string& extension,
                                       const std::string& version,
                                       const std::string& bytes) {
  RETURN_IF_ERROR(Open());
  const auto replace = [&]() -> absl::StatusOr<bool> {
    RETURN_IF_ERROR(
        store_->Replace(options_->cluster_id + extension, version, bytes));
    return true;
  };
  return WithDeadline(replace).status();
}

std::string TierStore::PathOfSidecar(const std::string& extension) const {
  return store_->PathOf(options_->cluster_id + extension);
}

absl::StatusOr<std::string> TierStore::FindMarker() {
  ASSIGN_OR_RETURN(const SmallObject marker, GetUnchecked(kMarkerExtension));
  // One that an operator has written may end with a newline.
  return std::string(absl::StripAsciiWhitespace(marker.bytes));
}

absl::Status TierStore::CreateMarker(const std::string& text) {
  const absl::Status created = ReplaceSidecar(kMarkerExtension, "", text);
  return absl::IsAborted(created) ? absl::OkStatus() : created;
}

std::string ReplacementMarkerFor(absl::string_view recorded) {
  return absl::StrFormat("%s%08x", kReplacementPrefix, Crc32c(recorded));
}

bool IsReplacementMarker(absl::string_view marker) {
  return absl::StartsWith(marker, kReplacementPrefix);
}

absl::StatusOr<std::string> TierStore::ReadMarker() {
  ASSIGN_OR_RETURN(std::string marker, FindMarker());
  const std::string recorded = options_->recorded_marker();
  if (marker.size() == kTierMarkerBytes &&
      (recorded.empty() || marker == recorded ||
       marker == ReplacementMarkerFor(recorded)))
    return marker;
  return MakeError(
      ErrorReason::kTierUnavailable,
      absl::StrCat("the store is not this cluster's tier, because the marker ",
                   PathOfSidecar(kMarkerExtension),
                   marker.empty() ? " is missing" : " has changed",
                   "; mount the store or correct `tier`, and if it is lost for "
                   "good, see docs/operate/tiering.md#replace-a-lost-tier "
                   "(replacement marker: ",
                   ReplacementMarkerFor(recorded), ")"));
}

absl::StatusOr<std::unique_ptr<ObjectWriter>> TierStore::Create(
    const TierObjectName& name) {
  RETURN_IF_ERROR(Open());
  return store_->Create(NameInStore(name.ToString()));
}

absl::StatusOr<std::string> TierStore::Download(const TierObjectName& name,
                                                const TierFrame& frame) {
  return std::move(DownloadAdjacent(name, {&frame, 1}).front());
}

// As in GetSidecar, corruption counts only between two checks.
std::vector<absl::StatusOr<std::string>> TierStore::DownloadAdjacent(
    const TierObjectName& name, std::span<const TierFrame> frames) {
  const auto is_damaged = [](const absl::StatusOr<std::string>& blocks) {
    return IsTierDamage(blocks.status());
  };
  for (bool is_repeated = false;; is_repeated = true) {
    auto results = DownloadUnchecked(name, frames);
    if (std::ranges::none_of(results, is_damaged)) return results;
    const absl::Status checked = CheckMarker();
    if (!checked.ok()) std::ranges::replace_if(results, is_damaged, checked);
    if (!checked.ok() || is_repeated) return results;
  }
}

std::vector<absl::StatusOr<std::string>> TierStore::DownloadUnchecked(
    const TierObjectName& name, std::span<const TierFrame> frames) {
  using Results = std::vector<absl::StatusOr<std::string>>;
  if (const absl::Status opened = Open(); !opened.ok())
    return Results(frames.size(), opened);
  const uint64_t begin = frames.front().offset;
  const uint64_t end = frames.back().offset + frames.back().stored_bytes;
  absl::StatusOr<std::string> stored = WithDeadline([&] {
    return store_->ReadRange(NameInStore(name.ToString()), begin, end - begin);
  });
  if (stored.ok() ? stored->size() < end - begin
                  : absl::IsOutOfRange(stored.status()))
    stored = absl::DataLossError("it is truncated");
  if (!stored.ok()) return Results(frames.size(), stored.status());
  Results blocks;
  blocks.reserve(frames.size());
  for (const TierFrame& frame : frames) {
    blocks.push_back(ExpandTierFrame(
        frame, frames.size() == 1
                   ? std::exchange(*stored, {})
                   : stored->substr(frame.offset - begin, frame.stored_bytes)));
  }
  return blocks;
}

absl::StatusOr<std::vector<std::string>> TierStore::List(
    const std::string& directory) {
  RETURN_IF_ERROR(Open());
  ASSIGN_OR_RETURN(std::vector<std::string> names,
                   store_->List(NameInStore(directory)));
  const size_t prefix_bytes = NameInStore("").size();
  for (std::string& name : names) name.erase(0, prefix_bytes);
  return names;
}

absl::Status TierStore::ListTraces(const std::string& directory,
                                   std::set<std::string>* names) {
  RETURN_IF_ERROR(Open());
  std::set<std::string> found;
  absl::Status listed = store_->ListTraces(NameInStore(directory), &found);
  const size_t prefix_bytes = NameInStore("").size();
  for (const std::string& name : found)
    names->insert(name.substr(prefix_bytes));
  return listed;
}

absl::Status TierStore::Remove(const std::string& name) {
  RETURN_IF_ERROR(Open());
  return store_->Remove(NameInStore(name));
}

}  // namespace trireme
