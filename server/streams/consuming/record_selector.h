// RecordSelector turns stored records into the user records that a Consume call
// asks for: it unpacks them, and leaves out those that are processed, skipped
// or do not match the filter.
//
// Immutable; any thread.
#ifndef TRIREME_SERVER_STREAMS_CONSUMING_RECORD_SELECTOR_H_
#define TRIREME_SERVER_STREAMS_CONSUMING_RECORD_SELECTOR_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "absl/status/statusor.h"
#include "proto/common/filters/event_filter.h"
#include "server/base/api/record_encoding.h"
#include "storage/base/hash_key.h"
#include "storage/consumer_groups/consumer_group.h"
#include "trireme/v1/consume.pb.h"

namespace trireme {

// The shard that the records come from.
struct SelectedShard {
  LeasePosition done;  // The records up to here are left out.
  std::vector<LeasePosition> skips;
  std::optional<HashKeyRange> range;  // Nothing: it takes any key.
};

struct Selection {
  v1::ConsumeBatch batch;  // With `user_records` and `filtered_count`.
  uint64_t bytes = 0;
  uint64_t content_bytes = 0;  // Only of keys, data and headers.
  // Set if it has stopped there, before the end of the run.
  std::optional<LeasePosition> stopped_after;
};

class RecordSelector {
 public:
  // `open` must outlive the selector. Errors: InvalidArgument.
  static absl::StatusOr<RecordSelector> For(const v1::ConsumeOpen* open);

  // Whether every record must pass through Select.
  bool is_needed() const { return !open_->accepts_blocks() || has_filter_; }

  // `run` has the form kRecords. It stops soon after `bytes_max`.
  Selection Select(const RecordRun& run, const SelectedShard& shard,
                   size_t bytes_max) const;

 private:
  class Pass;

  RecordSelector(const v1::ConsumeOpen* open, EventFilter patterns);

  bool Matches(const FilteredRecord& record, const EncodedRecord& stored) const;

  const v1::ConsumeOpen* open_;
  EventFilter patterns_;
  absl::flat_hash_set<absl::string_view> keys_;
  bool has_filter_ = false;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_CONSUMING_RECORD_SELECTOR_H_
