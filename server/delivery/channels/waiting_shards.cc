#include "server/delivery/channels/waiting_shards.h"

#include <algorithm>

namespace trireme {

void WaitingShards::SetStage(Stage stage, Entry* entry) {
  const std::pair key(entry->shard.arrival_ms, entry->shard.index);
  if (stage == Stage::kDue) {
    due_.insert(key);
  } else {
    due_.erase(key);
  }
  entry->stage = stage;
}

void WaitingShards::Put(WaitingShard shard) {
  const absl::MutexLock lock(&mu_);
  const auto finished = finished_.find(shard.index);
  if (finished != finished_.end() && shard.position < finished->second) return;
  Entry& entry = entries_.try_emplace(shard.index, Entry{shard}).first->second;
  const Stage stage = entry.stage;
  if (stage == Stage::kClaimed || shard.position < entry.shard.position) return;
  SetStage(Stage::kWaiting, &entry);
  entry.shard = std::move(shard);
  SetStage(stage, &entry);
}

void WaitingShards::KeepOnly(const std::set<ShardIndex>& shards) {
  const absl::MutexLock lock(&mu_);
  for (auto at = entries_.begin(); at != entries_.end();) {
    if (at->second.stage == Stage::kClaimed || shards.contains(at->first)) {
      ++at;
      continue;
    }
    SetStage(Stage::kWaiting, &at->second);
    at = entries_.erase(at);
  }
  std::erase_if(finished_,
                [&](const auto& one) { return !shards.contains(one.first); });
}

void WaitingShards::MakeAllDue() {
  const absl::MutexLock lock(&mu_);
  for (auto& [index, entry] : entries_) {
    if (entry.stage == Stage::kWaiting) SetStage(Stage::kDue, &entry);
  }
}

std::optional<WaitingShard> WaitingShards::Claim(
    absl::Duration now, absl::FunctionRef<bool(int64_t arrival_ms)> takes) {
  const absl::MutexLock lock(&mu_);
  for (const auto& [arrival_ms, index] : due_) {
    Entry& entry = entries_.at(index);
    if (now < entry.shard.not_before || !takes(arrival_ms)) continue;
    SetStage(Stage::kClaimed, &entry);
    return entry.shard;
  }
  return std::nullopt;
}

void WaitingShards::Return(WaitingShard shard) {
  const absl::MutexLock lock(&mu_);
  Entry& entry = entries_.at(shard.index);
  entry.shard = std::move(shard);
  SetStage(Stage::kDue, &entry);
}

void WaitingShards::Finish(ShardIndex index, Counter next) {
  const absl::MutexLock lock(&mu_);
  entries_.erase(index);
  finished_[index] = next;
}

std::optional<WaitingShard> WaitingShards::Find(ShardIndex index) const {
  const absl::MutexLock lock(&mu_);
  const auto found = entries_.find(index);
  if (found == entries_.end()) return std::nullopt;
  return found->second.shard;
}

bool WaitingShards::IsClaimed(ShardIndex index) const {
  const absl::MutexLock lock(&mu_);
  const auto found = entries_.find(index);
  return found != entries_.end() && found->second.stage == Stage::kClaimed;
}

std::vector<WaitingShard> WaitingShards::NotDue() const {
  const absl::MutexLock lock(&mu_);
  std::vector<WaitingShard> shards;
  for (const auto& [index, entry] : entries_) {
    if (entry.stage == Stage::kWaiting) shards.push_back(entry.shard);
  }
  return shards;
}

WaitingShards::Summary WaitingShards::Summarize(absl::Duration now) const {
  const absl::MutexLock lock(&mu_);
  Summary summary;
  for (const auto& [index, entry] : entries_) {
    const WaitingShard& shard = entry.shard;
    if (!summary.oldest || shard.since < summary.oldest->since)
      summary.oldest = shard;
    if (!summary.troubled && !shard.problem.empty()) summary.troubled = shard;
    if (entry.stage == Stage::kWaiting)
      summary.not_due_since = std::min(summary.not_due_since, shard.since);
    if (entry.stage == Stage::kDue && now >= shard.not_before)
      summary.can_claim = true;
  }
  return summary;
}

}  // namespace trireme
