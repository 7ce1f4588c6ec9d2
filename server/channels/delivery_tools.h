// DeliveryTools is what a channel's delivery needs from its node.
#ifndef TRIREME_SERVER_CHANNELS_DELIVERY_TOOLS_H_
#define TRIREME_SERVER_CHANNELS_DELIVERY_TOOLS_H_

#include <functional>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "server/api/channel_api.h"
#include "server/api/channel_places.h"
#include "server/tables/table_operations.h"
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

  absl::StatusOr<std::unique_ptr<ObjectStore>> OpenBucket(
      const std::string& bucket_arn) const;
};

// How log lines name the channel, such as "channel lake".
std::string LogNameOf(const Channel& channel);
// Like `tools.stops`, but also true once the delivery stream has a newer
// version, whose settings may fix what a batch keeps retrying. Both must
// outlive the result.
std::function<bool()> UntilUpdated(const Channel& channel,
                                   const DeliveryTools& tools);

}  // namespace trireme

#endif  // TRIREME_SERVER_CHANNELS_DELIVERY_TOOLS_H_
