#include "server/streams/reading/shard_logs.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "server/base/api/replica_tasks.h"
#include "server/base/api/when_all.h"
#include "storage/base/errors.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

// Of a read that waits for another cell.
constexpr absl::Duration kAnswerTimeout = absl::Seconds(5);
// The other replicas may be corrupt nearby, so a read from them is short.
constexpr size_t kAroundCorruptionBytesMax = 256u << 10;

}  // namespace

const Catalog& ShardLogs::catalog() const { return state_->catalog(); }

Counter ShardLogs::LocalFrom(const LogPlace& place) const {
  return IsHere(place.group)
             ? state_->shard_log().LocalFrom(place.group, place.log)
             : 0;
}

const TierIndex& ShardLogs::tier_index() const {
  return state_->tier().index();
}

bool ShardLogs::Knows(const LogPlace& place) const {
  return IsHere(place.group) || remote_->StateOf(place.log).has_value();
}

ShardState ShardLogs::StateOf(const LogPlace& place) const {
  return IsHere(place.group)
             ? state_->GetShardState(place.group, place.log)
             : remote_->StateOf(place.log).value_or(ShardState());
}

absl::Status ShardLogs::Learn(const LogPlace& place) const {
  if (Knows(place)) return absl::OkStatus();
  return remote_->AskAndWait(AboutLog(place, /*fresh=*/true), kAnswerTimeout)
      .status();
}

absl::StatusOr<bool> ShardLogs::TryRead(const LogPlace& place, Counter from,
                                        size_t bytes_max, int64_t horizon_ms,
                                        ShardLog::Take take,
                                        ShardState* state) const {
  if (!IsHere(place.group))
    return ReadRemote(place, from, bytes_max, horizon_ms, take, state);
  *state = StateOf(place);
  horizon_ms = std::max(horizon_ms, state->trimmed_until_ms);
  const auto read_here = [&](ShardLog::Take taker) {
    return state_->shard_log().TryRead(place.group, place.log, from, bytes_max,
                                       horizon_ms, taker);
  };
  if (remote_ == nullptr || !IsCorrupt()) {
    absl::StatusOr<bool> read = read_here(take);
    if (NeedsOtherReplica(read.status())) return false;
    return read;
  }
  // `take` must get the blocks of only one replica, so this is a dry run.
  absl::Status corruption =
      read_here([](const StoredBlock&) -> absl::StatusOr<bool> {
        return true;
      }).status();
  if (!NeedsOtherReplica(corruption)) return read_here(take);
  if (!ReadRemote(place, from, std::min(bytes_max, kAroundCorruptionBytesMax),
                  horizon_ms, take, state)
           .ok())
    return corruption;
  return true;
}

absl::Status ShardLogs::ScanStored(const LogPlace& place, Counter from,
                                   size_t bytes_max,
                                   ShardLog::Take take) const {
  return state_->shard_log()
      .TryRead(place.group, place.log, std::max(from, LocalFrom(place)),
               bytes_max, /*horizon_ms=*/0, take)
      .status();
}

bool ShardLogs::NeedsOtherReplica(const absl::Status& read) const {
  return absl::IsDataLoss(read) && remote_ != nullptr && IsCorrupt();
}

absl::StatusOr<bool> ShardLogs::ReadRemote(const LogPlace& place, Counter from,
                                           size_t bytes_max, int64_t horizon_ms,
                                           ShardLog::Take take,
                                           ShardState* state) const {
  v1::NodeCall question = AboutLog(place, /*fresh=*/true);
  v1::ReadLog& read = *question.mutable_read();
  read.set_from(from);
  read.set_bytes_max(bytes_max);
  read.set_horizon_ms(horizon_ms);
  read.set_accepts_compressed(true);
  ASSIGN_OR_RETURN(const v1::NodeReply answer,
                   remote_->AskAndWait(question, kAnswerTimeout));
  *state = StateIn(answer);
  if (answer.blocks().empty() && state->next > from &&
      remote_->IsAheadInTime(answer)) {
    return MakeError(ErrorReason::kNoLeader,
                     "cannot tell whether records have expired, because this "
                     "node's cluster time is behind another node's; retry");
  }
  for (const v1::LogBlock& block : answer.blocks()) {
    ASSIGN_OR_RETURN(const bool goes_on, take(ViewOf(block)));
    if (!goes_on) break;
  }
  return true;
}

absl::StatusOr<Counter> ShardLogs::FindTime(const LogPlace& place,
                                            int64_t time_ms,
                                            ShardState* state) const {
  if (IsHere(place.group)) {
    *state = StateOf(place);
    auto found = state_->shard_log().FindTime(place.group, place.log, time_ms);
    if (!NeedsOtherReplica(found.status())) return found;
  }
  v1::NodeCall question = AboutLog(place, /*fresh=*/true);
  question.set_first_since_ms(time_ms);
  ASSIGN_OR_RETURN(const v1::NodeReply answer,
                   remote_->AskAndWait(question, kAnswerTimeout));
  *state = StateIn(answer);
  return answer.found();
}

Task<absl::Status> ShardLogs::AwaitFresh(std::vector<LogPlace> places,
                                         RequestContext context) const {
  for (;;) {
    const uint64_t version = placement_version();
    CO_RETURN_IF_ERROR(co_await AwaitFreshOnce(places, context));
    // Another cell's answer says nothing about a replica that this node has
    // taken over meanwhile.
    if (version == placement_version()) co_return absl::OkStatus();
  }
}

Task<absl::Status> ShardLogs::AwaitFreshOnce(
    const std::vector<LogPlace>& places, RequestContext context) const {
  std::set<GroupId> here;
  std::map<GroupId, v1::NodeCall> elsewhere;
  for (const LogPlace& place : places) {
    if (IsHere(place.group)) {
      here.insert(place.group);
      continue;
    }
    v1::NodeCall about = AboutLog(place, /*fresh=*/true);
    const auto [question, is_first] =
        elsewhere.try_emplace(place.group, std::move(about));
    if (!is_first) *question->second.add_logs() = about.logs(0);
  }
  if (elsewhere.empty())
    co_return co_await PassBarriers(replicas_, std::move(here), context);
  std::vector<Task<absl::Status>> waits;
  waits.push_back(PassBarriers(replicas_, std::move(here), context));
  for (auto& [group, question] : elsewhere)
    waits.push_back(LearnState(std::move(question), context));
  co_return co_await WhenAllOk(std::move(waits));
}

Task<absl::Status> ShardLogs::LearnState(v1::NodeCall question,
                                         RequestContext context) const {
  const absl::StatusOr<v1::NodeReply> answer =
      co_await remote_->Ask(std::move(question), context);
  co_return answer.status();
}

std::shared_ptr<void> ShardLogs::Follow(const LogPlace& place,
                                        ShardIndex shard) const {
  if (IsHere(place.group)) return nullptr;
  remote_->Follow(place, shard);
  return {static_cast<void*>(remote_), [log = place.log](void* remote) {
            static_cast<RemoteLogs*>(remote)->Unfollow(log);
          }};
}

}  // namespace trireme
