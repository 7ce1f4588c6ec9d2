#include "storage/state/state_flusher.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "proto/common/check.h"
#include "storage/base/errors.h"

namespace trireme {

StateFlusher::StateFlusher(const StoredState* state,
                           const std::vector<AppliedPosition>& positions)
    : state_(state),
      applied_(positions),
      durable_(positions),
      durably_tiered_(std::make_shared<const LogHorizons::Tiered>(
          state->shards.TieredLogs())) {}

void StateFlusher::NoteApplied(GroupId group, const AppliedPosition& position) {
  absl::MutexLock lock(&positions_mu_);
  applied_[group.value()] = position;
}

std::shared_ptr<const LogHorizons::Tiered> StateFlusher::durably_tiered()
    const {
  absl::MutexLock lock(&positions_mu_);
  return durably_tiered_;
}

AppliedPosition StateFlusher::Applied(GroupId group) const {
  absl::MutexLock lock(&positions_mu_);
  CHECK(group.value() < applied_.size(), "no such group here");
  return applied_[group.value()];
}

AppliedPosition StateFlusher::Durable(GroupId group) const {
  absl::MutexLock lock(&positions_mu_);
  CHECK(group.value() < durable_.size(), "no such group here");
  return durable_[group.value()];
}

absl::Status StateFlusher::Flush() {
  const Store::Hurry hurry(*state_->store);
  return FlushAtLeisure();
}

absl::Status StateFlusher::FlushAtLeisure() {
  absl::MutexLock flush_lock(&flush_mu_);
  std::vector<AppliedPosition> positions;
  {
    absl::MutexLock lock(&positions_mu_);
    positions = applied_;  // Written before this moment, so flushed below.
  }
  auto tiered =
      std::make_shared<const LogHorizons::Tiered>(state_->shards.TieredLogs());
  const uint64_t bytes = unflushed_bytes_.exchange(0);
  flushing_bytes_ = bytes;
  absl::Status flushed = state_->store->Flush();
  flushing_bytes_ = 0;
  if (!flushed.ok()) {
    unflushed_bytes_.fetch_add(bytes);
    return flushed;
  }
  {
    absl::MutexLock lock(&positions_mu_);
    for (size_t group = 0; group < positions.size(); ++group) {
      if (positions[group].index > durable_[group].index)
        durable_[group] = positions[group];
    }
    durably_tiered_ = std::move(tiered);
  }
  return state_->partitions->PrepareNext();
}

bool StateFlusher::FlushDue() const {
  return unflushed_bytes_.load(std::memory_order_relaxed) >=
         state_->options.memtable_bytes_max / 2;
}

absl::Status StateFlusher::CheckMemory() const {
  // Well below what would make RocksDB hold up its writers.
  if (!FlushDue() || !state_->store->waits_for_space()) return absl::OkStatus();
  return MakeError(
      ErrorReason::kDiskFull,
      absl::StrCat("the disk is full, and ", unflushed_bytes_.load(),
                   " bytes are waiting in memory to be flushed; the limit is ",
                   state_->options.memtable_bytes_max / 2));
}

}  // namespace trireme
