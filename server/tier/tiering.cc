#include "server/tier/tiering.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "storage/base/errors.h"
#include "storage/base/logging.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

constexpr absl::Duration kTierRoundPeriod = absl::Seconds(1);
// A running copy of this node renews its claim within this many periods.
constexpr int kPeriodsBeforeClaim = 3;
constexpr absl::Duration kTierRecheckPeriod = absl::Seconds(10);
constexpr int kSurveysPerWindow = 4;
constexpr absl::Duration kTierSweepPeriod = absl::Hours(24);
// Each failed upload may leave an object until a later one succeeds.
constexpr absl::Duration kTierBackoffMax = absl::Minutes(5);
// A directory on a server that is gone can block a call without limit.
constexpr absl::Duration kTierStepMax = absl::Minutes(10);
constexpr absl::Duration kProbeBackoffMax = absl::Seconds(10);

// The wall clock may also be set back.
bool HasPassed(absl::Duration period, absl::Time since, absl::Time now) {
  return absl::AbsDuration(now - since) >= period;
}

bool LacksMarker(const absl::Status& status) {
  return ReasonOf(status) == ErrorReason::kTierUnavailable;
}

}  // namespace

Tiering::Tiering(StateMachine* state, Replicas* replicas, const Clock* clock,
                 TierClaim::Disk disk, absl::Duration probe_period)
    : state_(state),
      replicas_(replicas),
      clock_(clock),
      started_(clock->MonotonicNow()),
      probe_period_(std::clamp(state->tier_options().local_retention,
                               kTierRoundPeriod, probe_period)),
      store_(
          &state->tier_options(),
          [this] { return stop_.WaitFor(absl::ZeroDuration()); },
          [this](const absl::Status& failure) { Note(task_, failure); }),
      claim_(&store_, replicas->self(), std::move(disk)),
      store_marker_(state, replicas, &stop_, &store_, &claim_),
      uploader_(state, {replicas, &stop_}, &store_),
      sweeper_(state, {replicas, &stop_}, clock, &store_),
      next_probe_(started_),
      next_recheck_(started_),
      stepped_at_(started_) {}

void Tiering::Start(const std::string& thread_name) {
  if (!state_->tier_options().is_configured()) {
    if (state_->tier().index().totals().empty()) return;
    return LogError(
        "some records have moved to an object store, and this node cannot read "
        "them without `tier` in its configuration");
  }
  thread_ = Machine::Current().StartThread(thread_name, [this] {
    for (absl::Duration pause; !stop_.WaitFor(pause);) pause = RunRound();
  });
}

void Tiering::Stop() {
  stop_.Set();
  thread_.reset();
}

absl::Duration Tiering::RunRound() {
  if (clock_->MonotonicNow() >= next_probe_ && MayRun(Task::kProbe)) Probe();
  RecheckDownloads();
  const bool has_store = !IsFailing(Task::kProbe);
  task_ = Task::kAgree;
  Note(Task::kAgree, has_store ? AgreeOnStore() : absl::OkStatus());
  const bool is_ready = has_store && !IsFailing(Task::kAgree);
  const std::set<GroupId> led = LedGroups();
  const absl::Time now = clock_->WallNow();
  const bool may_upload = is_ready && MayRun(Task::kUpload);
  bool has_more = false;
  if (led != surveyed_ || (may_upload && has_backlog_) || IsSurveyDue(now)) {
    surveyed_ = led;
    surveyed_at_ = now;
    task_ = Task::kUpload;
    const absl::StatusOr<bool> is_left = UploadDue(led, may_upload);
    has_backlog_ = is_left.value_or(true);
    has_more = may_upload && is_left.value_or(false);
    if (may_upload || !is_left.ok()) Note(Task::kUpload, is_left.status());
    if (!is_left.ok()) next_probe_ = started_;
  }
  unswept_.merge(state_->expiry().TakeShrunkStreams());
  ForgetOtherGroups(led);
  task_ = Task::kSweep;
  if (has_store && !renewal_.has_value()) AwaitClaim(is_ready);
  if (has_store) RenewClaim();
  if (is_ready && renewal_.has_value() && MayRun(Task::kSweep)) {
    const absl::Status swept = renewal_->ok() ? SweepDue(led) : *renewal_;
    Note(Task::kSweep, swept);
    if (LacksMarker(swept)) next_probe_ = started_;
  }
  return has_more ? absl::ZeroDuration() : kTierRoundPeriod;
}

bool Tiering::IsSurveyDue(absl::Time now) const {
  if (HasPassed(uploader_.window() / kSurveysPerWindow, surveyed_at_, now))
    return true;
  // A restore writes records that are due immediately, and may fill the disks.
  const Catalog& catalog = state_->catalog();
  return std::ranges::any_of(
      catalog.List("", catalog.stream_count()),
      [](const auto& stream) { return stream->restoring; });
}

void Tiering::Probe() {
  task_ = Task::kProbe;
  const bool was_failing = IsFailing(Task::kProbe);
  const absl::StatusOr<std::string> marker = store_marker_.Read();
  const absl::Status checked = marker.ok() ? claim_.Check() : marker.status();
  Note(Task::kProbe, checked);
  if (absl::IsFailedPrecondition(checked)) {
    waited_until_.reset();
    renewal_.reset();
  }
  if (absl::IsFailedPrecondition(checked) || LacksMarker(checked)) {
    // Without this node's marker, the other nodes stop too.
    absl::MutexLock lock(&mu_);
    marker_.clear();
  }
  if (!checked.ok()) return;
  if (!waited_until_.has_value()) waited_until_ = clock_->MonotonicNow();
  if (!std::exchange(has_located_, true)) {
    LogInfo(absl::StrCat("tier: this cluster's directory is ",
                         state_->tier_options().cluster_id));
  }
  // Two nodes may have created the marker at the same time.
  next_probe_ =
      clock_->MonotonicNow() + (IsFailing(Task::kAgree)
                                    ? std::min(probe_period_, kProbeBackoffMax)
                                    : probe_period_);
  absl::MutexLock lock(&mu_);
  marker_ = *marker;
  if (!was_failing) return;
  renewed_at_ = absl::InfinitePast();
  for (auto& [task, failure] : failures_) failure.retry_at = started_;
}

std::string Tiering::DescribeDamage(const TierCache::Failure& failure) const {
  const TierObjectName& object = failure.frame.object;
  const auto stream = state_->catalog().Find(object.id.place.stream);
  return absl::StrCat(
      DescribeTierDamage(object, failure.why), "; it belongs in the directory ",
      state_->tier_options().cluster_id, " of the tier",
      stream == nullptr ? "" : ", and has records of stream " + stream->name);
}

// A failure is reported until the frame has been read, or has expired.
void Tiering::RecheckDownloads() {
  TierCache& cache = *state_->tier().cache();
  std::vector<PlacedFrame> frames;
  for (const TierCache::Failure& failure : cache.failures()) {
    const auto row = state_->tier().index().Find(failure.frame.object.id);
    if (row.ok() && !row->has_value()) {
      cache.ForgetFailure(failure.frame.object);
    } else {
      frames.push_back(failure.frame);
    }
  }
  if (frames.empty() || clock_->MonotonicNow() < next_recheck_) return;
  next_recheck_ = clock_->MonotonicNow() + kTierRecheckPeriod;
  cache.ReadAhead(frames, /*depth=*/0);
}

absl::Status Tiering::AgreeOnStore() {
  std::string marker;
  {
    absl::MutexLock lock(&mu_);
    marker = marker_;
  }
  RETURN_IF_ERROR(CheckNodesAgree(marker));
  absl::Status recorded = store_marker_.Record(marker);
  if (!recorded.ok()) next_probe_ = started_;
  return recorded;
}

// A node that does not share the store could not read what the others upload.
absl::Status Tiering::CheckNodesAgree(const std::string& marker) const {
  bool has_peer = false;
  for (const KnownNode& node : replicas_->KnownNodes()) {
    if (node.report.node == replicas_->self() || node.age > kSilenceMax)
      continue;
    has_peer = true;
    const std::optional<TierReport>& tier = node.report.tier;
    if (tier.has_value() && tier->marker == marker) continue;
    return absl::FailedPreconditionError(absl::StrCat(
        "node ", node.report.node.value(),
        !tier.has_value()      ? " has no `tier`"
        : tier->marker.empty() ? " has not reached its `tier`"
                               : " has another store as its `tier`",
        "; records move only while all nodes share one store"));
  }
  if (!has_peer) return absl::UnavailableError("no other node is reachable");
  return absl::OkStatus();
}

std::set<GroupId> Tiering::LedGroups() const {
  std::set<GroupId> led;
  const Cells cells = state_->catalog().cells();
  for (uint32_t number = 1; number < cells.group_count(); ++number) {
    const GroupId group(number);
    // The group of a removed cell may have left objects behind.
    const GroupId responsible =
        cells.NodesOf(group).empty() ? kMetaGroup : group;
    if (replicas_->LeaderOf(responsible) == replicas_->self())
      led.insert(group);
  }
  return led;
}

absl::StatusOr<bool> Tiering::UploadDue(const std::set<GroupId>& led,
                                        bool may_upload) {
  std::vector<DueUpload> all;
  for (const GroupId group : led) {
    ASSIGN_OR_RETURN(const std::vector<DueUpload> due,
                     uploader_.Survey(group, clock_->WallNow()));
    all.insert(all.end(), due.begin(), due.end());
  }
  std::ranges::stable_sort(all, {}, &DueUpload::since);
  {
    absl::MutexLock lock(&mu_);
    due_since_ = all.empty() ? absl::InfiniteFuture() : all.front().since;
  }
  if (!may_upload) return !all.empty();
  absl::Status outcome;
  for (const DueUpload& due : all) {
    const absl::Status uploaded = uploader_.Upload(due, clock_->WallNow(), [&] {
      RenewClaim();
      Note(Task::kUpload, outcome);
    });
    outcome.Update(uploaded);
    if (!uploaded.ok()) retried_.insert(due.place);
    if (uploaded.ok()) unswept_.insert(retried_.extract(due.place));
    if (absl::IsUnavailable(uploaded) || absl::IsCancelled(uploaded)) break;
  }
  RETURN_IF_ERROR(outcome);
  return !all.empty();
}

void Tiering::AwaitClaim(bool may_renew) {
  if (!waited_until_.has_value()) return;
  const absl::Duration now = clock_->MonotonicNow();
  const absl::Duration wait = now - *std::exchange(waited_until_, now);
  if (claim_.waited() < kPeriodsBeforeClaim * probe_period_) {
    Note(Task::kSweep, claim_.AddWait(wait));
  } else if (may_renew) {
    renewed_at_ = clock_->WallNow();
    renewal_ = claim_.Renew(renewed_at_);
  }
}

void Tiering::RenewClaim() {
  if (!renewal_.has_value()) return;
  if (!HasPassed(probe_period_, renewed_at_, clock_->WallNow())) return;
  renewed_at_ = clock_->WallNow();
  renewal_ = claim_.Renew(renewed_at_);
}

// A new leader sweeps the whole group, because it cannot know what the last one
// has left undone.
void Tiering::ForgetOtherGroups(const std::set<GroupId>& led) {
  const auto is_of_others = [&](const StreamPlace& place) {
    return !led.contains(place.group);
  };
  std::erase_if(unswept_, is_of_others);
  std::erase_if(retried_, is_of_others);
  std::erase_if(swept_at_,
                [&](const auto& swept) { return !led.contains(swept.first); });
  std::erase_if(unpurged_,
                [&](const Directory& one) { return !led.contains(one.first); });
  if (unpurged_.empty()) Note(Task::kPurge, absl::OkStatus());
}

absl::Status Tiering::SweepDue(const std::set<GroupId>& led) {
  const absl::Time now = clock_->WallNow();
  absl::Status outcome;
  for (const GroupId group : led) {
    absl::Time& swept_at =
        swept_at_.try_emplace(group, absl::InfinitePast()).first->second;
    if (!HasPassed(kTierSweepPeriod, swept_at, now)) continue;
    outcome = NotePurge({group, std::nullopt},
                        sweeper_.ListStreams(group, &unswept_));
    if (!outcome.ok()) break;
    swept_at = now;
  }
  if (outcome.ok()) outcome = RetryPurge();
  // No upload follows for a deleted stream.
  std::erase_if(retried_, [this](const StreamPlace& place) {
    if (state_->catalog().Find(place.stream) != nullptr) return false;
    unswept_.insert(place);
    return true;
  });
  for (auto place = unswept_.begin(); place != unswept_.end();) {
    RenewClaim();
    RETURN_IF_ERROR(renewal_.value_or(absl::OkStatus()));
    const absl::Status swept =
        NotePurge({place->group, place->stream}, sweeper_.Sweep(*place));
    outcome.Update(swept);
    NoteStep();
    if (absl::IsUnavailable(swept) || absl::IsCancelled(swept)) break;
    place = swept.ok() ? unswept_.erase(place) : std::next(place);
  }
  return outcome;
}

absl::Status Tiering::RetryPurge() {
  if (unpurged_.empty() || !MayRun(Task::kPurge)) return absl::OkStatus();
  const auto next = unpurged_.upper_bound(last_purged_);
  last_purged_ = next == unpurged_.end() ? *unpurged_.begin() : *next;
  const auto [group, stream] = last_purged_;
  if (stream.has_value()) {
    unswept_.insert({group, *stream});
    return absl::OkStatus();
  }
  std::set<StreamPlace> places;
  absl::Status listed = sweeper_.ListStreams(group, &places);
  if (listed.ok()) unswept_.merge(places);
  return NotePurge(last_purged_, std::move(listed));
}

absl::Status Tiering::NotePurge(const Directory& directory,
                                absl::Status outcome) {
  if (TracesRemain(outcome)) {
    unpurged_.insert(directory);
    Note(Task::kPurge, outcome);
    return absl::OkStatus();
  }
  if (outcome.ok()) unpurged_.erase(directory);
  return outcome;
}

// --- failures ---

void Tiering::NoteStep() {
  absl::MutexLock lock(&mu_);
  stepped_at_ = clock_->MonotonicNow();
}

void Tiering::Note(Task task, const absl::Status& outcome) {
  if (stop_.WaitFor(absl::ZeroDuration())) return;
  const absl::Duration now = clock_->MonotonicNow();
  absl::MutexLock lock(&mu_);
  stepped_at_ = now;
  const auto known = failures_.find(task);
  if (outcome.ok()) {
    if (known == failures_.end()) return;
    if (known->second.is_logged)
      LogInfo("tier: recovered from an earlier failure");
    failures_.erase(known);
    return;
  }
  Failure& failure =
      failures_.try_emplace(task, Failure{outcome, now, now}).first->second;
  failure.why = outcome;
  failure.retry_at =
      now + std::min((now - failure.since) / 4,
                     task == Task::kProbe ? kProbeBackoffMax : kTierBackoffMax);
  // Nodes that are starting do not agree yet.
  if (task == Task::kAgree && now - failure.since < kProbeBackoffMax) return;
  if (!std::exchange(failure.is_logged, true))
    LogWarning(absl::StrCat("tier: ", outcome.message(), "; retrying"));
}

bool Tiering::IsFailing(Task task) const {
  absl::MutexLock lock(&mu_);
  return failures_.contains(task);
}

bool Tiering::MayRun(Task task) const {
  absl::MutexLock lock(&mu_);
  const auto failure = failures_.find(task);
  return failure == failures_.end() ||
         clock_->MonotonicNow() >= failure->second.retry_at;
}

std::optional<TierReport> Tiering::Report() const {
  TierReport report;
  for (const auto& [place, totals] : state_->tier().index().totals()) {
    report.objects += totals.objects;
    report.stored_bytes += totals.stored_bytes;
  }
  const TierCache* const cache = state_->tier().cache();
  if (cache == nullptr) {
    if (report.objects == 0) return std::nullopt;
    report.unreadable = "it has no `tier` in its configuration";
    return report;
  }
  report.downloads = cache->download_count();
  if (cache->is_stalled()) report.unreadable = "the store does not respond";
  // Of several failures, one of an object counts before one of the store.
  size_t damaged = 0;
  for (const TierCache::Failure& failure : cache->failures()) {
    if (damaged == 0) {
      report.unreadable = failure.is_damage()
                              ? DescribeDamage(failure)
                              : std::string(failure.why.message());
    }
    damaged += failure.is_damage();
  }
  if (damaged > 1) {
    absl::StrAppend(&report.unreadable, "; at least ", damaged,
                    " objects are missing or corrupt");
  }
  absl::MutexLock lock(&mu_);
  report.marker = marker_;
  const absl::Duration step = clock_->MonotonicNow() - stepped_at_;
  if (step > kTierStepMax) {
    report.error = "a call to the store has not returned";
    report.failing = step;
    return report;
  }
  if (due_since_.has_value())
    report.upload_lag =
        std::max(absl::ZeroDuration(), clock_->WallNow() - *due_since_);
  if (failures_.empty()) return report;
  const Failure& first = failures_.begin()->second;
  report.error = std::string(first.why.message());
  report.failing = clock_->MonotonicNow() - first.since;
  return report;
}

}  // namespace trireme
