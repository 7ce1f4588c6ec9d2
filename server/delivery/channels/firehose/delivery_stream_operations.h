// DeliveryStreamOperations creates and changes the channels that are Firehose
// delivery streams (docs/guides/firehose.md).
//
// Owned by the Broker; thread-safe; nothing blocks.
#ifndef TRIREME_SERVER_DELIVERY_CHANNELS_FIREHOSE_DELIVERY_STREAM_OPERATIONS_H_
#define TRIREME_SERVER_DELIVERY_CHANNELS_FIREHOSE_DELIVERY_STREAM_OPERATIONS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "server/base/api/channel_places.h"
#include "server/base/api/feature_gate.h"
#include "server/base/api/timers.h"
#include "server/base/encryption/data_keys.h"
#include "server/streams/tables/outlet_operations.h"

namespace trireme {

struct DeliveryStreamDestination {
  // Only `settings`, `delivery` and `source_backup` are set.
  v1::FirehoseRow firehose;
  // Of an HTTP endpoint. Without it, an update keeps the stored key.
  std::optional<std::string> access_key;
};

struct CreateDeliveryStreamRequest {
  std::string name;
  DeliveryStreamDestination destination;
  Tags tags;
  // Either of these is the source.
  std::optional<v1::DirectPutSource> direct_put;
  StreamAddress stream;
  std::string role_arn;
};

class DeliveryStreamOperations : private OutletOperations<Channel> {
 public:
  // All pointers must outlive the operations.
  struct Parts {
    const ChannelTable* channels = nullptr;
    TableOperations* tables = nullptr;
    Router* router = nullptr;
    const ShardLogs* logs = nullptr;
    const FeatureGate* gate = nullptr;
    const DataKeys* keys = nullptr;
    Timers* timers = nullptr;
    Clock* clock = nullptr;
    ChannelPlaces places;
  };

  explicit DeliveryStreamOperations(Parts parts)
      : OutletOperations(parts.channels, parts.router, parts.logs, parts.clock),
        parts_(std::move(parts)) {}

  // As this node knows them. Errors: kResourceNotFound.
  absl::StatusOr<Channel> Find(absl::string_view name) const;
  std::vector<Channel> All() const;  // By name.

  // Create and Update must follow a read barrier. Create waits a few seconds
  // for the status ACTIVE.
  Task<absl::Status> Create(CreateDeliveryStreamRequest request,
                            RequestContext context) const;
  // Errors: Aborted if `channel` is no longer the newest version.
  Task<absl::Status> Update(const Channel& channel,
                            DeliveryStreamDestination destination,
                            RequestContext context) const;
  Task<absl::Status> Delete(const Channel& channel,
                            RequestContext context) const;
  // Wraps the access keys of HTTP endpoints with the current master key. It
  // adds their number to `count`, and must follow a read barrier.
  Task<absl::StatusOr<uint64_t>> Rewrap(uint64_t count,
                                        RequestContext context) const;
  // Starts to wrap the access keys that are still plain, and to put back the
  // queries that a backup has withheld.
  void MaybeTendSecrets() const;

 private:
  absl::Status SetDestination(DeliveryStreamDestination destination,
                              v1::ChannelRow* row) const;
  absl::StatusOr<Channel> NewChannel(
      CreateDeliveryStreamRequest& request) const;
  std::string ArnOf(const Channel& channel) const;

  const Parts parts_;  // Set at construction.
};

}  // namespace trireme

#endif
