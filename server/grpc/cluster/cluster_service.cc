#include <utility>

#include "server/base/api/upgrade.h"
#include "server/base/config/address.h"
#include "server/broker/served_broker.h"
#include "server/cluster/balance_operations.h"
#include "server/cluster/cluster_status.h"
#include "server/cluster/group_growth.h"
#include "server/cluster/inspection/inspection.h"
#include "server/cluster/node_operations.h"
#include "server/cluster/status_message.h"
#include "server/delivery/channels/firehose/delivery_stream_operations.h"
#include "server/grpc/calls/api_services.h"
#include "server/grpc/cluster/backup_call.h"
#include "server/grpc/cluster/restore_call.h"
#include "server/grpc/cluster/verify_call.h"
#include "server/streams/tables/access_operations.h"
#include "server/streams/tables/data_key_operations.h"
#include "storage/base/errors.h"
#include "storage/base/shard_id.h"
#include "trireme/v1/cluster.pb.h"

namespace trireme {
namespace {

void ToMessage(const PlacementStatus& placement,
               v1::GetClusterStatusResponse* message) {
  for (const CellStatus& cell : placement.cells) {
    v1::CellStatus& added = *message->add_cells();
    added.set_cell(cell.cell);
    added.set_drained(cell.is_drained);
    added.set_leaving(cell.is_leaving);
    added.set_open_shard_count(cell.use.open_shards);
    added.set_closed_log_count(cell.use.closed_logs);
    if (cell.use.closed_until.has_value())
      added.set_closed_until_ms(absl::ToUnixMillis(*cell.use.closed_until));
  }
  for (const RecentMove& move : placement.moves) {
    v1::MovedShard& added = *message->add_moved_shards();
    added.set_stream_name(move.stream_name);
    added.set_shard_id(ShardIdToString(move.shard));
    added.set_from_group_id(move.from.value());
    added.set_to_group_id(move.to.value());
    added.set_moved_at_ms(absl::ToUnixMillis(move.when));
  }
}

Task<absl::StatusOr<v1::GetClusterStatusResponse>> OnGetClusterStatus(
    Broker& broker, const v1::GetClusterStatusRequest& request,
    RequestContext context) {
  v1::GetClusterStatusResponse status =
      StatusMessage(broker.DescribeCluster(), broker.clock()->WallNow());
  broker.inspection().AddReaderProblems(context.caller(),
                                        status.mutable_problems());
  v1::MasterKeyIds& keys = *status.mutable_master_keys();
  for (const std::string& id : broker.data_keys().master_keys().Ids())
    keys.add_ids(id);
  if (!request.without_placement())
    ToMessage(DescribePlacement(broker.catalog()), &status);
  co_return status;
}

Task<absl::Status> OnRecordBackup(Broker& broker,
                                  const v1::RecordBackupRequest& request,
                                  RequestContext context) {
  co_return co_await broker.nodes().RecordBackup(request.run_name(), context);
}

Task<absl::StatusOr<v1::RewrapDataKeysResponse>> OnRewrapDataKeys(
    Broker& broker, const v1::RewrapDataKeysRequest& /*request*/,
    RequestContext context) {
  DataKeyOperations& keys = broker.data_keys();
  CO_ASSIGN_OR_RETURN(const uint64_t data_keys, co_await keys.Rewrap(context));
  v1::RewrapDataKeysResponse response;
  response.set_rewrapped_count(data_keys);
  response.set_master_key_id(keys.current_master_key());
  CO_ASSIGN_OR_RETURN(const uint64_t secrets,
                      co_await broker.access().Rewrap(context));
  CO_ASSIGN_OR_RETURN(
      const uint64_t all,
      co_await broker.delivery_streams().Rewrap(secrets, context));
  response.set_rewrapped_secret_count(all);
  co_return response;
}

Task<absl::Status> OnReplaceNode(Broker& broker,
                                 const v1::ReplaceNodeRequest& request,
                                 RequestContext context) {
  const absl::StatusOr<Address> address =
      Address::Parse(request.peer_address());
  if (!address.ok()) {
    co_return MakeError(ErrorReason::kInvalidArgument,
                        address.status().message());
  }
  co_return co_await broker.nodes().Replace(NodeId(request.node_id()),
                                            request.peer_address(), context);
}

Task<absl::Status> OnDrainNode(Broker& broker,
                               const v1::DrainNodeRequest& request,
                               RequestContext context) {
  co_return co_await broker.nodes().SetDrained(NodeId(request.node_id()),
                                               !request.undo(), context);
}

Task<absl::StatusOr<v1::BalanceGroupsResponse>> OnBalanceGroups(
    Broker& broker, const v1::BalanceGroupsRequest& request,
    RequestContext context) {
  BalanceRequest balance;
  balance.dry_run = request.dry_run();
  for (const v1::ShardPlacement& wanted : request.placements()) {
    balance.placements.push_back(
        {wanted.stream_name(), wanted.shard_id(), GroupId(wanted.group_id())});
  }
  CO_ASSIGN_OR_RETURN(
      const BalancedGroups balanced,
      co_await broker.balance().Balance(std::move(balance), context));
  v1::BalanceGroupsResponse response;
  const BalancePlan& plan = balanced.plan;
  for (uint32_t group = 1; group < plan.before.size(); ++group) {
    v1::GroupLoad& load = *response.add_groups();
    load.set_group_id(group);
    load.set_load_before(static_cast<uint64_t>(plan.before[group]));
    load.set_load_after(static_cast<uint64_t>(plan.after[group]));
  }
  for (const PlannedMove& move : plan.moves) {
    v1::MovedShard& moved = *response.add_moved_shards();
    moved.set_stream_name(balanced.stream_names.at(move.shard.stream));
    moved.set_shard_id(ShardIdToString(move.shard.shard));
    moved.set_from_group_id(move.from.value());
    moved.set_to_group_id(move.to.value());
    moved.set_load(static_cast<uint64_t>(move.load));
  }
  co_return response;
}

Task<absl::StatusOr<v1::AddGroupsResponse>> OnAddGroups(
    Broker& broker, const v1::AddGroupsRequest& request,
    RequestContext context) {
  CO_ASSIGN_OR_RETURN(const uint32_t groups, co_await broker.group_growth().Add(
                                                 request.count(), context));
  v1::AddGroupsResponse response;
  response.set_group_count(groups);
  co_return response;
}

Task<absl::StatusOr<v1::AddCellResponse>> OnAddCell(
    Broker& broker, const v1::AddCellRequest& request, RequestContext context) {
  const uint32_t count = request.group_count() == 0 ? GroupGrowth::kGroupsOfCell
                                                    : request.group_count();
  CO_ASSIGN_OR_RETURN(const uint32_t groups,
                      co_await broker.group_growth().AddCell(count, context));
  v1::AddCellResponse response;
  response.set_group_count(groups);
  co_return response;
}

Task<absl::Status> OnDrainCell(Broker& broker,
                               const v1::DrainCellRequest& request,
                               RequestContext context) {
  const CellState state =
      request.undo() ? CellState::kServes : CellState::kDrained;
  co_return co_await broker.group_growth().SetCellState(request.cell(), state,
                                                        context);
}

Task<absl::StatusOr<v1::RemoveCellResponse>> OnRemoveCell(
    Broker& broker, const v1::RemoveCellRequest& request,
    RequestContext context) {
  GroupGrowth& growth = broker.group_growth();
  v1::RemoveCellResponse response;
  if (request.move_data()) {
    CO_ASSIGN_OR_RETURN(const uint32_t left,
                        co_await growth.HandOverCell(request.cell(), context));
    response.set_groups_left(left);
  } else {
    CO_RETURN_IF_ERROR(co_await growth.SetCellState(
        request.cell(), CellState::kRemoved, context));
  }
  co_return response;
}

Task<absl::Status> OnFinalizeUpgrade(
    Broker& broker, const v1::FinalizeUpgradeRequest& /*request*/,
    RequestContext context) {
  co_return co_await broker.upgrade().Finish(context);
}

}  // namespace

ClusterService::ClusterService(const ServedBroker* served)
    : ApiService("trireme.v1.Cluster", served) {
  Serve("GetClusterStatus", OnGetClusterStatus);
  Serve("ReplaceNode", OnReplaceNode);
  Serve("DrainNode", OnDrainNode);
  Serve("BalanceGroups", OnBalanceGroups);
  Serve("AddGroups", OnAddGroups);
  Serve("AddCell", OnAddCell);
  Serve("DrainCell", OnDrainCell);
  Serve("RemoveCell", OnRemoveCell);
  Serve("FinalizeUpgrade", OnFinalizeUpgrade);
  Serve("RewrapDataKeys", OnRewrapDataKeys);
  Serve("RecordBackup", OnRecordBackup);
  ServeStream<VerifyCall>("VerifyGroups");
  ServeStream<BackupCall>("BackupGroup");
  ServeExchange<RestoreCall>("RestoreStream");
}

}  // namespace trireme
