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

void OnGetClusterStatus(
    UnaryCallPtr<v1::GetClusterStatusRequest, v1::GetClusterStatusResponse>
        call,
    absl::Duration /*timeout*/) {
  Broker& broker = call->broker();
  v1::GetClusterStatusResponse status =
      StatusMessage(broker.DescribeCluster(), broker.clock()->WallNow());
  broker.inspection().AddReaderProblems(call->caller(),
                                        status.mutable_problems());
  v1::MasterKeyIds& keys = *status.mutable_master_keys();
  for (const std::string& id : broker.data_keys().master_keys().Ids())
    keys.add_ids(id);
  if (!call->request().without_placement())
    ToMessage(DescribePlacement(broker.catalog()), &status);
  call->Reply(std::move(status));
}

void OnRecordBackup(
    UnaryCallPtr<v1::RecordBackupRequest, v1::RecordBackupResponse> call,
    absl::Duration timeout) {
  const std::string name = call->request().run_name();
  NodeOperations& nodes = call->broker().nodes();
  nodes.RecordBackup(name, timeout,
                     [call = std::move(call)](const absl::Status& recorded) {
                       call->Acknowledge(recorded);
                     });
}

void OnRewrapDataKeys(
    UnaryCallPtr<v1::RewrapDataKeysRequest, v1::RewrapDataKeysResponse> call,
    absl::Duration timeout) {
  DataKeyOperations& keys = call->broker().data_keys();
  keys.Rewrap(timeout, [call = std::move(call), timeout, &keys](
                           const absl::StatusOr<uint64_t>& data_keys) mutable {
    if (!data_keys.ok()) return call->Reply(data_keys.status());
    v1::RewrapDataKeysResponse response;
    response.set_rewrapped_count(*data_keys);
    response.set_master_key_id(keys.current_master_key());
    AccessOperations& access = call->broker().access();
    access.Rewrap(
        timeout, [call = std::move(call), response,
                  timeout](const absl::StatusOr<uint64_t>& secrets) mutable {
          if (!secrets.ok()) return call->Reply(secrets.status());
          const DeliveryStreamOperations& streams =
              call->broker().delivery_streams();
          streams.Rewrap(*secrets, timeout,
                         [call = std::move(call), response](
                             const absl::StatusOr<uint64_t>& all) mutable {
                           if (!all.ok()) return call->Reply(all.status());
                           response.set_rewrapped_secret_count(*all);
                           call->Reply(std::move(response));
                         });
        });
  });
}

void OnReplaceNode(
    UnaryCallPtr<v1::ReplaceNodeRequest, v1::ReplaceNodeResponse> call,
    absl::Duration timeout) {
  const v1::ReplaceNodeRequest& request = call->request();
  const absl::StatusOr<Address> address =
      Address::Parse(request.peer_address());
  if (!address.ok()) {
    return call->Reply(
        MakeError(ErrorReason::kInvalidArgument, address.status().message()));
  }
  NodeOperations& nodes = call->broker().nodes();
  nodes.Replace(NodeId(request.node_id()), request.peer_address(), timeout,
                [call = std::move(call)](const absl::Status& replaced) {
                  if (!replaced.ok()) return call->Reply(replaced);
                  call->Reply(v1::ReplaceNodeResponse());
                });
}

void OnDrainNode(UnaryCallPtr<v1::DrainNodeRequest, v1::DrainNodeResponse> call,
                 absl::Duration timeout) {
  const v1::DrainNodeRequest& request = call->request();
  NodeOperations& nodes = call->broker().nodes();
  nodes.SetDrained(NodeId(request.node_id()), !request.undo(), timeout,
                   [call = std::move(call)](const absl::Status& changed) {
                     if (!changed.ok()) return call->Reply(changed);
                     call->Reply(v1::DrainNodeResponse());
                   });
}

void OnBalanceGroups(
    UnaryCallPtr<v1::BalanceGroupsRequest, v1::BalanceGroupsResponse> call,
    absl::Duration timeout) {
  BalanceOperations& balance = call->broker().balance();
  BalanceRequest request;
  request.dry_run = call->request().dry_run();
  for (const v1::ShardPlacement& wanted : call->request().placements()) {
    request.placements.push_back(
        {wanted.stream_name(), wanted.shard_id(), GroupId(wanted.group_id())});
  }
  balance.Balance(
      std::move(request), timeout,
      [call = std::move(call)](const absl::StatusOr<BalancedGroups>& done) {
        if (!done.ok()) return call->Reply(done.status());
        v1::BalanceGroupsResponse response;
        const BalancePlan& plan = done->plan;
        for (uint32_t group = 1; group < plan.before.size(); ++group) {
          v1::GroupLoad& load = *response.add_groups();
          load.set_group_id(group);
          load.set_load_before(static_cast<uint64_t>(plan.before[group]));
          load.set_load_after(static_cast<uint64_t>(plan.after[group]));
        }
        for (const PlannedMove& move : plan.moves) {
          v1::MovedShard& moved = *response.add_moved_shards();
          moved.set_stream_name(done->stream_names.at(move.shard.stream));
          moved.set_shard_id(ShardIdToString(move.shard.shard));
          moved.set_from_group_id(move.from.value());
          moved.set_to_group_id(move.to.value());
          moved.set_load(static_cast<uint64_t>(move.load));
        }
        call->Reply(std::move(response));
      });
}

void OnAddGroups(UnaryCallPtr<v1::AddGroupsRequest, v1::AddGroupsResponse> call,
                 absl::Duration timeout) {
  const uint32_t count = call->request().count();
  GroupGrowth& growth = call->broker().group_growth();
  growth.Add(count, timeout,
             [call = std::move(call)](const absl::StatusOr<uint32_t>& groups) {
               if (!groups.ok()) return call->Reply(groups.status());
               v1::AddGroupsResponse response;
               response.set_group_count(*groups);
               call->Reply(std::move(response));
             });
}

void OnAddCell(UnaryCallPtr<v1::AddCellRequest, v1::AddCellResponse> call,
               absl::Duration timeout) {
  const uint32_t count = call->request().group_count();
  GroupGrowth& growth = call->broker().group_growth();
  growth.AddCell(
      count == 0 ? GroupGrowth::kGroupsOfCell : count, timeout,
      [call = std::move(call)](const absl::StatusOr<uint32_t>& groups) {
        if (!groups.ok()) return call->Reply(groups.status());
        v1::AddCellResponse response;
        response.set_group_count(*groups);
        call->Reply(std::move(response));
      });
}

void OnDrainCell(UnaryCallPtr<v1::DrainCellRequest, v1::DrainCellResponse> call,
                 absl::Duration timeout) {
  const v1::DrainCellRequest& request = call->request();
  GroupGrowth& growth = call->broker().group_growth();
  growth.SetCellState(request.cell(),
                      request.undo() ? CellState::kServes : CellState::kDrained,
                      timeout, [call = std::move(call)](absl::Status changed) {
                        if (!changed.ok()) return call->Reply(changed);
                        call->Reply(v1::DrainCellResponse());
                      });
}

void OnRemoveCell(
    UnaryCallPtr<v1::RemoveCellRequest, v1::RemoveCellResponse> call,
    absl::Duration timeout) {
  const uint32_t cell = call->request().cell();
  const bool moves_data = call->request().move_data();
  GroupGrowth& growth = call->broker().group_growth();
  if (moves_data) {
    return growth.HandOverCell(
        cell, timeout,
        [call = std::move(call)](const absl::StatusOr<uint32_t>& left) {
          if (!left.ok()) return call->Reply(left.status());
          v1::RemoveCellResponse response;
          response.set_groups_left(*left);
          call->Reply(std::move(response));
        });
  }
  growth.SetCellState(cell, CellState::kRemoved, timeout,
                      [call = std::move(call)](absl::Status removed) {
                        if (!removed.ok()) return call->Reply(removed);
                        call->Reply(v1::RemoveCellResponse());
                      });
}

void OnFinalizeUpgrade(
    UnaryCallPtr<v1::FinalizeUpgradeRequest, v1::FinalizeUpgradeResponse> call,
    absl::Duration timeout) {
  Upgrade& upgrade = call->broker().upgrade();
  upgrade.Finish(timeout, [call = std::move(call)](absl::Status finished) {
    if (!finished.ok()) return call->Reply(finished);
    call->Reply(v1::FinalizeUpgradeResponse());
  });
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
