// TierUploader moves the old records of a group that this node leads to the
// tier (docs/internals/decisions/0025-tiering.md). It never deletes an object,
// because a registration that seems to have failed may still take effect.
//
// Owned by a Tiering, and used by its thread. It keeps nothing between calls.
#ifndef TRIREME_SERVER_TIER_TIER_UPLOADER_H_
#define TRIREME_SERVER_TIER_TIER_UPLOADER_H_

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "server/tier/group_calls.h"
#include "storage/state/state_machine.h"
#include "storage/tier/tier_store.h"

namespace trireme {

// A stream whose records in one group should be uploaded.
struct DueUpload {
  StreamPlace place;
  int64_t oldest_ms = 0;  // The arrival of its oldest local record.
  absl::Time since;       // When it became due.
};

class TierUploader {
 public:
  // All must outlive it.
  TierUploader(const StateMachine* state, GroupCalls groups, TierStore* store)
      : state_(state), groups_(groups), store_(store) {}

  // For how long due records are collected for one object.
  absl::Duration window() const;

  // Reads only the local disk.
  absl::StatusOr<std::vector<DueUpload>> Survey(GroupId group,
                                                absl::Time now) const;
  // Uploads the stream's next slice of time, and calls `on_object` after each
  // registration.
  absl::Status Upload(const DueUpload& due, absl::Time now,
                      absl::FunctionRef<void()> on_object) const;

 private:
  class Slice;

  absl::StatusOr<std::optional<DueUpload>> SurveyStream(
      GroupId group, const Stream& stream, std::span<const ShardChange> logs,
      absl::Time now) const;
  // Gives a log's local blocks to `take`, until that returns false. The result
  // is that of ShardLog::TryRead.
  absl::StatusOr<bool> Read(const LogPlace& place, Counter from,
                            const Stream& stream, ShardLog::Take take) const;

  // Set at construction.
  const StateMachine* const state_;
  const GroupCalls groups_;
  TierStore* const store_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_TIER_TIER_UPLOADER_H_
