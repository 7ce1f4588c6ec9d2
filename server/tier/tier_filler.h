// TierFiller writes the old records of a cluster's restore straight to the
// tier, so that the disks need no space for them
// (docs/internals/storage-format.md#restoring-into-the-tier).
//
// Each founder derives the same objects from the backup, and one of them
// uploads. One owner, one thread. Calls block.
#ifndef TRIREME_SERVER_TIER_TIER_FILLER_H_
#define TRIREME_SERVER_TIER_TIER_FILLER_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "proto/common/crypto/sha256.h"
#include "storage/state/state_machine.h"
#include "storage/tier/tier_frame.h"
#include "storage/tier/tier_object_writer.h"
#include "storage/tier/tier_store.h"

namespace trireme {

class TierFiller {
 public:
  struct Options {
    TierOptions tier;
    NodeId self;
    NodeId uploader;
    bool (*stops)() = nullptr;
  };

  // `state` and `options` must outlive it. `position` is that of the restored
  // groups, and `run_time` that of the backup's run.
  TierFiller(StateMachine* state, const Options* options, LogIndex position,
             absl::Time run_time);

  // False if the block is to stay on the disk.
  absl::StatusOr<bool> Take(const Stream& stream, const BlockView& block);
  // It must precede the end of the group's installation.
  absl::Status FinishGroup();
  // Returns once all objects are in the tier.
  absl::Status Finish();

 private:
  // What the blocks of an object have in common.
  struct Slice {
    friend bool operator==(const Slice&, const Slice&) = default;

    StreamPlace place;
    int64_t end_ms = 0;
    absl::Duration retention;
  };

  absl::Status BeginObject();
  absl::Status WriteFrame();
  absl::Status FinishObject();
  absl::Status CheckObjectsExist();
  absl::Status AwaitUploader(const std::string& digest);

  // Set at construction.
  StateMachine* const state_;
  const Options* const options_;
  const LogIndex position_;
  const int64_t until_ms_;  // Records that arrived before go to the tier.

  TierStore store_;
  bool uploads_ = false;
  Slice slice_;
  ShardIndex log_;  // Of the frame.
  TierFrameBuilder frame_;
  std::optional<TierObjectWriter> writer_;  // Nothing between two objects.
  std::map<ShardKey, Counter> next_;        // Of the current group's logs.
  uint64_t object_count_ = 0;
  Sha256Sum rows_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_TIER_TIER_FILLER_H_
