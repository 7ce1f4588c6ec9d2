#include "server/streams/consuming/stream_follower.h"

#include <algorithm>
#include <string>

#include "server/base/api/shard_lineage.h"
#include "server/streams/consuming/position_text.h"
#include "server/streams/reading/read_checks.h"
#include "storage/base/errors.h"
#include "storage/base/sequence_number.h"
#include "storage/base/shard_id.h"

namespace trireme {
namespace {

constexpr uint64_t kFollowerLeaseCounter = 1;
// It is exact as a floating-point number too.
constexpr int64_t kValidForeverMs = int64_t{1} << 53U;

absl::Status CheckIsReadable(const Stream& stream, const Account& account) {
  if (stream.status == StreamStatus::kDeleting)
    return StreamNotFound(stream.name, account);
  if (stream.status == StreamStatus::kCreating)
    return StreamNotActive(stream.name, "CREATING", account);
  return absl::OkStatus();
}

}  // namespace

Task<absl::Status> StreamFollower::Open(int64_t /*clock_ms*/) {
  const v1::ConsumeOpen& open = scope_->open();
  if (!open.shard_id().empty()) {
    CO_ASSIGN_OR_RETURN(only_shard_, ParseShardId(open.shard_id()));
  }
  const auto has_position = [](const v1::ShardProgress& shard) {
    return !shard.position().empty();
  };
  if (open.positions().empty() &&
      std::ranges::none_of(open.shards(), has_position)) {
    CO_RETURN_IF_ERROR(co_await Begin());
  } else {
    CO_RETURN_IF_ERROR(co_await Resume());
  }
  v1::ConsumeOpened& opened = scope_->TellOpened({});
  for (const Shard& shard : stream_->shards) {
    const auto place = places_.find(shard.index);
    if (place == places_.end()) continue;
    std::string text = PositionText(place->second.position, shard);
    if (!text.empty())
      (*opened.mutable_positions())[ShardIdToString(shard.index)] = text;
  }
  for (const auto& [id, was_finished] : missing_) {
    if (!was_finished) opened.add_skipped_shard_ids(id);
  }
  for (const v1::ShardProgress& held : open.shards()) {
    const Shard* const shard =
        FindShard(*stream_, held.shard_id(), scope_->account())
            .value_or(nullptr);
    if (shard == nullptr || !Reads(*shard) ||
        places_[shard->index].position.at_end()) {
      scope_->TellLost(held.shard_id(), "");
      continue;
    }
    places_[shard->index].is_held = true;
    feeds_->Open(stream_, *shard, places_[shard->index].position);
  }
  StartDueShards();
  scope_->Confirm().set_valid_until_ms(kValidForeverMs);
  co_return absl::OkStatus();
}

// If this node's catalog fits the positions, reading continues even while the
// meta group has no leader.
Task<absl::Status> StreamFollower::Resume() {
  Router& router = *scope_->parts().router;
  const absl::string_view name = scope_->open().stream_name();
  stream_ = router.FindHere(name);
  if (stream_ != nullptr && ParseSaved().ok() && missing_.empty() &&
      !HasUnknownParent())
    co_return absl::OkStatus();
  CO_ASSIGN_OR_RETURN(stream_, co_await scope_->Wait(
                                   router.FindFresh(name, scope_->Context())));
  co_return ParseSaved();
}

// Another node may have removed that parent, and with it the saved position.
bool StreamFollower::HasUnknownParent() const {
  const auto is_unknown = [this](std::optional<ShardIndex> parent) {
    const Shard* const shard =
        parent.has_value() ? stream_->FindShard(*parent) : nullptr;
    return shard != nullptr && Reads(*shard) && !places_.contains(*parent);
  };
  return std::ranges::any_of(places_, [&](const auto& place) {
    const Shard& shard = *stream_->FindShard(place.first);
    return is_unknown(shard.parent) || is_unknown(shard.adjacent_parent);
  });
}

absl::Status StreamFollower::ParseSaved() {
  const Account& account = scope_->account();
  RETURN_IF_ERROR(CheckIsReadable(*stream_, account));
  const v1::ConsumeOpen& open = scope_->open();
  if (only_shard_.has_value())
    RETURN_IF_ERROR(FindShard(*stream_, open.shard_id(), account).status());
  std::map<std::string, std::string> saved(open.positions().begin(),
                                           open.positions().end());
  for (const v1::ShardProgress& held : open.shards())
    saved[held.shard_id()] = held.position();
  places_.clear();
  missing_.clear();
  for (const auto& [id, text] : saved) {
    const Shard* const shard =
        FindShard(*stream_, id, account).value_or(nullptr);
    if (shard == nullptr) {
      missing_[id] = IsEndText(text);
      continue;
    }
    ASSIGN_OR_RETURN(places_[shard->index].position,
                     ParsePositionText(text, *stream_, *shard, account));
  }
  return absl::OkStatus();
}

Task<absl::Status> StreamFollower::Begin() {
  const v1::ConsumeOpen& open = scope_->open();
  ReadGoal newest;
  if (open.settings().starting_position().type() == v1::LATEST) {
    CO_ASSIGN_OR_RETURN(newest, co_await FindReadGoal(scope_.get()));
  }
  const absl::string_view name = open.stream_name();
  CO_ASSIGN_OR_RETURN(
      stream_, co_await scope_->Wait(
                   scope_->parts().router->FindFresh(name, scope_->Context())));
  CO_RETURN_IF_ERROR(ParseSaved());
  for (const Shard& shard : stream_->shards) {
    if (!Reads(shard)) continue;
    CO_ASSIGN_OR_RETURN(places_[shard.index].position, StartIn(shard, newest));
  }
  co_return absl::OkStatus();
}

absl::StatusOr<LeasePosition> StreamFollower::StartIn(
    const Shard& shard, const ReadGoal& newest) const {
  const StartingPosition start = StartOf(scope_->open());
  if (start.type == ShardIteratorType::kUnspecified) return LeasePosition{};
  const std::string shard_id = ShardIdToString(shard.index);
  RETURN_IF_ERROR(CheckPosition({{stream_->name}, shard_id, start},
                                kSubscribeToShardNames,
                                scope_->parts().clock->WallNow()));
  if (start.type == ShardIteratorType::kAtTimestamp) {
    return LeasePosition{LeasePositionKind::kAtTimestamp,
                         absl::ToUnixMillis(*start.timestamp)};
  }
  if (const auto tip = newest.tips.find(shard.index);
      tip != newest.tips.end()) {
    if (tip->second > kCounterMax) return kShardEndPosition;
    return CheckpointBefore(std::max(tip->second, kFirstPosition));
  }
  if (start.sequence_number.empty() ||
      start.sequence_number == StartingSequenceNumber(shard))
    return LeasePosition{};
  if (!only_shard_.has_value()) {
    return MakeError(ErrorReason::kInvalidArgument,
                     "a starting sequence number needs a shardId, because it "
                     "belongs to one shard");
  }
  ASSIGN_OR_RETURN(const Counter next,
                   PositionOfNumber(start, *stream_, shard, scope_->account(),
                                    kSubscribeToShardNames));
  return CheckpointBefore(next);
}

bool StreamFollower::Reads(const Shard& shard) const {
  return only_shard_.value_or(shard.index) == shard.index;
}

void StreamFollower::StartDueShards() {
  const auto is_unfinished = [this](std::optional<ShardIndex> parent) {
    const Shard* const shard =
        parent.has_value() ? stream_->FindShard(*parent) : nullptr;
    return shard != nullptr && Reads(*shard) &&
           !places_[*parent].position.at_end();
  };
  for (const Shard& shard : stream_->shards) {
    if (!Reads(shard)) continue;
    Place& place = places_[shard.index];
    if (place.position.at_end() && only_shard_.has_value())
      scope_->Tell().set_end(true);
    if (place.is_held || place.position.at_end() ||
        is_unfinished(shard.parent) || is_unfinished(shard.adjacent_parent))
      continue;
    place.is_held = true;
    scope_->TellAssigned(*stream_, shard, kFollowerLeaseCounter,
                         place.position);
    feeds_->Open(stream_, shard, place.position);
  }
}

absl::Status StreamFollower::OnProgress(const ConsumeRequestPtr& request) {
  const v1::ConsumeProgress& progress = request->progress();
  if (StreamPtr stream = scope_->parts().router->catalog().Find(stream_->id))
    stream_ = std::move(stream);
  bool has_finished = false;
  for (const v1::ShardProgress& report : progress.shards()) {
    const Shard* const shard =
        FindShard(*stream_, report.shard_id(), scope_->account())
            .value_or(nullptr);
    if (shard == nullptr) {
      // Its children must not wait for it, and the next call reports it.
      if (missing_.contains(report.shard_id())) continue;
      return absl::UnavailableError("a shard has expired; open a new call");
    }
    Place& place = places_[shard->index];
    if (!place.is_held) continue;
    ASSIGN_OR_RETURN(place.position,
                     ParsePositionText(report.position(), *stream_, *shard,
                                       scope_->account()));
    feeds_->OnProcessed(shard->index, place.position);
    if (!place.position.at_end()) continue;
    place.is_held = false;
    has_finished = true;
    feeds_->Close(shard->index);
    scope_->TellLost(report.shard_id(), "");
  }
  is_draining_ |= progress.draining();
  if (is_draining_) {
    feeds_->CloseAll();
  } else if (has_finished) {
    StartDueShards();
  }
  if (progress.commit() || progress.leave())
    scope_->Confirm().set_committed(progress.number());
  if (progress.leave()) scope_->End(absl::OkStatus());
  return absl::OkStatus();
}

bool StreamFollower::HasReached(ReadGoal& goal) {
  // The children of a finished shard are not started any more.
  if (is_draining_) return false;
  return std::ranges::all_of(goal.tips, [this](const auto& tip) {
    const auto place = places_.find(tip.first);
    return place == places_.end() || !place->second.is_held ||
           feeds_->HasProcessed(tip.first, tip.second);
  });
}

}  // namespace trireme
