// What became of the records of an entry, shard by shard.
#ifndef TRIREME_STORAGE_SHARDS_APPLIED_BATCH_H_
#define TRIREME_STORAGE_SHARDS_APPLIED_BATCH_H_

#include <vector>

#include "absl/status/status.h"
#include "storage/base/entry_payload.h"
#include "storage/base/payload.h"
#include "storage/base/sequence_number.h"

namespace trireme {

// What became of one record.
struct RecordFate {
  // kProducerFenced, kStaleProducerNumber, kOutOfOrderProducerNumber,
  // kLimitExceeded: not written.
  absl::Status status = absl::OkStatus();
  SequenceNumber number = {};  // Where it stands.
  bool duplicate = false;      // An earlier try of its producer wrote it there.
  // That attempt is known to have had the same epoch as this one.
  bool is_of_same_epoch = false;
};

// What became of a shard batch of an entry.
struct AppliedBatch {
  // Not OK (kShardSealed, kResourceNotFound): it left no trace.
  absl::Status status;
  // Its records that were written, one behind the other from position 0 on:
  // views into the entry's payload, or into `rebuilt`. Maybe none.
  ShardBatch written;
  Payload rebuilt = nullptr;
  // One a record, when some were not written; else empty.
  std::vector<RecordFate> fates = {};
  // The log has no record from this counter up to those written, which lets an
  // observer detect that it has missed some.
  Counter follows = 0;

  // What `written` points into.
  Payload OwnerOr(const Payload& of_entry) const {
    return rebuilt == nullptr ? of_entry : rebuilt;
  }
};

}  // namespace trireme

#endif  // TRIREME_STORAGE_SHARDS_APPLIED_BATCH_H_
