// ConsumerGroupDescription tells of a consumer group who has which shard and
// how far behind it is: from the lease table, and from the shards' logs.
//
// Owned by ConsumerGroupOperations; thread-safe.
#ifndef TRIREME_SERVER_STREAMS_CONSUMERS_CONSUMER_GROUP_DESCRIPTION_H_
#define TRIREME_SERVER_STREAMS_CONSUMERS_CONSUMER_GROUP_DESCRIPTION_H_

#include <cstddef>
#include <optional>

#include "absl/status/statusor.h"
#include "replication/replicas.h"
#include "server/base/api/consumer_group_api.h"
#include "server/base/api/router.h"
#include "server/base/api/shard_iterator.h"
#include "server/base/api/work_pool.h"
#include "server/streams/reading/shard_reader.h"
#include "storage/base/clock.h"
#include "storage/consumer_groups/lease_table.h"

namespace trireme {

class ConsumerGroupDescription {
 public:
  // All pointers must outlive this.
  ConsumerGroupDescription(const LeaseTable* leases, Router* router,
                           Replicas* replicas, const ShardReader* reader,
                           const TokenSigner* signer, WorkPool* pool,
                           Clock* clock)
      : leases_(leases),
        router_(router),
        replicas_(replicas),
        reader_(reader),
        signer_(signer),
        pool_(pool),
        clock_(clock) {}

  Task<absl::StatusOr<DescribeGroupResponse>> Describe(
      DescribeGroupRequest request, RequestContext context);

 private:
  // Fills in the group and its loads. False: there is no such group.
  bool ReadGroup(absl::string_view name, DescribeGroupResponse* response) const;
  // `after` is empty for the first page.
  void FillPage(std::optional<ShardIndex> after, size_t page,
                DescribeGroupResponse* response) const;
  absl::Status ReadLags(DescribeGroupResponse* response) const;

  // Set at construction.
  const LeaseTable* const leases_;
  Router* const router_;
  Replicas* const replicas_;
  const ShardReader* const reader_;
  const TokenSigner* const signer_;
  WorkPool* const pool_;
  Clock* const clock_;
};

ConsumerGroupSummary SummaryOf(const ConsumerGroup& group);
absl::Status ConsumerGroupNotFound(absl::string_view name,
                                   absl::string_view stream,
                                   const Account& account);

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_CONSUMERS_CONSUMER_GROUP_DESCRIPTION_H_
