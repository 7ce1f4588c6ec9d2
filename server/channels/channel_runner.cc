#include "server/channels/channel_runner.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

#include "absl/time/time.h"
#include "server/api/await.h"
#include "server/channels/channel_positions.h"
#include "server/channels/redelivery.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

constexpr absl::Duration kStepPeriod = absl::Seconds(1);

}  // namespace

ChannelRunner::ChannelRunner(
    const DeliveryParts* parts, const Channel& channel,
    std::function<std::shared_ptr<const LogLoads>()> loads)
    : parts_(*parts),
      id_(channel.id),
      stream_id_(channel.row.stream_id()),
      loads_(std::move(loads)),
      delivery_(parts, channel) {
  loop_.Start("channel", [this] { Loop(); });
}

ChannelRunner::~ChannelRunner() { Cancel(); }

void ChannelRunner::Cancel() {
  delivery_.Cancel();
  cancelled_.Set();
}

void ChannelRunner::Loop() {
  do {
    Step();
  } while (!cancelled_.WaitFor(kStepPeriod));
  redelivery_.Join();
  delivery_.Join();
}

// The next step retries whatever fails here.
void ChannelRunner::Step() {
  const std::optional<Channel> channel = parts_.channels->Find(id_);
  if (!channel || channel->row.stream_id() != stream_id_.value()) return;
  const StreamPtr stream = parts_.catalog->Find(stream_id_);
  const bool leads = parts_.Leads(kMetaGroup);
  if (channel->status() == OutletStatus::kDeleting || stream == nullptr ||
      stream->status == StreamStatus::kDeleting) {
    if (!leads) return;
    Await<absl::Status>([&](auto done) {
      parts_.channels->Remove(*channel,
                              ChannelPositions(parts_.tables).KeysOf(*channel),
                              DeliveryParts::kTimeout, std::move(done));
    }).IgnoreError();
    return;
  }
  if (leads && channel->status() != OutletStatus::kActive)
    Activate(*channel, *stream).IgnoreError();
  if (channel->status() == OutletStatus::kCreating) return;
  if (leads && channel->row.redelivery().running())
    StartRedelivery(*channel, *stream);
  delivery_.Step(*channel, *stream, *loads_());
}

absl::Status ChannelRunner::Activate(const Channel& channel,
                                     const Stream& stream) {
  if (channel.status() == OutletStatus::kCreating) {
    ASSIGN_OR_RETURN(const ShardPositions start, StartOf(channel, stream));
    PositionChanges changes;
    for (const auto& [shard, first] : start) {
      changes.emplace_back(shard, [first = first](v1::ChannelPositionRow* row) {
        row->set_next(std::max<Counter>(row->next(), first));
      });
    }
    RETURN_IF_ERROR(ChannelPositions(parts_.tables).Change(channel, changes));
  }
  return parts_.Update(id_, [](v1::ChannelRow* row) {
    if (row->status() != static_cast<uint32_t>(OutletStatus::kDeleting))
      row->set_status(static_cast<uint32_t>(OutletStatus::kActive));
    row->clear_start_positions();
    return absl::OkStatus();
  });
}

// Shards that come later are delivered from their start.
absl::StatusOr<ShardPositions> ChannelRunner::StartOf(
    const Channel& channel, const Stream& stream) const {
  const v1::ChannelRow& row = channel.row;
  if (row.has_start_positions()) return PositionsIn(row.start_positions());
  if (!row.has_start_ms())
    return PositionsAt(*parts_.reader, stream,
                       EarliestCreation(row.created_ms()));
  // Records that had expired before the channel existed are not its loss.
  const int64_t horizon_ms =
      stream.TrimHorizonMs(absl::FromUnixMillis(row.created_ms()));
  return PositionsAt(
      *parts_.reader, stream,
      absl::FromUnixMillis(std::max<int64_t>(row.start_ms(), horizon_ms)));
}

void ChannelRunner::StartRedelivery(const Channel& channel,
                                    const Stream& stream) {
  const auto publish = [this](const v1::RedeliveryRow& progress) {
    if (!parts_.Leads(kMetaGroup))
      return absl::AbortedError("another node leads the meta group");
    return parts_.Update(id_, [progress](v1::ChannelRow* row) {
      *row->mutable_redelivery() = progress;
      return absl::OkStatus();
    });
  };
  redelivery_.Start("redeliver", [this, channel, name = stream.name, publish] {
    // The row that the step saw may be older than the end of the last run.
    if (!parts_.Refresh().ok()) return;
    const std::optional<Channel> current = parts_.channels->Find(id_);
    if (!current || !current->row.redelivery().running()) return;
    Redelivery(channel, name, delivery_.tools(), delivery_.witness())
        .Run(publish);
  });
}

}  // namespace trireme
