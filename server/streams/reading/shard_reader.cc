#include "server/streams/reading/shard_reader.h"

#include <algorithm>
#include <bit>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "server/base/api/resource_names.h"
#include "server/base/api/shard_lineage.h"
#include "server/streams/reading/shard_extents.h"
#include "storage/backup/restore_point.h"
#include "storage/base/errors.h"
#include "storage/base/logging.h"
#include "storage/base/shard_id.h"
#include "storage/base/status_macros.h"
#include "storage/shards/retention.h"

namespace trireme {
namespace {

// Blocks of one read: bounds the slices of one answer.
constexpr size_t kBlocksPerRead = 1024;

// Fills in what follows from where a run that was read at `from` ended. `state`
// is of a moment before the records were read.
ShardRead Conclude(const Shard& shard, const ShardState& state, Counter from,
                   RecordRun run) {
  ShardRead read;
  read.at_tip = run.next >= state.next;
  read.is_sealed = state.end.has_value();
  read.at_end = read.at_tip && read.is_sealed && shard.end.has_value();
  if (run.record_count > 0) {
    read.outcome = ReadOutcome::kRecords;
  } else if (read.at_end) {
    read.outcome = ReadOutcome::kEnd;
  } else {
    read.outcome =
        run.next > from ? ReadOutcome::kExpired : ReadOutcome::kCaughtUp;
  }
  // Behind means more than nothing, also within one millisecond.
  if (!read.at_tip && run.record_count > 0) {
    read.millis_behind_latest = state.last_arrival_ms - run.last_arrival_ms;
  }
  if (!read.at_tip) {
    read.millis_behind_latest = std::max<int64_t>(1, read.millis_behind_latest);
  }
  read.run = std::move(run);
  return read;
}

// Whether a replica has every record that the log will ever have.
bool IsComplete(const ShardState& state) {
  return state.exists && state.end.has_value();
}

// Of an extent that is not its shard's newest.
bool HasExpired(const Extent& extent, int64_t horizon_ms) {
  return extent.closed_s == 0 || EndedBefore(horizon_ms, extent.closed_s);
}

}  // namespace

absl::Status NotHereYet(const Stream& stream, const Shard& shard) {
  return MakeError(ErrorReason::kNoLeader,
                   absl::StrCat("cannot read ", ShardIdToString(shard.index),
                                " of stream '", stream.name,
                                "': this node has not replicated all of its "
                                "records yet; retry, or use another node"));
}

bool MayBeFromOtherRestore(const Shard& shard, const ShardState& state,
                           Counter position) {
  return position > std::max(state.next, shard.end.value_or(0) + 1) &&
         position < kCounterMax && CounterIndex(position) >= kRestoreIndexGap;
}

std::string ContinuationOf(const Shard& shard, Counter next,
                           const RecordRun& run, absl::Time now) {
  if (next == 0) return StartingSequenceNumber(shard);
  uint64_t second = UnixSecondOf(
      run.record_count > 0 ? run.last_arrival_ms : absl::ToUnixMillis(now));
  // It must differ from the starting number, which never reports a skip.
  if (next == kFirstPosition) second = std::max(second, shard.created_s + 1);
  return SequenceNumber{shard.created_s, shard.index, next - 1, second}
      .ToString();
}

absl::StatusOr<ShardRead> ShardReader::Read(const Stream& stream,
                                            const Shard& shard, Counter from,
                                            const RunLimits& limits) const {
  ASSIGN_OR_RETURN(std::optional<ShardRead> read,
                   ReadMemory(stream, shard, from, limits));
  if (read.has_value()) return *std::move(read);
  return ReadLog(stream, shard, from, limits);
}

absl::StatusOr<std::optional<ShardRead>> ShardReader::ReadMemory(
    const Stream& stream, const Shard& shard, Counter from,
    const RunLimits& limits) const {
  // What came before the shard was moved is on disk.
  if (stream.restoring || from < shard.link || HasLostParent(from) ||
      (!shard.earlier.empty() && from < shard.earlier.back().end))
    return std::nullopt;
  const Extent extent = shard.NewestExtent();
  if (!logs_->Knows({extent.group, {stream.id, extent.log}}))
    return std::nullopt;
  // Taken first: a closed shard's last records are in the tail already.
  ShardState state = StateOf(stream, shard);
  // ReadLog says what a log that is missing or incomplete here means.
  if (!state.exists || (shard.end.has_value() && !IsComplete(state)))
    return std::nullopt;
  RecordRun run{.next = from};
  const ShardTails::Found found =
      tails_->Find({stream.id, extent.log}, extent.InLog(from),
                   limits.bytes_max, kBlocksPerRead);
  // A catch-up shows what it brought, an end maybe, in the state first: until
  // the tail is forgotten, its tip is not the shard's.
  state.next = std::max(extent.InShard(found.tip), state.next);
  state.last_arrival_ms = std::max(found.newest_ms, state.last_arrival_ms);
  switch (found.place) {
    case ShardTails::Place::kBefore:
      return std::nullopt;
    case ShardTails::Place::kUnknown:
    case ShardTails::Place::kTip:
      // The tail may be behind the state, which then has the records.
      if (from < state.next) return std::nullopt;
      return Conclude(shard, state, from, std::move(run));
    case ShardTails::Place::kHeld:
      break;
  }
  // Expired records of a quiet shard may still be in memory: let the log,
  // which skips what is expired, find the first that is not.
  if (found.blocks.front()->arrival_ms() <
      std::max(stream.TrimHorizonMs(clock_->ExpiryNow()),
               state.trimmed_until_ms)) {
    return std::nullopt;
  }
  for (const std::shared_ptr<TailBlock>& block : found.blocks) {
    const std::optional<ReadForm> form =
        FormOfNext(run, limits, extent.InShard(block->first()), block->block());
    if (!form.has_value()) break;
    ASSIGN_OR_RETURN(const EncodedBatch batch,
                     tails_->Encode(*block, shard, *form));
    if (!AppendToRun(batch, limits, &run)) break;
  }
  return Conclude(shard, state, from, std::move(run));
}

absl::StatusOr<ShardRead> ShardReader::ReadLog(const Stream& stream,
                                               const Shard& shard, Counter from,
                                               const RunLimits& limits) const {
  // The shard's extents are provisional, and this catalog may be behind.
  if (stream.restoring) return Lagging(from);
  const Extent newest = shard.NewestExtent();
  RETURN_IF_ERROR(logs_->Learn({newest.group, {stream.id, newest.log}}));
  // For the newest record's arrival, which may be in an earlier extent.
  for (const Extent& extent : shard.earlier)
    RETURN_IF_ERROR(logs_->Learn({extent.group, {stream.id, extent.log}}));
  TrimHorizon horizon = horizons_.Of(stream);
  const Counter begin = HasLostParent(from) ? kAfterLostParent + 1 : from;
  do {
    bool has_skipped = HasLostParent(from);
    ASSIGN_OR_RETURN(
        std::optional<ShardRead> read,
        ReadExtents(stream, shard, begin, limits, horizon, &has_skipped));
    if (read.has_value()) {
      read->skipped_expired = has_skipped && from >= kFirstPosition;
      return *std::move(read);
    }
    horizons_.Confirm();
    horizon = horizons_.Of(stream);
  } while (horizon.is_recent);
  return Lagging(from);
}

absl::StatusOr<std::optional<ShardRead>> ShardReader::ReadExtents(
    const Stream& stream, const Shard& shard, Counter from,
    const RunLimits& limits, const TrimHorizon& horizon,
    bool* skipped_expired) const {
  const ShardState state = StateOf(stream, shard);
  Counter next = from;
  const auto enter = [&](const Extent& extent) {
    *skipped_expired |= from < extent.link;
    next = std::max(next, extent.link);
  };
  for (const Extent& extent : shard.earlier) {
    if (next >= extent.end) continue;
    enter(extent);
    if (!HasExpired(extent, horizon.certain_ms)) {
      if (!horizon.is_recent && HasExpired(extent, horizon.likely_ms))
        return std::nullopt;
      ASSIGN_OR_RETURN(ExtentRead read, ReadExtent(stream, shard, extent, next,
                                                   limits, horizon));
      if (read.is_in_doubt) return std::nullopt;
      *skipped_expired |= read.skipped_expired;
      if (read.run.record_count > 0)
        return Conclude(shard, state, from, std::move(read.run));
      if (!IsComplete(read.log)) return Lagging(read.run.next);
    }
    next = extent.end;
  }
  enter(shard.NewestExtent());
  ASSIGN_OR_RETURN(
      ExtentRead read,
      ReadExtent(stream, shard, shard.NewestExtent(), next, limits, horizon));
  if (read.is_in_doubt) return std::nullopt;
  *skipped_expired |= read.skipped_expired;
  const bool lacks_log =
      !read.log.exists || (shard.end.has_value() && !IsComplete(read.log));
  if (read.run.record_count == 0 && lacks_log) return Lagging(read.run.next);
  return Conclude(shard, state, from, std::move(read.run));
}

ShardRead ShardReader::Lagging(Counter next) const {
  ++not_here_yet_count_;
  return {.outcome = ReadOutcome::kNotHereYet,
          .run = {.next = next},
          .millis_behind_latest = 1};
}

absl::Status ShardReader::ReportGap(const Stream& stream, const Shard& shard,
                                    Counter from) const {
  const std::string message = absl::StrCat(
      "cannot read ", ShardIdToString(shard.index), " of stream '", stream.name,
      "': a replica is missing unexpired records after counter ", from,
      "; use another node, and run `trireme cluster verify`");
  // Readers retry, so the log gets the 1st, 2nd, 4th, 8th... of these.
  if (std::has_single_bit(++gap_count_)) LogError(message);
  return MakeError(ErrorReason::kInternalFailure, message);
}

absl::StatusOr<ShardReader::ExtentRead> ShardReader::ReadExtent(
    const Stream& stream, const Shard& shard, const Extent& extent,
    Counter from, const RunLimits& limits, const TrimHorizon& horizon) const {
  ExtentRead read;
  bool is_any = false;
  Counter expected = 0;  // After the previous block.
  const auto take = [&](const StoredBlock& stored) -> absl::StatusOr<bool> {
    const BlockView& block = stored.stored;
    // A dropped log loses its blocks in no particular order.
    if (!read.log.exists) return false;
    // Only the first block can be, because stamps never decrease.
    read.is_in_doubt =
        !horizon.is_recent && block.arrival_ms < horizon.likely_ms;
    if (read.is_in_doubt) return false;
    if (!std::exchange(is_any, true)) {
      read.skipped_expired = block.LeavesGapAfter(extent.InLog(from));
    } else if (block.LeavesGapAfter(expected)) {
      return false;  // The next read reports it.
    }
    expected = block.last() + 1;
    const Counter first = extent.InShard(block.id.first);
    const std::optional<ReadForm> form =
        FormOfNext(read.run, limits, first, stored);
    if (!form.has_value()) return false;
    const BatchOrigin origin{shard.index, shard.created_s, first,
                             block.arrival_ms, stream.id};
    ASSIGN_OR_RETURN(const EncodedBatch batch,
                     EncodeForReaders(*form, origin, stored, keys_));
    return AppendToRun(batch, limits, &read.run);
  };
  for (bool is_whole = false; !is_whole;) {
    is_any = false;
    read = {.run = {.next = from}};
    ASSIGN_OR_RETURN(is_whole,
                     logs_->TryRead({extent.group, {stream.id, extent.log}},
                                    extent.InLog(from), limits.bytes_max,
                                    horizon.certain_ms, take, &read.log));
  }
  if (is_any || read.is_in_doubt || !read.log.exists) return read;
  // If the newest record was to be found, it must have expired. An interrupted
  // catch-up may leave `next` at the start of an entry instead of at a record.
  const bool passes_records =
      read.log.next > extent.InLog(from) && CounterPosition(read.log.next) != 0;
  if (passes_records && read.log.next != read.log.lost_until &&
      read.log.last_arrival_ms >=
          std::max(horizon.possible_ms, read.log.trimmed_until_ms)) {
    // The horizon may have jumped during the read.
    if (horizon.is_recent &&
        read.log.last_arrival_ms >= horizons_.Of(stream).possible_ms)
      return ReportGap(stream, shard, from);
    read.is_in_doubt = true;
    return read;
  }
  read.skipped_expired = passes_records;
  read.run.next = std::max(from, extent.InShard(read.log.next));
  return read;
}

absl::StatusOr<Counter> ShardReader::FindTime(const Stream& stream,
                                              const Shard& shard,
                                              absl::Time time) const {
  const int64_t horizon_ms = horizons_.Of(stream).certain_ms;
  Counter begin = 0;
  for (const Extent& extent : shard.Extents()) {
    begin = std::max(begin, extent.link);
    const bool is_newest = extent.end == 0;
    if (is_newest || !HasExpired(extent, horizon_ms)) {
      ShardState state;
      ASSIGN_OR_RETURN(const Counter found,
                       logs_->FindTime({extent.group, {stream.id, extent.log}},
                                       absl::ToUnixMillis(time), &state));
      // None there: then it gives what comes after its records.
      if (found < state.next || is_newest)
        return std::max(begin, extent.InShard(found));
      if (!IsComplete(state)) return NotHereYet(stream, shard);
    }
    begin = extent.end;
  }
  return begin;
}

ShardState ShardReader::StateOf(const Stream& stream,
                                const Shard& shard) const {
  return StateOfShard(*logs_, stream.id, shard);
}

ShardState ShardReader::StateOf(const Stream& stream,
                                const Extent& extent) const {
  return logs_->StateOf({extent.group, {stream.id, extent.log}});
}

absl::StatusOr<bool> ShardReader::IsFromOtherRestore(const Stream& stream,
                                                     const Shard& shard,
                                                     Counter position) const {
  if (!MayBeFromOtherRestore(shard, StateOf(stream, shard), position))
    return false;
  if (shard.end.has_value())
    return CounterIndex(*shard.end) >= kRestoreIndexGap;
  // A restore leaves a gap for the numbers that were issued after the backup.
  // The gap ends with the previous extent, or at the group's log index.
  Counter reached = shard.earlier.empty() ? 0 : shard.earlier.back().end;
  bool is_reported = false;
  for (const KnownNode& node : logs_->replicas()->KnownNodes()) {
    for (const GroupReport& group : node.report.groups) {
      if (group.group != shard.group) continue;
      is_reported = true;
      reached = std::max(reached, shard.NewestExtent().InShard(
                                      MakeCounter(group.commit_index + 1, 0)));
    }
  }
  if (!is_reported) return NotHereYet(stream, shard);
  return CounterIndex(reached) >= kRestoreIndexGap && position > reached;
}

bool ShardReader::IsElsewhere(const Shard& shard, Counter from) const {
  return logs_->IsCorrupt() || !logs_->IsHere(shard.group) ||
         !logs_->IsHere(shard.ExtentAt(from).group);
}

std::optional<Extent> ShardReader::TieredExtent(StreamId stream,
                                                const Shard& shard,
                                                Counter from) const {
  if (logs_->tier_pool() == nullptr) return std::nullopt;
  for (const Extent& extent : shard.Extents()) {
    if (extent.InLog(from) <
        logs_->LocalFrom({extent.group, {stream, extent.log}}))
      return extent;
  }
  return std::nullopt;
}

WorkPool* ShardReader::PoolFor(StreamId stream, const Shard& shard,
                               Counter from, WorkPool* near,
                               WorkPool* far) const {
  if (TieredExtent(stream, shard, from)) return logs_->tier_pool();
  return IsElsewhere(shard, from) ? far : near;
}

absl::Status ShardReader::AwaitTier(const Stream& stream, const Shard& shard,
                                    Counter from) const {
  const std::optional<Extent> extent = TieredExtent(stream.id, shard, from);
  if (!extent.has_value()) return absl::OkStatus();
  ShardState state;
  return logs_
      ->TryRead(
          {extent->group, {stream.id, extent->log}}, extent->InLog(from),
          /*bytes_max=*/1, horizons_.Of(stream).certain_ms,
          [](const StoredBlock&) { return false; }, &state)
      .status();
}

std::shared_ptr<void> ShardReader::Follow(const Stream& stream,
                                          const Shard& shard) const {
  const Extent extent = shard.NewestExtent();
  return logs_->Follow({extent.group, {stream.id, extent.log}}, shard.index);
}

}  // namespace trireme
