#include "server/streams/leader/format_level_raiser.h"

#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "server/base/api/replica_tasks.h"
#include "server/base/api/upgrade.h"
#include "storage/base/logging.h"

namespace trireme {
namespace {

constexpr absl::Duration kRaisePeriod = absl::Seconds(1);
// Clients are waiting for this raise.
constexpr absl::Duration kRaiseToFloorPeriod = absl::Milliseconds(25);
constexpr absl::Duration kRaiseTimeout = absl::Seconds(5);
constexpr absl::Duration kStuckRaiseDelay = absl::Seconds(10);
constexpr absl::Duration kStuckRaisePeriod = absl::Minutes(1);

}  // namespace

void FormatLevelRaiser::Start() {
  started_ = clock_->MonotonicNow();
  next_warning_ = started_ + kStuckRaiseDelay;
  trireme::Start(Run());
}

absl::StatusOr<uint32_t> FormatLevelRaiser::SafeLevel() const {
  const std::vector<KnownNode> known = replicas_->KnownNodes();
  const Cells cells = catalog_->cells();
  uint32_t lowest = kFormatLevel;
  NodeId oldest;
  NodeId silent;
  for (const std::vector<NodeId>& cell : cells.all()) {
    for (const NodeId id : cell) {
      const auto node = std::ranges::find(
          known, id, [](const KnownNode& one) { return one.report.node; });
      if (node == known.end()) {
        silent = id;
      } else if (node->report.format_level < lowest) {
        lowest = node->report.format_level;
        oldest = id;
      }
    }
  }
  if (silent == NodeId()) return lowest;
  // The silent node may be below the floor. That is harmless only if all others
  // reject it, and release 0.4 does not.
  if (lowest == kFormatLevelFloor) {
    return absl::FailedPreconditionError(absl::StrCat(
        "node ", silent.value(), " is down or runs a release before 0.4, and ",
        "node ", oldest.value(), " could send it entries that it cannot read; ",
        "upgrade and start node ", silent.value(), ", or upgrade node ",
        oldest.value()));
  }
  if (clock_->MonotonicNow() < started_ + kSilenceMax)
    return absl::UnavailableError("the nodes have not all reported yet");
  return kFormatLevelFloor;
}

Task<> FormatLevelRaiser::Run() {
  while (catalog_->format_level() < kFormatLevel) {
    const absl::Duration period = catalog_->format_level() < kFormatLevelFloor
                                      ? kRaiseToFloorPeriod
                                      : kRaisePeriod;
    co_await timers_->Sleep(period);
    WarnIfStuck();
    co_await MaybeRaise();
  }
}

Task<> FormatLevelRaiser::MaybeRaise() {
  if (replicas_->LeaderOf(kMetaGroup) != replicas_->self() ||
      SafeLevel().value_or(0) <= catalog_->format_level())
    co_return;
  // A new leader's catalog may still lack a cell.
  const absl::Status fresh = co_await PassBarrier(
      replicas_, kMetaGroup, RequestContext(clock_, kRaiseTimeout));
  if (!fresh.ok()) co_return;
  const uint32_t level = SafeLevel().value_or(0);
  if (level <= catalog_->format_level()) co_return;
  const absl::Status raised = co_await RaiseFormatLevel(
      replicas_, level, RequestContext(clock_, kRaiseTimeout));
  if (raised.ok()) LogInfo(absl::StrCat("raised the format level to ", level));
}

void FormatLevelRaiser::WarnIfStuck() {
  const uint32_t level = catalog_->format_level();
  const absl::Duration now = clock_->MonotonicNow();
  if (level >= kFormatLevelFloor || now < next_warning_) return;
  next_warning_ = now + kStuckRaisePeriod;
  const absl::StatusOr<uint32_t> safe = SafeLevel();
  const std::string why =
      safe.ok() ? "that needs a quorum of the meta group on release 0.4 or "
                  "later; run `trireme cluster status`"
                : std::string(safe.status().message());
  LogWarning(absl::StrCat("node ", replicas_->self().value(),
                          " accepts no writes until the format level is raised "
                          "from ",
                          level, " to ", kFormatLevelFloor, ": ", why));
}

}  // namespace trireme
