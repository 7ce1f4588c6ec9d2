#include "server/delivery/channels/shard_feed.h"

#include <algorithm>
#include <string>

#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "storage/base/sequence_number.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

constexpr RunLimits kOneRecord{1, 1};
constexpr RunLimits kReadAtOnce{10'000, 2U << 20};
constexpr absl::Duration kPauseAfterBadRead = absl::Seconds(1);

FedShard NothingFed(const v1::ChannelPositionRow& position,
                    const WaitingShard* known) {
  FedShard fed{.progress = {.from = position.next(),
                            .next = position.next(),
                            .backlog = BacklogCount(position)}};
  // Even without a count, one record is known to be there.
  if (known != nullptr && known->first && known->position == position.next())
    fed.progress.backlog.Append(*known->first + 1, 1);
  return fed;
}

absl::StatusOr<Counter> CounterOf(const EncodedRecord& record) {
  ASSIGN_OR_RETURN(const SequenceNumber number,
                   SequenceNumber::Parse(record.sequence_number));
  return number.counter;
}

}  // namespace

FedShard ShardFeed::Peek(const Shard& shard,
                         const v1::ChannelPositionRow& position,
                         const WaitingShard* known) const {
  FedShard fed = NothingFed(position, known);
  Step(
      shard, kOneRecord, known, [](const EncodedRecord&) { return false; },
      &fed)
      .IgnoreError();
  // Only a position beyond expired records is worth storing.
  if (fed.rest && fed.progress.expired == 0)
    fed.rest->position = fed.progress.next = position.next();
  return fed;
}

absl::StatusOr<FedShard> ShardFeed::Feed(const Shard& shard,
                                         const v1::ChannelPositionRow& position,
                                         const WaitingShard& known,
                                         const DeliveryTools& tools,
                                         DeliveryBatch* batch) const {
  const auto take = [&](const EncodedRecord& record) -> absl::StatusOr<bool> {
    // If it does not fit, only an empty batch still takes it.
    const absl::Status fits = tools.memory->FitRecord(
        record.data.size() + record.header_fields.size());
    if (!batch->Takes(record.arrival_ms)) return false;
    RETURN_IF_ERROR(fits);
    RETURN_IF_ERROR(batch->AddStored(record));
    return true;
  };
  FedShard fed = NothingFed(position, &known);
  for (bool has_more = true; has_more;) {
    if (tools.stops())
      return absl::CancelledError("the delivery was cancelled");
    batch->OnNewRead();
    ASSIGN_OR_RETURN(has_more, Step(shard, kReadAtOnce, &known, take, &fed));
  }
  return fed;
}

BacklogCount ShardFeed::Count(const Shard& shard,
                              const v1::ChannelPositionRow& position,
                              int64_t* bytes_left) const {
  BacklogCount count(position);
  const Counter end = reader_->StateOf(*stream_, shard).next;
  while (*bytes_left > 0 && count.end() < end) {
    const absl::StatusOr<ShardRead> read =
        Read(shard, count.end(), kReadAtOnce);
    if (!read.ok() || read->run.record_count == 0) break;
    count.Append(read->run.next, read->run.record_count);
    *bytes_left -= static_cast<int64_t>(read->run.bytes);
  }
  return count;
}

uint64_t ShardFeed::Measure(const Shard& shard, Counter* next) const {
  if (*next >= reader_->StateOf(*stream_, shard).next) return 0;
  const absl::StatusOr<ShardRead> read = Read(shard, *next, kReadAtOnce);
  if (!read.ok()) return 0;
  uint64_t bytes = 0;
  for (const EncodedSpan& span : read->run.spans) {
    for (absl::string_view rest = span.bytes; !rest.empty();)
      bytes += TakeRecord(&rest).data.size();
  }
  *next = std::max(*next, read->run.next);
  return bytes;
}

absl::StatusOr<ShardRead> ShardFeed::Read(const Shard& shard, Counter from,
                                          const RunLimits& limits) const {
  ASSIGN_OR_RETURN(ShardRead read,
                   reader_->ReadLog(*stream_, shard,
                                    std::max(from, kFirstPosition), limits));
  if (read.outcome == ReadOutcome::kNotHereYet)
    return NotHereYet(*stream_, shard);
  return read;
}

absl::StatusOr<bool> ShardFeed::Step(const Shard& shard,
                                     const RunLimits& limits,
                                     const WaitingShard* known, TakeStored take,
                                     FedShard* fed) const {
  ShardProgress& progress = fed->progress;
  const absl::StatusOr<ShardRead> read = Read(shard, progress.next, limits);
  if (!read.ok()) {
    fed->rest = known != nullptr
                    ? *known
                    : Waiting(shard, progress.next,
                              absl::ToUnixMillis(clock_->WallNow()));
    if (fed->rest->position != progress.next) fed->rest->first.reset();
    fed->rest->position = progress.next;
    fed->rest->problem = std::string(read.status().message());
    fed->rest->not_before = clock_->MonotonicNow() + kPauseAfterBadRead;
    return false;
  }
  // The backlog was not counted, but at least one record of it is gone.
  if (read->skipped_expired && read->run.record_count > 0 &&
      progress.backlog.empty())
    ++progress.expired;
  for (const EncodedSpan& span : read->run.spans) {
    for (absl::string_view rest = span.bytes; !rest.empty();) {
      const EncodedRecord record = TakeRecord(&rest);
      ASSIGN_OR_RETURN(const bool is_taken, take(record));
      if (is_taken && progress.backlog.empty()) continue;
      ASSIGN_OR_RETURN(const Counter counter, CounterOf(record));
      if (is_taken) {
        progress.expired += progress.backlog.Take(counter);
        continue;
      }
      progress.expired += progress.backlog.Pass(counter);
      progress.next = counter;
      fed->rest = Waiting(shard, counter, record.arrival_ms);
      fed->rest->first = counter;
      return false;
    }
  }
  const bool has_moved = read->run.next > progress.next;
  // The last skipped record ends here, or before a move.
  if (read->skipped_expired && read->run.record_count == 0)
    progress.backlog.Append(
        CounterPosition(read->run.next) != 0 ? read->run.next : shard.link, 1);
  progress.next = std::max(progress.next, read->run.next);
  progress.expired += progress.backlog.Pass(progress.next);
  return has_moved && !read->at_tip;
}

WaitingShard ShardFeed::Waiting(const Shard& shard, Counter position,
                                int64_t arrival_ms) const {
  const absl::Duration age =
      clock_->WallNow() - absl::FromUnixMillis(arrival_ms);
  return {
      .index = shard.index,
      .position = position,
      .arrival_ms = arrival_ms,
      .since = clock_->MonotonicNow() - std::max(age, absl::ZeroDuration())};
}

}  // namespace trireme
