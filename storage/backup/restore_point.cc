#include "storage/backup/restore_point.h"

#include <algorithm>

#include "absl/container/inlined_vector.h"
#include "absl/strings/str_cat.h"
#include "storage/backup/backup_holes.h"
#include "storage/backup/plain_secrets.h"
#include "storage/backup/queue_progress.h"
#include "storage/base/clock.h"
#include "storage/base/machine.h"
#include "storage/base/record.h"
#include "storage/base/sequence_number.h"
#include "storage/base/shard_id.h"
#include "storage/base/status_macros.h"
#include "storage/shards/retention.h"
#include "storage/state/transfer_chunk.h"
#include "storage/tables/system_tables.h"

namespace trireme {
namespace {

// Nearly always one or none, but a block can join puts that used different
// keys.
absl::InlinedVector<uint32_t, 2> DataKeysOf(const BlockView& block) {
  absl::InlinedVector<uint32_t, 2> keys;
  RecordBatchReader records(block.batch);
  for (RecordView record; records.Next(&record);) {
    const std::optional<uint32_t> key = KeyNumberOf(record);
    if (key.has_value() && (keys.empty() || keys.back() != *key))
      keys.push_back(*key);
  }
  return keys;
}

std::string DescribeGap(const LogGap& gap) {
  const auto text = [](int64_t ms) {
    return absl::FormatTime("%Y-%m-%dT%H:%M:%E3SZ", absl::FromUnixMillis(ms),
                            absl::UTCTimeZone());
  };
  return absl::StrCat("corrupt records that arrived ",
                      gap.since_ms == 0 ? "up" : "from " + text(gap.since_ms),
                      " to ", text(gap.until_ms), " are left out");
}

}  // namespace

void LogContents::Add(const BlockView& block) {
  if (block.id.first < next) return;
  next = block.last() + 1;
  record_count += block.record_count;
  for (const uint32_t key : DataKeysOf(block))
    newest_ms_by_data_key[key] = block.arrival_ms;
}

absl::StatusOr<RestorePoint> RestorePoint::Load(const OpenedBackup* backup,
                                                size_t run,
                                                const KeyWrappings& wrappings) {
  const BackupRun& chosen = backup->index.runs[run];
  ASSIGN_OR_RETURN(const GroupInstall before,
                   ReadPartHeader(*backup, chosen, chosen.groups.front()));
  std::optional<GroupInstall> after;
  if (chosen.meta_after.has_value()) {
    ASSIGN_OR_RETURN(after,
                     ReadPartHeader(*backup, chosen, *chosen.meta_after));
  }
  RestorePoint point(backup, run,
                     RestoredCatalog::Of(before, after ? *after : before));
  wrappings.ApplyTo(&point.catalog_.tables);
  point.time_ = ExpiryTime(chosen.newest_stamp());
  // A shard may have moved to any group since, so all continue from the
  // highest. An earlier run may be ahead of a salvaged one.
  for (size_t i = 0; i <= run; ++i) {
    for (const BackupPart* part : backup->index.runs[i].AllParts())
      point.index_ = std::max(point.index_, part->index);
  }
  if (point.index_ > CounterIndex(kCounterMax) / 2) {
    return absl::FailedPreconditionError(
        absl::StrCat("cannot restore run ", chosen.name, ": its log index ",
                     point.index_, " leaves too few sequence numbers"));
  }
  point.index_ += kRestoreIndexGap;
  RETURN_IF_ERROR(point.ListLogs());
  return point;
}

absl::Status RestorePoint::ListLogs() {
  logs_.clear();
  for (const auto& [id, stream] : catalog_.streams) {
    for (const Shard& shard : stream->shards) {
      for (const Extent& extent : shard.Extents()) {
        if (extent.group == kMetaGroup ||
            extent.group.value() >= group_count()) {
          return absl::DataLossError(
              absl::StrCat("the backup is corrupt: stream ", stream->name,
                           " has records in group ", extent.group.value(),
                           ", which run ", run().name, " lacks"));
        }
        std::optional<Counter> end =
            extent == shard.NewestExtent() ? shard.end : extent.end;
        if (end.has_value()) end = extent.InLog(*end);
        logs_[extent.group][{id, extent.log}] = {stream.get(), &shard, extent,
                                                 end};
      }
    }
  }
  return absl::OkStatus();
}

AppliedPosition RestorePoint::PositionOf(GroupId group) const {
  AppliedPosition position{.index = index_, .term = 1};
  if (group.value() >= group_count()) return position;
  const BackupPart& part = run().groups[group.value()];
  position.term = std::max(position.term, part.term);
  position.stamp_ms = part.stamp_ms;
  return position;
}

// If the clocks were ahead during the run, only trimmed records count as gone.
ExpiryTime RestorePoint::ExpiryAtEnd() const {
  const bool was_ahead = run().expiry_time() >
                         Machine::Current().clock()->WallNow() + kExpirySlack;
  return was_ahead ? ExpiryTime() : ExpiryTime(run().expiry_time());
}

std::vector<std::string> RestorePoint::holes() const {
  return DescribeHoles(run(), catalog_.streams, ExpiryAtEnd());
}

absl::Status RestorePoint::PrepareCluster(uint32_t formed_groups) {
  skips_expired_by_ = ExpiryAtEnd();
  catalog_.account.format_level = kFormatLevel;
  catalog_.account.added_groups.clear();
  if (group_count() > formed_groups)
    catalog_.account.added_groups.push_back({.until = group_count()});
  NoteLeftOutSecrets();
  RemoveMarksOfLeftOutKeys(&catalog_.tables);
  return LoadQueues();
}

absl::Status RestorePoint::PrepareStream(StreamId stream) {
  catalog_.KeepOnly(stream);
  NoteLeftOutSecrets();
  RETURN_IF_ERROR(ListLogs());
  return LoadQueues();
}

void RestorePoint::NoteLeftOutSecrets() {
  for (const std::string& sentence : DescribeLeftOutSecrets(catalog_.tables))
    warnings_.push_back(absl::StrCat("run ", run().name, ": ", sentence));
}

absl::Status RestorePoint::LoadQueues() {
  ASSIGN_OR_RETURN(const std::vector<std::string> without_journal,
                   RestoreQueueProgress(*backup_, run_, &catalog_));
  for (const std::string& queue : without_journal) {
    warnings_.push_back(
        absl::StrCat("Run ", run().name, " has no journal of queue ", queue,
                     ", so the queue may deliver acknowledged records again."));
  }
  return absl::OkStatus();
}

absl::Status RestorePoint::Send(GroupId group, TakeChunk take,
                                const DivertBlock& divert) {
  ChunkStream chunks(group, PositionOf(group), take);
  if (group == kMetaGroup) {
    catalog_.WriteTo(&chunks);
  } else if (group.value() < group_count()) {
    RETURN_IF_ERROR(SendRecords(group, divert, &chunks));
  }
  RETURN_IF_ERROR(chunks.Finish());
  return SendHoles(group, take);
}

// No block's link can tell readers of a hole at the end of a log.
absl::Status RestorePoint::SendHoles(GroupId group, TakeChunk take) const {
  if (group.value() >= group_count()) return absl::OkStatus();
  for (const LogHole& hole : run().groups[group.value()].holes) {
    if (!catalog_.streams.contains(hole.log.stream)) continue;
    TransferChunk chunk(group);
    chunk.AddHole(hole);
    RETURN_IF_ERROR(take(chunk.Take()));
  }
  return absl::OkStatus();
}

absl::Status RestorePoint::SendRecords(GroupId group, const DivertBlock& divert,
                                       ChunkStream* chunks) {
  const Logs& logs = logs_[group];
  if (logs.empty() && !run().is_salvaged) return absl::OkStatus();
  ASSIGN_OR_RETURN(
      const GroupInstall header,
      ReadPartHeader(*backup_, run(), run().groups[group.value()]));
  const auto is_skipped = [this](const Stream& stream, int64_t arrival_ms) {
    return skips_expired_by_.has_value() &&
           arrival_ms < stream.TrimHorizonMs(*skips_expired_by_);
  };
  for (const auto& [key, log] : logs) {
    const ShardRecord found = header.RecordOf(key);
    // The receiver learns from the blocks where the log ends. If all have
    // expired, only that end tells a reader that it has missed some.
    const bool has_no_blocks = is_skipped(*log.stream, found.last_arrival_ms);
    chunks->Next().AddShard(
        {key,
         {.created_s = log.shard->created_s,
          .next = has_no_blocks ? found.next : 0,
          .last_arrival_ms = has_no_blocks ? found.last_arrival_ms : 0,
          .end = log.end,
          .opened = true,
          .retention = std::max(
              log.stream->retention,
              log.stream->retention_next.value_or(absl::ZeroDuration())),
          .retention_change = log.stream->retention_change,
          .restored = found.restored,
          .imported = found.imported,
          .trimmed_until_ms = found.trimmed_until_ms,
          .lost_until = found.lost_until}});
  }
  for (const PlacedProducerRow& producer : header.producers()) {
    if (!logs.contains(producer.shard)) continue;
    chunks->Next().AddProducer({group, producer.shard, producer.id},
                               EncodeProducerRow(producer.row));
  }
  GroupContents contents;
  RETURN_IF_ERROR(
      ReadBlocksUpTo(*backup_, run_, group, [&](const BlockView& block) {
        contents[block.id.shard].Add(block);
        const auto log = logs.find(block.id.shard);
        if (log == logs.end()) return absl::OkStatus();
        const Stream& stream = *log->second.stream;
        if (is_skipped(stream, block.arrival_ms)) return absl::OkStatus();
        // Readers would wait for that key forever. CheckGroup reports the loss.
        for (const uint32_t key : DataKeysOf(block)) {
          if (!HasDataKey(stream.id, key)) return absl::OkStatus();
        }
        records_sent_ += block.record_count;
        if (divert != nullptr) {
          const absl::StatusOr<bool> is_diverted = divert(stream, block);
          if (is_diverted.value_or(true)) return is_diverted.status();
        }
        chunks->Next().AddBlock(block);
        return chunks->status();
      }));
  CheckGroup(group, header, contents);
  return absl::OkStatus();
}

bool RestorePoint::HasDataKey(StreamId stream, uint32_t number) const {
  const auto* const keys = catalog_.tables.Find(kDataKeyTable);
  return keys != nullptr &&
         FindItem(keys->second, DataKeyRowName(stream, number)) != nullptr;
}

void RestorePoint::CheckGroup(GroupId group, const GroupInstall& header,
                              const GroupContents& contents) {
  const Logs& logs = logs_[group];
  const auto report = [&](const Log& log, const std::string& loss) {
    losses_.push_back(absl::StrCat(ShardIdToString(log.shard->index),
                                   " of stream ", log.stream->name,
                                   " in group ", group.value(), ": ", loss));
  };
  for (const LogGap& gap : run().groups[group.value()].gaps) {
    if (gap.log.stream >= kFirstJournalStream) {
      warnings_.push_back(absl::StrCat(
          "The journal of a queue in group ", group.value(),
          " was corrupt, so it may deliver acknowledged records again."));
    }
    const auto log = logs.find(gap.log);
    if (log != logs.end() &&
        gap.until_ms >= log->second.stream->TrimHorizonMs(ExpiryAtEnd()))
      report(log->second, DescribeGap(gap));
  }
  for (const auto& [key, log] : logs) {
    const auto found = contents.find(key);
    const std::string loss =
        LossOf(log, header.RecordOf(key),
               found == contents.end() ? LogContents() : found->second);
    if (!loss.empty()) report(log, loss);
  }
  // In other runs, such records were put after the run began.
  if (!run().is_salvaged) return;
  for (const ShardChange& log : header.shards()) {
    const auto found = contents.find(log.shard);
    const bool is_newer_stream =
        log.shard.stream < kFirstJournalStream &&
        log.shard.stream.value() >= catalog_.next_stream_id;
    const auto stream = catalog_.streams.find(log.shard.stream);
    if (!log.record.exists() || logs.contains(log.shard) ||
        found == contents.end() ||
        (!is_newer_stream && stream == catalog_.streams.end()))
      continue;
    losses_.push_back(absl::StrCat(
        found->second.record_count, " records of ",
        is_newer_stream ? "a new stream" : "stream " + stream->second->name,
        " in group ", group.value(),
        " are left out, because the catalog does not know their shard"));
  }
}

std::string RestorePoint::LossOf(const Log& log, const ShardRecord& record,
                                 const LogContents& contents) const {
  const Stream& stream = *log.stream;
  const bool has_expired = log.extent == log.shard->NewestExtent()
                               ? stream.IsExpired(*log.shard, time_)
                               : stream.IsExpired(log.extent, time_);
  // A log of a stream that still exists is dropped only once it has expired.
  if (has_expired || record.dropped || stream.status == StreamStatus::kCreating)
    return "";
  if (!record.opened) return "its log is missing";
  if (log.end.has_value() && !record.end.has_value())
    return "its log ends before the shard was closed or moved";
  const int64_t horizon_ms = std::max(stream.TrimHorizonMs(time_),
                                      HorizonOf(record.retention, time_)) +
                             kExpirySlackMs;
  // An interrupted catch-up may leave `next` at the start of an entry.
  if (record.next > contents.next && CounterPosition(record.next) != 0 &&
      record.last_arrival_ms >= horizon_ms)
    return "its newest records are missing";
  for (const auto& [key, newest_ms] : contents.newest_ms_by_data_key) {
    if (newest_ms >= horizon_ms && !HasDataKey(stream.id, key))
      return absl::StrCat("the data key ", key, " of some records is missing");
  }
  return "";
}

}  // namespace trireme
