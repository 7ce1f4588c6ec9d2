// StreamOperations is the control plane: creating, deleting, describing and
// listing streams and shards. Every read of the catalogue comes after a read
// barrier on the meta group, so that a client sees what it just did, whichever
// node it asks.
//
// Owned by the Broker; thread-safe.
#ifndef TRIREME_SERVER_STREAMS_ADMIN_STREAM_OPERATIONS_H_
#define TRIREME_SERVER_STREAMS_ADMIN_STREAM_OPERATIONS_H_

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "replication/replicas.h"
#include "server/base/api/api.h"
#include "server/base/api/call_meter.h"
#include "server/base/api/feature_gate.h"
#include "server/base/api/request_context.h"
#include "server/base/api/router.h"
#include "server/base/api/shard_iterator.h"
#include "server/base/api/task.h"
#include "server/base/api/upgrade.h"
#include "server/streams/admin/outlet_check.h"
#include "server/streams/admin/settled_streams.h"
#include "storage/base/clock.h"

namespace trireme {
namespace v1 {
class Command;
}  // namespace v1

class DataKeyOperations;

class StreamOperations {
 public:
  // All pointers must outlive it.
  struct Parts {
    Router* router = nullptr;
    SettledStreams* settled = nullptr;
    Replicas* replicas = nullptr;
    const TokenSigner* signer = nullptr;
    Clock* clock = nullptr;
    const FeatureGate* gate = nullptr;
    Upgrade* upgrade = nullptr;
    const CallMeter* meter = nullptr;
    const OutletCheck* outlets = nullptr;
    const DataKeyOperations* keys = nullptr;
    uint32_t shards_together = 1;       // See BrokerOptions.
    bool encrypts_new_streams = false;  // See BrokerOptions.
  };

  explicit StreamOperations(const Parts& parts) : parts_(parts) {}

  Task<absl::Status> CreateStream(CreateStreamRequest request,
                                  RequestContext context);
  Task<absl::Status> DeleteStream(DeleteStreamRequest request,
                                  RequestContext context);
  // Unlike DeleteStream, it does not look for queues and channels.
  Task<absl::Status> DeleteNamed(std::string name, StreamId id,
                                 bool enforce_consumer_deletion,
                                 RequestContext context);
  Task<absl::StatusOr<DescribeStreamResponse>> DescribeStream(
      DescribeStreamRequest request, RequestContext context);
  Task<absl::StatusOr<StreamPtr>> DescribeStreamSummary(StreamAddress stream,
                                                        RequestContext context);
  Task<absl::StatusOr<ListStreamsResponse>> ListStreams(
      ListStreamsRequest request, RequestContext context);
  Task<absl::StatusOr<ListShardsResponse>> ListShards(ListShardsRequest request,
                                                      RequestContext context);

 private:
  absl::Status CheckCreation(const CreateStreamRequest& request) const;
  v1::Command PlanCreation(const CreateStreamRequest& request) const;
  absl::Status CheckRoomFor(const std::string& name, uint32_t shard_count);
  absl::Status InOurWords(absl::Status refused, absl::string_view name) const;
  absl::StatusOr<ListStreamsResponse> ListFrom(absl::string_view after,
                                               size_t limit);
  // The first page of a list.
  Task<absl::StatusOr<ListShardsResponse>> ListFirstShards(
      ListShardsRequest request, size_t page, RequestContext context);
  absl::StatusOr<ListShardsResponse> ListShardsOf(StreamPtr stream,
                                                  uint32_t first,
                                                  const ShardWindow& window,
                                                  size_t limit);

  const Parts parts_;  // Set at construction.
};

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_ADMIN_STREAM_OPERATIONS_H_
