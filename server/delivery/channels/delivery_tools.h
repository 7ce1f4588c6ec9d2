// DeliveryTools is what a channel's delivery needs from its node.
#ifndef TRIREME_SERVER_DELIVERY_CHANNELS_DELIVERY_TOOLS_H_
#define TRIREME_SERVER_DELIVERY_CHANNELS_DELIVERY_TOOLS_H_

#include <functional>
#include <memory>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "server/base/api/channel_api.h"
#include "server/base/api/channel_places.h"
#include "server/streams/tables/table_operations.h"
#include "storage/objects/object_store.h"

namespace trireme {

class BatchMemory;
class DataKeys;

struct DeliveryTools {
  ChannelPlaces places;
  // A bucket that is missing from a directory is created.
  bool makes_buckets = false;
  TableOperations* tables = nullptr;  // For the schema registry.
  // True once the channel is deleted or the node stops.
  std::function<bool()> stops;
  // Receives the reason why a call that is still running makes no progress. It
  // becomes the channel's status, so it must not quote records or programs.
  std::function<void(absl::string_view)> report;
  // Stores the Parquet columns `grown` if the channel still has `expected`, and
  // returns the columns that it has afterwards.
  std::function<absl::StatusOr<std::string>(const std::string& expected,
                                            const std::string& grown)>
      swap_columns;
  const DataKeys* keys = nullptr;  // For the access keys of HTTP endpoints.
  // Receives what a program or an endpoint has said, which may quote records.
  // It logs that unless the stream is encrypted. Any thread may call it, for as
  // long as the channel is delivered.
  std::function<void(absl::string_view source, absl::string_view text)>
      log_output = [](absl::string_view, absl::string_view) {};
  BatchMemory* memory = nullptr;  // Set during a batch.
  // True once other nodes deliver all of the batch's shards. It is null for a
  // redelivery, which reports a failure instead of waiting for its end.
  std::function<bool()> is_superseded = nullptr;

  absl::StatusOr<std::unique_ptr<ObjectStore>> OpenBucket(
      const std::string& bucket_arn, const std::string& expected_owner,
      const std::string& kms_key = "") const;
  absl::StatusOr<std::unique_ptr<ObjectStore>> OpenErrorBucket(
      const Channel& channel) const;
};

// How log lines name the channel, such as "channel lake".
std::string LogNameOf(const Channel& channel);
// Whether a stage should stop retrying: the batch stops or is superseded, or
// the delivery stream has a newer version, whose settings may fix the failure.
bool StopsRetrying(const Channel& channel, const DeliveryTools& tools);
// Waits before a stage's next attempt. Errors: Cancelled, once StopsRetrying.
absl::Status PauseBeforeRetry(const Channel& channel,
                              const DeliveryTools& tools,
                              absl::Duration duration);
// Repeats `attempt` until it succeeds, and reports each failure. Errors:
// Cancelled, and during a redelivery those of `attempt`.
absl::Status RetryOutage(const Channel& channel, const DeliveryTools& tools,
                         absl::FunctionRef<absl::Status()> attempt);

}  // namespace trireme

#endif  // TRIREME_SERVER_DELIVERY_CHANNELS_DELIVERY_TOOLS_H_
