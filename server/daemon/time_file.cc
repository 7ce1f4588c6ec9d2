#include "server/daemon/time_file.h"

#include <algorithm>
#include <array>
#include <cstdlib>
#include <utility>

#include "absl/strings/str_cat.h"
#include "storage/base/crc32c.h"
#include "storage/base/fixed_ints.h"
#include "storage/base/logging.h"
#include "storage/base/machine.h"
#include "storage/base/status_macros.h"
#include "storage/shards/retention.h"

namespace trireme {
namespace {

constexpr uint64_t kTimeFileBytes = 4'096;
// So that a crash does not look like downtime.
constexpr int64_t kTimeSavePeriodMs = kExpirySlackMs / 3;

TimeReport DecodeTimeFile(absl::string_view bytes) {
  ByteCursor file(bytes);
  uint32_t checksum = 0;
  uint32_t size = 0;
  absl::string_view body;
  TimeReport report;
  if (!file.TakeLittle(&checksum) || !file.TakeLittle(&size) ||
      !file.TakeBytes(size, &body) || Crc32c(body) != checksum)
    return report;
  ByteCursor cursor(body);
  if (!cursor.TakeLittle(&report.confirmed_ms)) return report;
  for (TimeSpan span;
       cursor.TakeLittle(&span.from_ms) && cursor.TakeLittle(&span.until_ms);)
    report.skipped.Add(span);
  return report;
}

std::string EncodeTimeFile(const TimeReport& report) {
  std::string body;
  AppendLittle(report.confirmed_ms, &body);
  for (const TimeSpan& span : report.skipped.spans()) {
    AppendLittle(span.from_ms, &body);
    AppendLittle(span.until_ms, &body);
  }
  std::string bytes;
  AppendLittle(Crc32c(body), &bytes);
  AppendLittle(static_cast<uint32_t>(body.size()), &bytes);
  return bytes + body;
}

}  // namespace

int64_t NewestStampMs(const StateMachine& state) {
  int64_t newest_ms = 0;
  for (uint32_t i = 0; i < state.catalog().group_count(); ++i)
    newest_ms = std::max(newest_ms, state.Applied(GroupId(i)).stamp_ms);
  return newest_ms;
}

std::optional<int64_t> LastRunMs(const Identity& identity,
                                 const StateMachine& state) {
  if (state.created() && (identity.rejoined || identity.cell != 0)) return 0;
  const int64_t newest_ms = NewestStampMs(state);
  if (!identity.started || newest_ms == 0) return std::nullopt;
  // A wrong clock may have left a stamp in the future.
  return std::min(newest_ms,
                  absl::ToUnixMillis(Machine::Current().clock()->WallNow()));
}

absl::Status TimeFile::Resume(ClusterClock* clock,
                              std::optional<int64_t> last_run_ms) {
  absl::StatusOr<std::unique_ptr<File>> opened = files_->OpenFile(path_);
  if (absl::IsNotFound(opened.status())) {
    if (last_run_ms.has_value()) clock->Resume({.confirmed_ms = *last_run_ms});
    return absl::OkStatus();
  }
  ASSIGN_OR_RETURN(file_, std::move(opened));
  ASSIGN_OR_RETURN(const std::string bytes, file_->ReadAt(0, kTimeFileBytes));
  clock->Resume(DecodeTimeFile(bytes));
  return absl::OkStatus();
}

void TimeFile::Save(const ClusterClock& clock) {
  const TimeReport report = clock.ReportToSave();
  if (!report.is_steady) return;
  if (saved_.has_value() && saved_->skipped == report.skipped &&
      std::abs(report.confirmed_ms - saved_->confirmed_ms) < kTimeSavePeriodMs)
    return;
  const absl::Status written = Write(report);
  if (written.ok()) saved_ = report;
  if (!std::exchange(is_failing_, !written.ok()) && is_failing_) {
    LogWarning(absl::StrCat("cannot save the cluster's time to ", path_,
                            ", will retry: ", written.message()));
  }
}

absl::Status TimeFile::Write(const TimeReport& report) {
  if (file_ == nullptr) {
    ASSIGN_OR_RETURN(file_, files_->CreateFile(path_, kTimeFileBytes));
  }
  const std::string bytes = EncodeTimeFile(report);
  const std::array<absl::string_view, 1> pieces = {bytes};
  RETURN_IF_ERROR(file_->WriteAt(0, pieces));
  return file_->Sync();
}

}  // namespace trireme
