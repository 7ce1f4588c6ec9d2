#include "server/cluster/inspection/lag_meter.h"

#include <algorithm>
#include <iterator>
#include <string>
#include <utility>

#include "absl/hash/hash.h"
#include "server/base/api/await.h"
#include "server/delivery/channels/channel_operations.h"
#include "server/streams/reading/checkpoint_lag.h"
#include "storage/base/sequence_number.h"
#include "storage/consumer_groups/lease_lineage.h"

namespace trireme {
namespace {

constexpr absl::Duration kOtherCellTimeout = absl::Seconds(2);
// For all readers together: what one measurement reads to count records, and
// the spans that it remembers, which take 5 MB.
constexpr size_t kLagReadBytes = 16U << 20;
constexpr size_t kLagSpansMax = 100'000;
// An idle channel is measured only in one of so many measurements.
constexpr uint64_t kIdleChannelTurns = 12;

std::string CheckpointText(const Shard& shard, const LeasePosition& position) {
  switch (position.kind) {
    case LeasePositionKind::kTrimHorizon:
      return "TRIM_HORIZON";
    case LeasePositionKind::kLatest:
      return "LATEST";
    case LeasePositionKind::kAtTimestamp:
      return "AT_TIMESTAMP";
    case LeasePositionKind::kShardEnd:
      return "SHARD_END";
    case LeasePositionKind::kSequenceNumber:
      break;
  }
  return SequenceNumber{shard.created_s, shard.index, position.counter,
                        position.record_s}
      .ToString();
}

History::Series SeriesOf(const Channel& channel) {
  return {StreamId(channel.row.stream_id()), History::Kind::kChannelBehind,
          channel.row.name()};
}

uint32_t CountLeaseOwners(const ReaderLeases& leases) {
  std::set<std::string> owners;
  for (const auto& [shard, lease] : leases.leases) owners.insert(lease.owner);
  owners.erase("");
  return static_cast<uint32_t>(owners.size());
}

}  // namespace

std::vector<ReaderLag> LagMeter::MeasureAll(
    const std::vector<KclTable>& tables) {
  const Catalog& catalog = parts_.router->catalog();
  std::vector<ReaderLeases> readers = GroupLeases(nullptr);
  for (const KclTable& table : tables) {
    for (ReaderLeases& leases :
         FindKclStreams(table, catalog, *parts_.reader)) {
      leases.workers = CountLeaseOwners(leases);
      readers.push_back(std::move(leases));
    }
  }
  Streams streams;
  for (const ReaderLeases& leases : readers)
    streams.try_emplace(leases.stream->id, leases.stream);
  std::vector<Channel> channels;
  for (Channel& channel : parts_.channels->List()) {
    StreamPtr stream = catalog.Find(StreamId(channel.row.stream_id()));
    if (stream == nullptr || channel.status() == OutletStatus::kDeleting)
      continue;
    streams.try_emplace(stream->id, stream);
    channels.push_back(std::move(channel));
  }
  DownGroups down = AskOtherCells(streams);
  std::vector<ReaderLag> idle = AddChannels(channels, streams, down, &readers);
  std::vector<ReaderLag> lags;
  size_t lagging = 0;
  for (ReaderLeases& leases : readers) {
    PinLatest(down, &leases);
    if (lags.emplace_back(MeasureTime(leases, &down)).millis_behind > 0)
      ++lagging;
  }
  for (size_t i = 0; i < lags.size(); ++i)
    CountRecords(*readers[i].stream, std::max<size_t>(lagging, 1), &lags[i]);
  std::ranges::move(idle, std::back_inserter(lags));
  AddQueues(&lags);
  std::map<History::Series, Memory> kept;
  for (ReaderLag& lag : lags) {
    Memory& memory = kept[lag.reader] = std::move(memories_[lag.reader]);
    lag.stays_unmeasured = memory.was_unmeasured && lag.unmeasured_shards > 0;
    memory.was_unmeasured = lag.unmeasured_shards > 0;
    if (lag.millis_behind != 0 || lag.is_failing) memory.idle_mark.reset();
    if (lag.reader.kind == History::Kind::kChannelBehind)
      lag.shards = std::vector<ShardLag>();
  }
  memories_ = std::move(kept);
  std::ranges::sort(lags, {}, &ReaderLag::reader);
  return lags;
}

std::optional<ReaderLag> LagMeter::MeasureGroup(
    const History::Series& group) const {
  const std::vector<ReaderLeases> found = GroupLeases(&group);
  if (found.empty()) return std::nullopt;
  DownGroups down = AskOtherCells({{group.stream, found.front().stream}});
  return MeasureTime(found.front(), &down);
}

ReaderLag LagMeter::MeasureChannel(const Channel& channel,
                                   StreamPtr stream) const {
  const ReaderLeases leases = ChannelLeases(channel, std::move(stream));
  DownGroups down = AskOtherCells({{leases.stream->id, leases.stream}});
  return MeasureTime(leases, &down);
}

std::vector<ReaderLag> LagMeter::AddChannels(
    const std::vector<Channel>& channels, const Streams& streams,
    const DownGroups& down, std::vector<ReaderLeases>* readers) {
  std::map<StreamId, std::optional<size_t>> ends;
  std::vector<ReaderLag> idle;
  uint64_t turn = ++measurements_;
  for (const Channel& channel : channels) {
    const StreamPtr& stream = streams.at(StreamId(channel.row.stream_id()));
    const auto [end, is_new] = ends.try_emplace(stream->id);
    if (is_new) end->second = HashOfEnds(*stream, down);
    History::Series reader = SeriesOf(channel);
    std::optional<size_t> mark;
    if (end->second.has_value() && !channel.has_source_backup() &&
        channel.row.firehose().problem().empty())
      mark = absl::HashOf(*end->second, channel.id);
    const bool is_its_turn = turn++ % kIdleChannelTurns == 0;
    if (std::exchange(memories_[reader].idle_mark, mark) != mark ||
        !mark.has_value() || is_its_turn) {
      readers->push_back(ChannelLeases(channel, stream));
      continue;
    }
    idle.push_back(
        {.reader = std::move(reader), .millis_behind = 0, .records_behind = 0});
  }
  return idle;
}

std::optional<size_t> LagMeter::HashOfEnds(const Stream& stream,
                                           const DownGroups& down) const {
  const Replicas& replicas = *parts_.logs->replicas();
  if (replicas.IsStale(kMetaGroup)) return std::nullopt;
  size_t hash = 0;
  for (const Shard& shard : stream.shards) {
    if (down.contains(shard.group) || replicas.IsStale(shard.group))
      return std::nullopt;
    const ShardState state = parts_.reader->StateOf(stream, shard);
    if (!state.exists) return std::nullopt;
    hash = absl::HashOf(hash, shard.index, state.next, state.end);
  }
  return hash;
}

std::vector<ReaderLeases> LagMeter::GroupLeases(
    const History::Series* only) const {
  std::vector<ReaderLeases> all;
  parts_.leases->Read([&](const ConsumerGroups& groups) {
    for (const auto& [id, group] : groups) {
      History::Series reader{id.stream, History::Kind::kGroupBehind,
                             group.name};
      if (only != nullptr && reader != *only) continue;
      ReaderLeases& copy = all.emplace_back();
      copy.reader = std::move(reader);
      copy.workers = static_cast<uint32_t>(group.workers.size());
      for (const auto& [shard, lease] : group.leases) {
        const auto worker = group.workers.find(lease.owner);
        copy.leases[shard] = {
            worker == group.workers.end() ? "" : worker->second.name,
            lease.checkpoint};
      }
    }
  });
  for (ReaderLeases& group : all)
    group.stream = parts_.router->catalog().Find(group.reader.stream);
  std::erase_if(all, [](const auto& group) { return group.stream == nullptr; });
  return all;
}

ReaderLeases LagMeter::ChannelLeases(const Channel& channel,
                                     StreamPtr stream) const {
  ReaderLeases leases;
  leases.reader = SeriesOf(channel);
  leases.stream = std::move(stream);
  leases.is_failing =
      !parts_.channel_operations->ProgressOf(channel).problem.empty();
  leases.buffering = absl::Seconds(channel.row.freshness_s());
  if (channel.status() == OutletStatus::kCreating) return leases;
  const PositionRows positions = ChannelPositions(parts_.tables).All(channel);
  for (const Shard& shard : leases.stream->shards) {
    const auto row = positions.find(shard.index);
    leases.leases[shard.index].checkpoint =
        CheckpointBefore(row == positions.end() ? 0 : row->second.next());
  }
  return leases;
}

LagMeter::DownGroups LagMeter::AskOtherCells(const Streams& streams) const {
  std::map<GroupId, std::vector<LogPlace>> elsewhere;
  for (const auto& [id, stream] : streams) {
    for (const Shard& shard : stream->shards) {
      if (parts_.logs->IsHere(shard.group)) continue;
      elsewhere[shard.group].push_back(
          {shard.group, {id, shard.NewestExtent().log}});
    }
  }
  DownGroups down;
  for (const auto& logs : elsewhere) {
    if (down.contains(logs.first)) continue;
    const absl::Status fresh = Await(parts_.logs->AwaitFresh(
        logs.second, RequestContext(parts_.clock, kOtherCellTimeout)));
    if (!fresh.ok()) MarkCellDown(logs.first, &down);
  }
  return down;
}

void LagMeter::MarkCellDown(GroupId group, DownGroups* down) const {
  const Cells cells = parts_.router->catalog().cells();
  for (uint32_t i = 0; i < cells.group_count(); ++i) {
    if (!parts_.logs->IsHere(GroupId(i)) &&
        cells.CellOf(GroupId(i)) == cells.CellOf(group))
      down->emplace(i);
  }
}

void LagMeter::PinLatest(const DownGroups& down, ReaderLeases* leases) {
  std::map<ShardIndex, Counter>& ends = memories_[leases->reader].pinned_ends;
  std::map<ShardIndex, Counter> earlier = std::exchange(ends, {});
  for (auto& [index, lease] : leases->leases) {
    if (lease.checkpoint.kind != LeasePositionKind::kLatest) continue;
    const Shard* const shard = leases->stream->FindShard(index);
    if (shard != nullptr && !down.contains(shard->group) &&
        !parts_.logs->replicas()->IsStale(shard->group))
      earlier.try_emplace(index,
                          parts_.reader->StateOf(*leases->stream, *shard).next);
    if (earlier.contains(index))
      lease.pinned = CheckpointBefore(ends[index] = earlier[index]);
  }
}

// A child gets its lease only when a worker finishes its parents. Without
// workers its records wait too, so they count from the start of the child.
ReaderLag LagMeter::MeasureTime(const ReaderLeases& leases,
                                DownGroups* down) const {
  ReaderLag lag{.reader = leases.reader,
                .stream_is_uncertain = leases.stream_is_uncertain,
                .workers = leases.workers,
                .is_failing = leases.is_failing,
                .buffering = leases.buffering};
  if (lag.reader.kind == History::Kind::kGroupBehind)
    lag.has_workers = lag.workers > 0;
  const bool has_checkpoints = !parts_.logs->replicas()->IsStale(kMetaGroup);
  std::set<std::optional<ShardIndex>> seen;
  for (const Shard& shard : leases.stream->shards) {
    const auto lease = leases.leases.find(shard.index);
    if (lease == leases.leases.end() && !seen.contains(shard.parent) &&
        !seen.contains(shard.adjacent_parent))
      continue;
    seen.insert(shard.index);
    ShardLag& row = lag.shards.emplace_back(ShardLag{.shard = shard.index});
    LeasePosition checkpoint;
    if (lease != leases.leases.end()) {
      checkpoint = lease->second.checkpoint;
      row.owner = lease->second.owner;
      row.checkpoint = CheckpointText(shard, checkpoint);
    }
    const bool is_at_latest = checkpoint.kind == LeasePositionKind::kLatest;
    lag.is_lower_bound |= is_at_latest;
    if (is_at_latest) checkpoint = lease->second.pinned.value_or(checkpoint);
    if (checkpoint.kind == LeasePositionKind::kLatest ||
        checkpoint.kind == LeasePositionKind::kShardEnd)
      continue;
    const GroupId first = shard.ExtentAt(checkpoint.counter + 1).group;
    if (has_checkpoints && !down->contains(first) &&
        !down->contains(shard.group)) {
      const absl::Duration start = parts_.clock->MonotonicNow();
      const ExpiryTime now = parts_.clock->ExpiryNow();
      bool has_missed = false;
      const auto behind = MillisBehind(
          *parts_.reader, *leases.stream, shard,
          CheckpointToResume(*leases.stream, shard, checkpoint, now), now.now(),
          &has_missed, &row.oldest);
      // A channel may still have them in memory, and reports its own losses.
      lag.has_missed |=
          has_missed && lag.reader.kind != History::Kind::kChannelBehind;
      if (!behind.ok() &&
          parts_.clock->MonotonicNow() - start >= kOtherCellTimeout)
        MarkCellDown(first, down);
      row.millis_behind = behind.value_or(std::nullopt);
    }
    if (!row.millis_behind.has_value()) ++lag.unmeasured_shards;
    if (is_at_latest && row.millis_behind == 0) row.millis_behind.reset();
    lag.millis_behind = std::max(lag.millis_behind, row.millis_behind);
  }
  // A partial measurement can show a lag, but not that there is none.
  lag.is_lower_bound |= lag.unmeasured_shards > 0;
  if (lag.unmeasured_shards > 0 && lag.millis_behind == 0)
    lag.millis_behind.reset();
  return lag;
}

void LagMeter::CountRecords(const Stream& stream, size_t lagging,
                            ReaderLag* lag) {
  std::map<ShardIndex, ShardBacklog>& backlogs =
      memories_[lag->reader].backlogs;
  std::map<ShardIndex, ShardBacklog> earlier = std::exchange(backlogs, {});
  if (!lag->millis_behind.has_value()) return;
  BacklogTally tally{.horizon_ms =
                         stream.TrimHorizonMs(parts_.clock->ExpiryNow())};
  size_t spans = 0;
  for (const ShardLag& row : lag->shards) {
    const auto counted = earlier.find(row.shard);
    if (row.millis_behind <= 0 || counted == earlier.end()) continue;
    tally.records += counted->second.records();
    spans += counted->second.span_count();
    backlogs.insert(earlier.extract(counted));
  }
  if (spans < kLagSpansMax / lagging)
    tally.bytes_left = kLagReadBytes / lagging;
  for (const ShardLag& row : lag->shards) {
    if (row.millis_behind <= 0) continue;
    // Once the budget is spent, the oldest record stands for the shard.
    if (tally.bytes_left == 0 && !backlogs.contains(row.shard)) {
      ++tally.records;
      tally.is_lower_bound = true;
      continue;
    }
    const Shard& shard = *stream.FindShard(row.shard);
    if (!backlogs[row.shard]
             .Update(*parts_.logs, stream.id, shard, row.oldest, &tally)
             .ok())
      return;
    tally.is_lower_bound |= parts_.logs->replicas()->IsStale(shard.group);
  }
  lag->records_behind = tally.records;
  lag->is_lower_bound |= tally.is_lower_bound;
}

void LagMeter::AddQueues(std::vector<ReaderLag>* lags) const {
  std::map<std::string, QueueReport> reports;
  for (const KnownNode& node : parts_.logs->replicas()->KnownNodes()) {
    if (node.age > kSilenceMax) continue;
    for (const QueueReport& report : node.report.queues)
      reports[report.id] = report;
  }
  for (const Queue& queue : parts_.queues->List()) {
    const StreamPtr stream =
        parts_.router->catalog().Find(StreamId(queue.row.stream_id()));
    if (stream == nullptr || queue.status() == OutletStatus::kDeleting)
      continue;
    ReaderLag& lag = lags->emplace_back();
    lag.reader = {stream->id, History::Kind::kQueueBehind, queue.row.name()};
    const auto found = reports.find(queue.id);
    lag.has_missed = found != reports.end() && found->second.has_missed;
    if (found == reports.end() ||
        (found->second.is_lower_bound && found->second.records == 0)) {
      lag.unmeasured_shards = static_cast<uint32_t>(stream->shards.size());
      continue;
    }
    lag.millis_behind = found->second.oldest_age_ms;
    lag.records_behind = found->second.records;
    lag.is_lower_bound = found->second.is_lower_bound;
    lag.has_workers = found->second.has_workers;
  }
}

}  // namespace trireme
