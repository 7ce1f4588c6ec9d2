#include "server/streams/reading/stream_loads.h"

#include <algorithm>

#include "server/streams/reading/other_cells.h"
#include "storage/base/hash_key.h"
#include "trireme/internal/node_calls.pb.h"

namespace trireme {
namespace {

constexpr absl::Duration kAskPeriod = absl::Seconds(5);
constexpr absl::Duration kAskTimeout = absl::Seconds(5);
// What was said before is no news any more.
constexpr absl::Duration kNewsMax = absl::Seconds(30);

ShardLoad FromMessage(const v1::MeasuredLog& message) {
  ShardLoad load;
  load.bytes_per_second = message.bytes_per_second();
  load.records_per_second = message.records_per_second();
  for (const std::string& sample : message.samples()) {
    HashKey key = 0;
    if (HashKeyFromBytes(sample, &key)) load.samples.push_back(key);
  }
  return load;
}

}  // namespace

void StreamLoads::Look(std::span<const StreamPtr> streams, absl::Time now) {
  if (streams.empty()) return;
  std::vector<StreamId> ids;
  for (const StreamPtr& stream : streams) ids.push_back(stream->id);
  meter_->Look(ids, absl::ToUnixMillis(now));
  if (remote_ == nullptr) return;
  const Cells cells = catalog_->cells();
  for (const GroupId group : GroupsOfOtherCells(cells, *replicas_))
    Ask(cells.CellOf(group), group, streams, now);
}

void StreamLoads::Ask(size_t cell, GroupId group,
                      std::span<const StreamPtr> streams, absl::Time now) {
  v1::NodeCall question;
  question.set_group(group.value());
  v1::MeasureStreams& measure = *question.mutable_measure();
  {
    absl::MutexLock lock(&elsewhere_->mu);
    absl::erase_if(elsewhere_->told, [now](const auto& told) {
      return now - told.second.asked > LoadMeter::kInterest;
    });
    for (const StreamPtr& stream : streams) {
      Told& told = elsewhere_->told[{cell, stream->id}];
      if (now - told.asked < kAskPeriod) continue;
      told.asked = now;
      measure.add_streams(stream->id.value());
    }
  }
  if (measure.streams().empty()) return;
  Start(remote_->AskWithin(question, kAskTimeout),
        [cell, now,
         elsewhere = elsewhere_](const absl::StatusOr<v1::NodeReply>& answer) {
          // Without one the streams are left as they are.
          if (answer.ok()) Take(cell, *answer, now, elsewhere.get());
        });
}

void StreamLoads::Take(size_t cell, const v1::NodeReply& answer, absl::Time now,
                       Elsewhere* elsewhere) {
  absl::MutexLock lock(&elsewhere->mu);
  for (const v1::MeasuredStream& stream : answer.measured()) {
    const auto found = elsewhere->told.find({cell, StreamId(stream.stream())});
    if (found == elsewhere->told.end()) continue;
    Told& told = found->second;
    told.answered = now;
    told.seen = absl::Milliseconds(stream.seen_ms());
    told.logs.clear();
    for (const v1::MeasuredLog& log : stream.logs())
      told.logs[ShardIndex(log.log())] = FromMessage(log);
  }
}

std::optional<StreamLoads::Measured> StreamLoads::Of(const Stream& stream,
                                                     absl::Time now) const {
  const int64_t now_ms = absl::ToUnixMillis(now);
  const Cells cells = catalog_->cells();
  Measured measured{meter_->SeenFor(stream.id, now_ms), {}};
  absl::MutexLock lock(&elsewhere_->mu);
  for (const uint32_t position : stream.open) {
    const Extent newest = stream.shards[position].NewestExtent();
    if (remote_ == nullptr || replicas_->HasGroup(newest.group)) {
      measured.shards.push_back(
          meter_->LoadOf({stream.id, newest.log}, now_ms));
      continue;
    }
    const auto told =
        elsewhere_->told.find({cells.CellOf(newest.group), stream.id});
    if (told == elsewhere_->told.end() || !told->second.answered.has_value() ||
        now - *told->second.answered > kNewsMax)
      return std::nullopt;
    measured.seen = std::min(measured.seen, told->second.seen);
    const auto log = told->second.logs.find(newest.log);
    measured.shards.push_back(log == told->second.logs.end() ? ShardLoad()
                                                             : log->second);
  }
  return measured;
}

StreamLoads::Measured StreamLoads::CurrentRates(const StreamPtr& stream,
                                                absl::Time now) {
  Look({&stream, 1}, now);
  Measured measured = Of(*stream, now).value_or(Measured());
  measured.seen = std::min(measured.seen, LoadMeter::kWindow);
  measured.shards.resize(stream->open.size());
  for (size_t i = 0; i < stream->open.size(); ++i) {
    // Less was seen of a shard that was just created or moved.
    const Shard& shard = stream->shards[stream->open[i]];
    const absl::Time began = absl::FromUnixSeconds(static_cast<int64_t>(
        shard.earlier.empty() ? shard.created_s
                              : shard.earlier.back().closed_s));
    const absl::Duration seen =
        std::max(std::min(measured.seen, now - began), absl::Seconds(1));
    const double factor = absl::FDivDuration(LoadMeter::kWindow, seen);
    measured.shards[i].records_per_second *= factor;
    measured.shards[i].bytes_per_second *= factor;
  }
  return measured;
}

}  // namespace trireme
