// What the operations of the Inspection service read.
#ifndef TRIREME_SERVER_CLUSTER_INSPECTION_INSPECTION_PARTS_H_
#define TRIREME_SERVER_CLUSTER_INSPECTION_INSPECTION_PARTS_H_

#include "server/access/authorizer.h"
#include "server/base/api/channel_places.h"
#include "server/base/api/router.h"
#include "server/base/api/signed_token.h"
#include "server/base/api/work_pool.h"
#include "server/cluster/inspection/stream_history.h"
#include "server/streams/reading/shard_logs.h"
#include "server/streams/reading/shard_reader.h"
#include "server/streams/reading/stream_loads.h"
#include "server/streams/tables/outlet_table.h"
#include "server/streams/tables/table_operations.h"
#include "storage/base/clock.h"
#include "storage/consumer_groups/lease_table.h"

namespace trireme {

class ChannelOperations;
class MemoryBudget;

// All pointers must outlive the Inspection.
struct InspectionParts {
  Router* router = nullptr;
  Authorizer* authorizer = nullptr;
  const ShardLogs* logs = nullptr;
  const ShardReader* reader = nullptr;
  const TokenSigner* signer = nullptr;
  const LeaseTable* leases = nullptr;
  TableOperations* tables = nullptr;
  const QueueTable* queues = nullptr;
  const ChannelTable* channels = nullptr;
  const ChannelOperations* channel_operations = nullptr;
  const StreamHistory* history = nullptr;
  StreamLoads* loads = nullptr;
  WorkPool* pool = nullptr;  // Its jobs may block for seconds.
  Clock* clock = nullptr;
  ChannelPlaces places;
  MemoryBudget* memory = nullptr;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_CLUSTER_INSPECTION_INSPECTION_PARTS_H_
