// ChannelOperations is what clients do with channels
// (docs/reference/grpc-api.md#channels-service).
//
// Owned by the Broker; thread-safe; nothing blocks.
#ifndef TRIREME_SERVER_DELIVERY_CHANNELS_CHANNEL_OPERATIONS_H_
#define TRIREME_SERVER_DELIVERY_CHANNELS_CHANNEL_OPERATIONS_H_

#include <string>
#include <utility>

#include "server/access/authorizer.h"
#include "server/base/api/channel_places.h"
#include "server/base/api/feature_gate.h"
#include "server/base/limits/limits_profile.h"
#include "server/delivery/channels/channel_positions.h"
#include "server/streams/tables/outlet_operations.h"

namespace trireme {

inline constexpr size_t kChannelsMax = 1'000;

class ChannelOperations : public OutletOperations<Channel> {
 public:
  // All pointers must outlive the operations.
  struct Parts {
    const ChannelTable* channels = nullptr;
    TableOperations* tables = nullptr;
    Router* router = nullptr;
    const ShardLogs* logs = nullptr;
    const FeatureGate* gate = nullptr;
    Clock* clock = nullptr;
    LimitsOptions limits;
    ChannelPlaces places;
  };

  explicit ChannelOperations(Parts parts)
      : OutletOperations(parts.channels, parts.router, parts.logs, parts.clock),
        parts_(std::move(parts)),
        positions_(parts_.tables) {}

  Task<absl::StatusOr<FoundChannel>> Create(CreateChannelRequest request,
                                            RequestContext context);
  Task<absl::StatusOr<FoundChannel>> Update(absl::string_view arn,
                                            UpdateChannelRequest request,
                                            RequestContext context);
  // The meta group's leader then does the work.
  Task<absl::StatusOr<FoundChannel>> Redeliver(absl::string_view arn,
                                               AuthorizeChannel authorize,
                                               RequestContext context);
  size_t Count() const { return outlets_->List().size(); }
  // As this node knows it.
  ChannelProgress ProgressOf(const Channel& channel) const;
  // What it cannot be, whatever its stream is.
  absl::Status Check(const CreateChannelRequest& request) const;
  // Validates the request, and authorizes its destinations. Call it before
  // Create.
  absl::Status Admit(const CreateChannelRequest& request,
                     Authorizer& authorizer, const Caller& caller) const;

 private:
  ChannelProgress ProgressOfPositions(const Channel& channel) const;
  absl::Status Apply(const UpdateChannelRequest& request, const std::string& id,
                     v1::ChannelRow* row) const;
  absl::StatusOr<StreamPtr> StreamOf(const v1::ChannelRow& row) const;
  // Sets `checks_owners` if S3 is to check them, and rejects an expected owner
  // that the store cannot check.
  absl::Status PlanOwnerChecks(v1::ChannelDestination* destination) const;
  bool IsLimited(StreamId stream) const;
  absl::Status CheckStart(const CreateChannelRequest& request) const;
  absl::StatusOr<Channel> NewChannel(const CreateChannelRequest& request) const;

  // Set at construction.
  const Parts parts_;
  const ChannelPositions positions_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_DELIVERY_CHANNELS_CHANNEL_OPERATIONS_H_
