#include "server/streams/admin/size_limits.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "server/base/api/await.h"
#include "storage/base/errors.h"
#include "storage/base/logging.h"
#include "storage/shards/retention.h"

namespace trireme {
namespace {

constexpr absl::Duration kSizeRoundPeriod = absl::Seconds(1);
// For what the estimate misses: expiry, and puts to other cells.
constexpr absl::Duration kSizeMeasurementLife = absl::Seconds(5);
// A put is rejected only by a measurement that is younger than this.
constexpr absl::Duration kRejectingSizeLife = absl::Seconds(2);
// After this time without a complete measurement, only what can be measured
// counts.
constexpr absl::Duration kStaleSizeLife = absl::Minutes(1);
constexpr absl::Duration kSizeCallTimeout = absl::Seconds(4);
// Each may have taken that long, and the other streams wait meanwhile.
constexpr int kUnknownProbesMax = 3;
// Trimmed records take seconds to leave the disk. With less free space than
// this, a stream may not run further ahead of that than its limit and a margin.
constexpr uint64_t kLowDiskFreeBytes = uint64_t{1} << 30;
constexpr uint64_t kTrimmedMarginBytes = 64u << 20;

}  // namespace

void SizeLimits::Start() {
  parts_.timers->After(kSizeRoundPeriod, [this] {
    parts_.pool->Schedule([this] {
      RunRound();
      Start();
    });
  });
}

std::optional<absl::Status> SizeLimits::CheckPut(const Stream& stream) const {
  const std::optional<Estimate> estimate = EstimateOf(stream.id);
  if (!estimate.has_value()) return std::nullopt;
  if (stream.rejects_when_full &&
      estimate->bytes_min >= stream.size_limit_bytes) {
    if (IsOutdated(stream, *estimate)) return std::nullopt;
    return MakeError(
        ErrorReason::kLimitExceeded,
        absl::StrCat("stream '", stream.name, "' is full: it has ",
                     estimate->bytes_min, " bytes, and its size limit is ",
                     stream.size_limit_bytes,
                     "; wait for records to expire, trim the stream, or raise "
                     "the limit"));
  }
  if (!CrowdsDisk(stream, *estimate)) return absl::OkStatus();
  return WithRetryAfter(
      MakeError(
          ErrorReason::kProvisionedThroughputExceeded,
          absl::StrCat(
              "stream '", stream.name, "' takes ", estimate->disk_bytes,
              " bytes of a disk that is nearly full, and its size limit is ",
              stream.size_limit_bytes,
              "; retry when the space of its oldest records has been freed")),
      kSizeRoundPeriod);
}

Task<> SizeLimits::MeasureFirst(StreamPtr stream) {
  co_await parts_.pool->Enter();
  if (!CheckPut(*stream).has_value()) Measure({stream});
}

std::optional<uint64_t> SizeLimits::SizeOf(StreamId stream) const {
  const std::optional<Estimate> estimate = EstimateOf(stream);
  if (!estimate.has_value() || !estimate->is_known) return std::nullopt;
  return estimate->bytes;
}

void SizeLimits::RunRound() {
  StreamUsageMeter::Streams due;
  for (StreamPtr& stream :
       parts_.catalog->List("", parts_.catalog->stream_count())) {
    if (stream->size_limit_bytes != 0 && IsDue(*stream))
      due.push_back(std::move(stream));
  }
  {
    absl::MutexLock lock(&mu_);
    absl::erase_if(measured_, [this](const auto& entry) {
      const StreamPtr stream = parts_.catalog->Find(entry.first);
      return stream == nullptr || stream->size_limit_bytes == 0;
    });
  }
  if (due.empty()) return;
  disk_is_low_ = std::ranges::any_of(
      parts_.replicas->KnownNodes(), [](const KnownNode& node) {
        // 0 means that the node has not looked yet.
        return node.age <= kSilenceMax && node.report.disk_free_bytes != 0 &&
               node.report.disk_free_bytes < kLowDiskFreeBytes;
      });
  Measure(due);
  if (parts_.replicas->LeaderOf(kMetaGroup) != parts_.replicas->self()) return;
  for (const StreamPtr& stream : due) {
    if (!stream->drops_oldest() || stream->status == StreamStatus::kCreating ||
        stream->status == StreamStatus::kDeleting)
      continue;
    const absl::Status trimmed = DropOldest(*stream);
    if (trimmed.ok()) continue;
    // The others would wait for the same group, one after another.
    return LogWarning(
        absl::StrCat("cannot trim stream '", stream->name,
                     "' to its size limit, will retry: ", trimmed.message()));
  }
}

std::optional<SizeLimits::Estimate> SizeLimits::EstimateOf(
    StreamId stream) const {
  Estimate estimate;
  {
    absl::MutexLock lock(&mu_);
    const auto found = measured_.find(stream);
    if (found == measured_.end()) return std::nullopt;
    estimate = found->second;
  }
  if (parts_.written == nullptr) return estimate;
  const uint64_t written = parts_.written->TotalBytesOf(stream);
  const uint64_t added = written - std::min(written, estimate.written);
  estimate.bytes += added;
  estimate.bytes_min += added;
  estimate.disk_bytes += added;
  estimate.written = written;
  return estimate;
}

bool SizeLimits::IsDue(const Stream& stream) const {
  const std::optional<Estimate> estimate = EstimateOf(stream.id);
  return !estimate.has_value() || estimate->bytes >= stream.size_limit_bytes ||
         CrowdsDisk(stream, *estimate) ||
         parts_.clock->MonotonicNow() - estimate->measured >=
             kSizeMeasurementLife;
}

bool SizeLimits::IsOutdated(const Stream& stream,
                            const Estimate& estimate) const {
  return stream.trimmed_until_ms > estimate.trimmed_until_ms ||
         stream.retention < estimate.retention ||
         parts_.clock->MonotonicNow() - estimate.measured > kRejectingSizeLife;
}

bool SizeLimits::StillHolds(const Stream& stream,
                            const Estimate& estimate) const {
  const int64_t oldest_ms =
      std::max(estimate.known_horizon_ms, absl::ToUnixMillis(stream.created));
  return stream.trimmed_until_ms <= estimate.known_horizon_ms &&
         stream.TrimHorizonMs(parts_.clock->ExpiryNow().Before(
             kRejectingSizeLife)) <= oldest_ms &&
         parts_.clock->MonotonicNow() - estimate.last_known <= kStaleSizeLife;
}

void SizeLimits::Measure(const StreamUsageMeter::Streams& streams) {
  const ExpiryTime begun = parts_.clock->ExpiryNow();
  const std::vector<StreamUsage> usages = parts_.usage->MeasureUntil(
      streams, parts_.clock->MonotonicNow() + kSizeCallTimeout);
  for (size_t i = 0; i < streams.size(); ++i) {
    const Stream& stream = *streams[i];
    const StreamUsage& usage = usages[i];
    Estimate estimate = EstimateOf(stream.id).value_or(Estimate());
    // After the measurement, so that a concurrent put does not count twice.
    if (parts_.written != nullptr)
      estimate.written = parts_.written->TotalBytesOf(stream.id);
    estimate.is_known = usage.size_bytes.has_value();
    if (estimate.is_known || !StillHolds(stream, estimate) ||
        estimate.bytes_min < usage.size_bytes_min) {
      estimate.bytes = usage.size_bytes.value_or(usage.size_bytes_min);
      estimate.bytes_min = usage.size_bytes_min;
      estimate.disk_bytes = usage.disk_bytes.value_or(0);
    }
    estimate.measured = parts_.clock->MonotonicNow();
    estimate.trimmed_until_ms = stream.trimmed_until_ms;
    estimate.retention = stream.retention;
    if (estimate.is_known) {
      estimate.last_known = estimate.measured;
      estimate.known_horizon_ms = stream.TrimHorizonMs(begun);
    }
    const absl::MutexLock lock(&mu_);
    measured_[stream.id] = estimate;
  }
}

bool SizeLimits::CrowdsDisk(const Stream& stream,
                            const Estimate& estimate) const {
  return disk_is_low_ && estimate.disk_bytes >
                             2 * stream.size_limit_bytes + kTrimmedMarginBytes;
}

StreamUsage SizeLimits::UsageFrom(const Stream& stream, int64_t time_ms) const {
  const auto trimmed = std::make_shared<Stream>();
  trimmed->id = stream.id;
  trimmed->created = stream.created;
  trimmed->retention = stream.retention;
  trimmed->trimmed_until_ms = time_ms;
  return parts_.usage
      ->MeasureUntil({trimmed}, parts_.clock->MonotonicNow() + kSizeCallTimeout)
      .front();
}

// A bisection. It never returns a time that leaves too little, so the newest
// records stay even if they alone exceed the limit.
std::optional<int64_t> SizeLimits::FindCut(const Stream& stream) const {
  const uint64_t size_min =
      EstimateOf(stream.id).value_or(Estimate()).bytes_min;
  if (size_min <= stream.size_limit_bytes) return std::nullopt;
  const absl::Time now = parts_.clock->WallNow();
  // No trim can reach what a wrong clock has stamped in the future, and the
  // other records must not pay for that.
  const std::optional<uint64_t> ahead =
      UsageFrom(stream, absl::ToUnixMillis(now) + kExpirySlackMs).size_bytes;
  if (!ahead.has_value() || size_min <= *ahead + stream.size_limit_bytes)
    return std::nullopt;
  const uint64_t bytes_min = *ahead + stream.size_limit_bytes / 10 * 9;
  const uint64_t bytes_max = *ahead + stream.size_limit_bytes / 20 * 19;
  std::optional<int64_t> cut_ms;
  int unknown_count = 0;
  int64_t low_ms = stream.TrimHorizonMs(parts_.clock->ExpiryNow());
  for (int64_t high_ms = absl::ToUnixMillis(now); high_ms - low_ms > 1;) {
    const int64_t middle_ms = low_ms + (high_ms - low_ms) / 2;
    const StreamUsage left = UsageFrom(stream, middle_ms);
    if (left.size_bytes_min < bytes_min) {
      if (!left.size_bytes.has_value() && ++unknown_count > kUnknownProbesMax)
        break;
      high_ms = middle_ms;
      continue;
    }
    cut_ms = low_ms = middle_ms;
    if (left.size_bytes.has_value() && *left.size_bytes <= bytes_max) break;
  }
  return cut_ms;
}

absl::Status SizeLimits::DropOldest(const Stream& stream) {
  const std::optional<int64_t> cut_ms = FindCut(stream);
  if (!cut_ms.has_value()) return absl::OkStatus();
  const std::string id = StreamIdToString(stream.id);
  const TrimStreamRequest request{
      {.id = id}, absl::FromUnixMillis(*cut_ms), stream.size_limit_bytes};
  const RequestContext context(parts_.clock, kSizeCallTimeout);
  return Await(parts_.retention->Trim(request, context)).status();
}

}  // namespace trireme
