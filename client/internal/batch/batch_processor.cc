#include "client/batch_processor.h"

#include <memory>
#include <utility>

#include "client/error.h"
#include "client/internal/batch/shard_batches.h"
#include "client/status_macros.h"
#include "proto/common/filters/event_filter.h"

namespace trireme::client {

absl::StatusOr<RecordProcessorFactory> MakeBatchProcessorFactory(
    const BatchOptions& options, BatchFunctionFactory functions) {
  CLIENT_RETURN_IF_ERROR(Validate(options));
  absl::StatusOr<EventFilter> filter = EventFilter::Parse(options.filters);
  if (!filter.ok()) {
    return MakeError(absl::StatusCode::kInvalidArgument,
                     "InvalidArgumentException", "EventFilter",
                     filter.status().message());
  }
  if (!functions) {
    return MakeError(
        absl::StatusCode::kInvalidArgument, "InvalidArgumentException",
        "MakeBatchProcessorFactory",
        "functions is not set; it must be a factory of BatchFunction objects");
  }
  return [options, filter = *std::move(filter),
          functions = std::move(functions)](const ShardLease& lease) {
    return std::make_unique<ShardBatches>(options, filter, lease, functions);
  };
}

}  // namespace trireme::client
