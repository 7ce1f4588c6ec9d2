#include "server/streams/leader/stream_steps.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "proto/common/text/quantity.h"
#include "storage/shards/retention.h"

namespace trireme {
namespace {

void AddOpen(const Stream& stream, const Shard& shard, StreamStep* step) {
  v1::OpenShardsCommand& open = *(*step)[shard.group].mutable_open_shards();
  open.set_stream_id(stream.id.value());
  WriteRetention(stream.retention, &open);
  open.set_retention_change(stream.retention_change);
  v1::ShardToOpen& opened = *open.add_shards();
  opened.set_shard(shard.NewestExtent().log.value());
  opened.set_created_s(shard.created_s);
}

void AddDrop(const Stream& stream, const Extent& extent, StreamStep* step) {
  v1::DropShardsCommand& drop = *(*step)[extent.group].mutable_drop_shards();
  drop.set_stream_id(stream.id.value());
  drop.add_shards(extent.log.value());
}

void AddSeal(const Stream& stream, const Shard& shard, StreamStep* step) {
  v1::SealShardsCommand& seal = *(*step)[shard.group].mutable_seal_shards();
  seal.set_stream_id(stream.id.value());
  seal.add_shards(shard.NewestExtent().log.value());
}

void AddRetention(const Stream& stream, const Extent& extent,
                  StreamStep* step) {
  v1::SetRetentionCommand& set = *(*step)[extent.group].mutable_set_retention();
  set.set_stream_id(stream.id.value());
  WriteRetention(*stream.retention_next, &set);
  set.set_change(stream.retention_change);
  set.add_shards(extent.log.value());
}

StreamStep RetentionStep(const Stream& stream) {
  StreamStep step;
  for (const Shard& shard : stream.shards) {
    for (const Extent& extent : shard.Extents())
      AddRetention(stream, extent, &step);
  }
  return step;
}

StreamStep ForgetStep(const Stream& stream) {
  StreamStep step;
  for (const Shard& log : stream.forgotten)
    AddDrop(stream, log.NewestExtent(), &step);
  return step;
}

StreamStep DropStep(const Stream& stream) {
  StreamStep step = ForgetStep(stream);
  for (const Shard& shard : stream.shards) {
    for (const Extent& extent : shard.Extents()) AddDrop(stream, extent, &step);
  }
  // Also those that a reshard was about to open: a late OpenShards finds them
  // dropped.
  for (const Reshard& reshard : stream.reshards) {
    for (const Shard& child : reshard.children)
      AddDrop(stream, child.NewestExtent(), &step);
  }
  return step;
}

std::vector<StreamStep> ReshardSteps(const Stream& stream) {
  if (stream.reshards.empty()) return {};
  StreamStep open;
  StreamStep seal;
  for (const Reshard& reshard : stream.reshards) {
    for (const Shard& child : reshard.children) AddOpen(stream, child, &open);
    for (const ShardIndex parent : reshard.parents) {
      AddSeal(stream, *stream.FindShard(parent), &seal);
    }
  }
  return {std::move(open), std::move(seal)};
}

v1::Command Complete(const Stream& stream, const ShardEnds& ends) {
  v1::Command command;
  v1::CompleteReshardsCommand& complete = *command.mutable_complete_reshards();
  complete.set_stream_id(stream.id.value());
  for (const auto& [shard, end] : ends) *complete.add_ends() = end;
  return command;
}

}  // namespace

bool IsMoving(const Stream& stream) {
  // Whoever restores it opens its shards, with their records.
  if (stream.restoring && stream.status == StreamStatus::kCreating)
    return false;
  return stream.status != StreamStatus::kActive || !stream.reshards.empty() ||
         !stream.forgotten.empty();
}

std::optional<v1::Command> ForgetExpired(const Stream& stream,
                                         const ExpiryTime& now) {
  if (stream.status != StreamStatus::kActive || !stream.reshards.empty())
    return std::nullopt;
  v1::Command command;
  v1::ForgetShardsCommand& forget = *command.mutable_forget_shards();
  forget.set_stream_id(stream.id.value());
  for (const Shard& shard : stream.shards) {
    // The oldest extent expires first.
    const bool has_expired =
        stream.IsExpired(shard, now) ||
        (!shard.earlier.empty() && stream.IsExpired(shard.earlier[0], now));
    if (has_expired) forget.add_shards(shard.index.value());
  }
  if (forget.shards().empty()) return std::nullopt;
  return command;
}

std::vector<StreamStep> StepsOf(const Stream& stream) {
  switch (stream.status) {
    case StreamStatus::kCreating: {
      StreamStep open;
      for (const Shard& shard : stream.shards) AddOpen(stream, shard, &open);
      return {std::move(open)};
    }
    case StreamStatus::kUpdating:
      if (stream.retention_next.has_value()) return {RetentionStep(stream)};
      return ReshardSteps(stream);
    case StreamStatus::kDeleting:
      return {DropStep(stream)};
    case StreamStatus::kActive:
      if (!stream.reshards.empty()) return ReshardSteps(stream);
      return {ForgetStep(stream)};
  }
  return {};
}

v1::Command FinishOf(const Stream& stream, const ShardEnds& ends) {
  v1::Command command;
  switch (stream.status) {
    case StreamStatus::kDeleting:
      command.mutable_remove_stream()->set_stream_id(stream.id.value());
      break;
    case StreamStatus::kUpdating: {
      if (stream.retention_next.has_value()) {
        v1::CompleteRetentionCommand& complete =
            *command.mutable_complete_retention();
        complete.set_stream_id(stream.id.value());
        complete.set_change(stream.retention_change);
        break;
      }
      return Complete(stream, ends);
    }
    case StreamStatus::kCreating:
      command.mutable_activate_stream()->set_stream_id(stream.id.value());
      break;
    case StreamStatus::kActive: {
      if (!stream.reshards.empty()) return Complete(stream, ends);
      v1::CompleteForgetCommand& complete = *command.mutable_complete_forget();
      complete.set_stream_id(stream.id.value());
      for (const Shard& shard : stream.forgotten)
        complete.add_shards(shard.index.value());
      break;
    }
  }
  return command;
}

std::string DescribeFinish(const Stream& stream) {
  const std::string name = absl::StrCat("stream ", stream.name);
  switch (stream.status) {
    case StreamStatus::kDeleting:
      return absl::StrCat("deleted ", name);
    case StreamStatus::kUpdating:
      if (stream.retention_next.has_value()) {
        return absl::StrCat("changed the retention period of ", name, " to ",
                            absl::FormatDuration(*stream.retention_next));
      }
      if (!stream.reshards.empty()) return absl::StrCat("resharded ", name);
      // The row does not say which of the two has changed.
      return absl::StrCat(
          "finished changing the encryption or capacity settings of ", name);
    case StreamStatus::kCreating:
      return absl::StrCat("created ", name);
    case StreamStatus::kActive:
      if (!stream.reshards.empty())
        return absl::StrCat("moved ", Quantity(stream.reshards.size(), "shard"),
                            " of ", name, " between replication groups");
      // A restore leaves an empty log for each shard that had no records.
      return absl::StrCat(
          "removed ",
          Quantity(stream.forgotten.size(), "empty or expired shard log"),
          " of ", name);
  }
  return "";
}

}  // namespace trireme
