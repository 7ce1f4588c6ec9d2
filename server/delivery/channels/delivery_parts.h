// DeliveryParts is what the delivery of channels stands on.
#ifndef TRIREME_SERVER_DELIVERY_CHANNELS_DELIVERY_PARTS_H_
#define TRIREME_SERVER_DELIVERY_CHANNELS_DELIVERY_PARTS_H_

#include <functional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "replication/replicas.h"
#include "server/base/api/await.h"
#include "server/base/api/channel_places.h"
#include "server/base/api/timers.h"
#include "server/base/limits/memory_budget.h"
#include "server/base/limits/write_meter.h"
#include "server/streams/reading/shard_reader.h"
#include "server/streams/tables/outlet_table.h"
#include "server/streams/tables/table_operations.h"
#include "storage/base/clock.h"
#include "storage/catalog/catalog.h"

namespace trireme {

// All of them outlive the delivery.
struct DeliveryParts {
  const ChannelTable* channels = nullptr;
  TableOperations* tables = nullptr;
  Replicas* replicas = nullptr;
  const Catalog* catalog = nullptr;
  const ShardReader* reader = nullptr;
  const WriteMeter* written = nullptr;  // May be null.
  Clock* clock = nullptr;
  ChannelPlaces places;
  // No other node takes calls, so this one delivers everything.
  bool is_alone = false;
  const DataKeys* keys = nullptr;
  // These take one step to create or to delete the stream of a direct-put
  // delivery stream, and block. They return its ID once it is ready, or whether
  // it is gone.
  std::function<absl::StatusOr<StreamId>(const Channel&)> create_stream = {};
  std::function<absl::StatusOr<bool>(const Channel&)> delete_stream = {};
  MemoryBudget* memory = nullptr;
  Timers* timers = nullptr;

  bool Leads(GroupId group) const {
    return is_alone || (replicas->HasGroup(group) &&
                        replicas->LeaderOf(group) == replicas->self());
  }

  // For one call to the meta group.
  RequestContext Context() const { return {clock, absl::Seconds(10)}; }

  // These block.
  absl::Status Refresh() const { return Await(tables->Refresh(Context())); }
  absl::Status Update(const std::string& id,
                      ChannelTable::Change change) const {
    return Await(channels->Update(id, std::move(change), Context()));
  }
};

}  // namespace trireme

#endif  // TRIREME_SERVER_DELIVERY_CHANNELS_DELIVERY_PARTS_H_
