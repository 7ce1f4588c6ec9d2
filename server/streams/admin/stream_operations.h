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
#include "absl/time/time.h"
#include "replication/replicas.h"
#include "server/base/api/api.h"
#include "server/base/api/call_meter.h"
#include "server/base/api/feature_gate.h"
#include "server/base/api/router.h"
#include "server/base/api/shard_iterator.h"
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
  using StatusDone = absl::AnyInvocable<void(absl::Status)>;

  // All pointers must outlive this. `shards_together` and
  // `encrypts_new_streams` as in BrokerOptions.
  StreamOperations(Router* router, SettledStreams* settled, Replicas* replicas,
                   const TokenSigner* signer, Clock* clock,
                   const FeatureGate* gate, Upgrade* upgrade,
                   uint32_t shards_together, const CallMeter* meter,
                   const OutletCheck* outlets, const DataKeyOperations* keys,
                   bool encrypts_new_streams)
      : router_(router),
        settled_(settled),
        replicas_(replicas),
        signer_(signer),
        clock_(clock),
        gate_(gate),
        upgrade_(upgrade),
        shards_together_(shards_together),
        meter_(meter),
        outlets_(outlets),
        keys_(keys),
        encrypts_new_streams_(encrypts_new_streams) {}

  void CreateStream(const CreateStreamRequest& request, absl::Duration timeout,
                    StatusDone done);
  void DeleteStream(const DeleteStreamRequest& request, absl::Duration timeout,
                    StatusDone done);
  // Unlike DeleteStream, it does not look for queues and channels.
  void DeleteNamed(const std::string& name, StreamId id,
                   bool enforce_consumer_deletion, absl::Duration timeout,
                   StatusDone done);
  void DescribeStream(const DescribeStreamRequest& request,
                      absl::Duration timeout,
                      Done<DescribeStreamResponse> done);
  void DescribeStreamSummary(const StreamAddress& stream,
                             absl::Duration timeout, Done<StreamPtr> done);
  void ListStreams(const ListStreamsRequest& request, absl::Duration timeout,
                   Done<ListStreamsResponse> done);
  void ListShards(const ListShardsRequest& request, absl::Duration timeout,
                  Done<ListShardsResponse> done);

 private:
  // These follow the checks of the public method of the same name.
  void CreateStreamNow(const CreateStreamRequest& request,
                       absl::Duration timeout, StatusDone done);
  void DeleteStreamNow(const DeleteStreamRequest& request,
                       absl::Duration timeout, StatusDone done);
  void DescribeStreamNow(const DescribeStreamRequest& request,
                         absl::Duration timeout,
                         Done<DescribeStreamResponse> done);
  void DescribeStreamSummaryNow(const StreamAddress& stream,
                                absl::Duration timeout, Done<StreamPtr> done);
  void ListStreamsNow(const ListStreamsRequest& request, absl::Duration timeout,
                      Done<ListStreamsResponse> done);
  void ListShardsNow(const ListShardsRequest& request, absl::Duration timeout,
                     Done<ListShardsResponse> done);

  absl::Status CheckRoomFor(const std::string& name, uint32_t shard_count);
  void ProposeCreation(v1::Command command, absl::Duration deadline,
                       StatusDone done);
  absl::Status InOurWords(absl::Status refused, absl::string_view name) const;
  void ProposeToMeta(std::string command, absl::Duration timeout,
                     StatusDone done);
  absl::StatusOr<ListStreamsResponse> ListFrom(absl::string_view after,
                                               size_t limit);
  // The first page of a list.
  void ListFirstShards(const ListShardsRequest& request, size_t page,
                       absl::Duration timeout, Done<ListShardsResponse> done);
  absl::StatusOr<ListShardsResponse> ListShardsOf(StreamPtr stream,
                                                  uint32_t first,
                                                  const ShardWindow& window,
                                                  size_t limit);

  // Set at construction.
  Router* const router_;
  SettledStreams* const settled_;
  Replicas* const replicas_;
  const TokenSigner* const signer_;
  Clock* const clock_;
  const FeatureGate* const gate_;
  Upgrade* const upgrade_;
  const uint32_t shards_together_;
  const CallMeter* const meter_;
  const OutletCheck* const outlets_;
  const DataKeyOperations* const keys_;
  const bool encrypts_new_streams_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_ADMIN_STREAM_OPERATIONS_H_
