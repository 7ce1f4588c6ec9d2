#include "server/channels/kept_channels.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "server/api/await.h"
#include "server/channels/piped_object.h"
#include "server/reading/start_positions.h"
#include "storage/base/errors.h"
#include "storage/base/logging.h"
#include "storage/base/status_macros.h"
#include "trireme/internal/channel_rows.pb.h"

namespace trireme {
namespace {

constexpr absl::Duration kDuePeriod = absl::Seconds(1);
constexpr absl::Duration kChangeTimeout = absl::Seconds(10);
constexpr absl::Duration kPauseAfterFailure = absl::Seconds(10);
constexpr int kPauseDoublings = 4;
// Of a channel's program, on the same records.
constexpr int kProgramFailuresMax = 3;

}  // namespace

void KeptChannels::Start() {
  if (parts_.places.buckets.empty()) return;
  parts_.timers->After(kDuePeriod, [this] {
    look_pool_.Schedule([this] {
      Look();
      Start();
    });
  });
}

void KeptChannels::Stop() {
  stops_ = true;
  look_pool_.Stop();
  pool_.Stop();
}

std::map<std::string, KeptChannels::Counts> KeptChannels::CountsById() const {
  absl::MutexLock lock(&mu_);
  return counts_;
}

bool KeptChannels::Leads(GroupId group) const {
  return parts_.is_alone ||
         (parts_.replicas->HasGroup(group) &&
          parts_.replicas->LeaderOf(group) == parts_.replicas->self());
}

void KeptChannels::Look() {
  const std::vector<Channel> channels = parts_.channels->List();
  ForgetOthers(channels);
  for (const Channel& channel : channels) {
    if (stops_) return;
    LookAt(channel);
  }
}

void KeptChannels::ForgetOthers(const std::vector<Channel>& channels) {
  std::set<absl::string_view> there;
  for (const Channel& channel : channels) there.insert(channel.id);
  absl::MutexLock lock(&mu_);
  std::erase_if(counts_,
                [&](const auto& one) { return !there.contains(one.first); });
  std::erase_if(due_, [&](const auto& one) {
    return !there.contains(one.first.first) && !one.second.is_busy;
  });
  for (auto& [id, counts] : counts_) counts.waiting = absl::ZeroDuration();
}

void KeptChannels::LookAt(const Channel& channel) {
  const StreamPtr stream =
      parts_.catalog->Find(StreamId(channel.row.stream_id()));
  const bool ends = channel.status() == OutletStatus::kDeleting ||
                    stream == nullptr ||
                    stream->status == StreamStatus::kDeleting;
  if (ends && Leads(kMetaGroup)) return Remove(channel);
  if (ends) return;
  if (channel.status() != OutletStatus::kActive) {
    if (Leads(kMetaGroup)) Begin(channel, stream);
    return;
  }
  for (const Shard& shard : stream->shards) LookAtShard(channel, stream, shard);
}

void KeptChannels::LookAtShard(const Channel& channel, const StreamPtr& stream,
                               const Shard& shard) {
  if (!Leads(shard.NewestExtent().group)) return;
  const Counter next = parts_.reader->StateOf(*stream, shard).next;
  const v1::ChannelPositionRow position = positions_.Get(channel, shard.index);
  const DueKey key(channel.id, shard.index);
  if (position.next() >= next) {
    // Of somebody who was slower.
    if (!position.problem().empty())
      positions_.NoteProblem(channel, shard.index, "");
    absl::MutexLock lock(&mu_);
    const auto known = due_.find(key);
    if (known != due_.end() && !known->second.is_busy) due_.erase(known);
    return;
  }
  const auto is_new = [&] {
    absl::MutexLock lock(&mu_);
    return !due_.contains(key);
  };
  const absl::Duration now = parts_.clock->MonotonicNow();
  // It may have waited at another node already.
  const absl::Duration since =
      is_new() ? now - AgeOf(*stream, shard, position.next()) : now;
  Due taken;
  {
    absl::MutexLock lock(&mu_);
    Due& due = due_.try_emplace(key, Due{since}).first->second;
    absl::Duration& waiting = counts_[channel.id].waiting;
    waiting = std::max(waiting, now - due.since);
    int& busy = busy_[channel.id];
    const absl::Duration at = std::max(
        due.since + absl::Seconds(channel.row.freshness_s()), due.not_before);
    if (due.is_busy || now < at || busy == kThreadsOfOne) return;
    ++busy;
    due.is_busy = true;
    if (due.to == 0) due.to = next;
    taken = due;
  }
  const auto index = static_cast<size_t>(&shard - stream->shards.data());
  pool_.Schedule([this, channel, stream, index, taken] {
    Deliver(channel, stream, index, taken);
  });
}

// Of the first record from there on.
absl::Duration KeptChannels::AgeOf(const Stream& stream, const Shard& shard,
                                   Counter position) const {
  const auto first = parts_.reader->ReadLog(stream, shard, position, {1, 1});
  if (!first.ok() || first->run.record_count == 0) return absl::ZeroDuration();
  return std::max(absl::ZeroDuration(),
                  parts_.clock->WallNow() -
                      absl::FromUnixMillis(first->run.last_arrival_ms));
}

void KeptChannels::Deliver(const Channel& channel, const StreamPtr& stream,
                           size_t index, Due due) {
  const Shard& shard = stream->shards[index];
  absl::Status delivered = DeliverAll(channel, *stream, shard, &due);
  if (stops_) return;
  if (ReasonOf(delivered) == ErrorReason::kResourceInUse)
    delivered = absl::OkStatus();  // Somebody else's matter now.
  if (!delivered.ok()) {
    LogWarning(absl::StrCat("channel ", channel.row.name(),
                            " does not deliver shard ", shard.index.value(),
                            " of stream ", stream->name,
                            " yet: ", delivered.message()));
    positions_.NoteProblem(channel, shard.index, delivered.message());
  }
  absl::MutexLock lock(&mu_);
  if (--busy_[channel.id] == 0) busy_.erase(channel.id);
  const DueKey key(channel.id, shard.index);
  if (delivered.ok()) {
    due_.erase(key);
    return;
  }
  due.is_busy = false;
  // A bucket may be away for long; a program is asked again and then helped,
  // and a replica or a leader is soon back.
  const absl::Duration pause =
      IsProgramFailure(delivered) ||
              ReasonOf(delivered) == ErrorReason::kNoLeader ||
              ReasonOf(delivered) == ErrorReason::kOutcomeUnknown
          ? kDuePeriod
          : kPauseAfterFailure * (1 << std::min(due.failures, kPauseDoublings));
  due.not_before = parts_.clock->MonotonicNow() + pause;
  ++due.failures;
  due_[key] = due;
}

absl::Status KeptChannels::DeliverAll(const Channel& channel,
                                      const Stream& stream, const Shard& shard,
                                      Due* due) {
  Portion portion;
  Counter from = positions_.Get(channel, shard.index).next();
  while (from < due->to) {
    ASSIGN_OR_RETURN(
        const Delivered delivered,
        DeliverPortion(channel, stream, shard,
                       {from, due->to, portion.records()}, &portion, due));
    if (delivered.next == from) {
      // A portion that was too large; or nothing is there yet, of a log
      // elsewhere.
      if (portion.is_all()) break;
      continue;
    }
    RETURN_IF_ERROR(
        positions_.Advance(channel, shard.index, from, delivered.next));
    from = delivered.next;
    absl::MutexLock lock(&mu_);
    Counts& counts = counts_[channel.id];
    counts.delivered += delivered.records;
    counts.refused += delivered.refused;
  }
  return absl::OkStatus();
}

// What the channel's program fails on is tried again after a while, and then in
// smaller portions.
absl::StatusOr<Delivered> KeptChannels::DeliverPortion(
    const Channel& channel, const Stream& stream, const Shard& shard,
    const DeliveredRange& range, Portion* portion, Due* due) {
  absl::StatusOr<Delivered> delivered =
      DeliverShard(*parts_.reader, channel, stream, shard, range, tools_);
  if (delivered.ok()) portion->Succeeded();
  if (!IsProgramFailure(delivered.status())) return delivered;
  if (!portion->has_narrowed()) {
    if (due->failed_at != range.from) due->program_failures = 0;
    due->failed_at = range.from;
    if (++due->program_failures < kProgramFailuresMax) return delivered;
  }
  if (!portion->Failed()) return Delivered{range.from};
  return DeliverShard(*parts_.reader, channel, stream, shard, range, tools_,
                      delivered.status().message());
}

// It delivers what comes from now on; shards that come later, from their
// beginnings.
void KeptChannels::Begin(const Channel& channel, const StreamPtr& stream) {
  if (channel.status() == OutletStatus::kCreating) {
    const absl::StatusOr<ShardPositions> start =
        channel.row.has_start_positions()
            ? PositionsIn(channel.row.start_positions())
            : PositionsAt(*parts_.reader, *stream,
                          EarliestCreation(channel.row.created_ms()));
    if (!start.ok()) return;  // Tried again, as all of this.
    for (const auto& [shard, first] : *start) {
      const Counter position = positions_.Get(channel, shard).next();
      if (position < first &&
          !positions_.Advance(channel, shard, position, first).ok())
        return;
    }
  }
  (void)Await<absl::Status>([&](auto done) {
    parts_.channels->Update(
        channel.id,
        [](v1::ChannelRow* row) {
          if (row->status() != static_cast<uint32_t>(OutletStatus::kDeleting))
            row->set_status(static_cast<uint32_t>(OutletStatus::kActive));
          row->clear_start_positions();
          return absl::OkStatus();
        },
        kChangeTimeout, std::move(done));
  });
}

void KeptChannels::Remove(const Channel& channel) {
  (void)Await<absl::Status>([&](auto done) {
    parts_.channels->Remove(channel, positions_.KeysOf(channel), kChangeTimeout,
                            std::move(done));
  });
}

}  // namespace trireme
