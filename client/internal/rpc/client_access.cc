// Client: who may call and do what, keys to what is encrypted, backups.
#include <optional>
#include <string>
#include <utility>

#include "client/internal/rpc/client_calls.h"
#include "client/status_macros.h"

namespace trireme::client {

absl::StatusOr<bool> Client::PutUser(absl::string_view name,
                                     absl::string_view policy) {
  v1::PutUserRequest request;
  request.set_user_name(std::string(name));
  request.set_policy(std::string(policy));
  CLIENT_ASSIGN_OR_RETURN(const v1::PutUserResponse response, PutUser(request));
  return response.created();
}

absl::StatusOr<v1::PutUserResponse> Client::PutUser(
    const v1::PutUserRequest& request) {
  return Call(Repeat::kWhenNotDone, &v1::Access::Stub::PutUser, request);
}

absl::StatusOr<v1::PutRoleResponse> Client::PutRole(
    const v1::PutRoleRequest& request) {
  return Call(Repeat::kFreely, &v1::Access::Stub::PutRole, request);
}

absl::Status Client::DeleteUser(absl::string_view name) {
  v1::DeleteUserRequest request;
  request.set_user_name(std::string(name));
  return Call(Repeat::kWhenNotDone, &v1::Access::Stub::DeleteUser, request)
      .status();
}

absl::StatusOr<v1::ListUsersResponse> Client::ListUsers() {
  return Call(Repeat::kFreely, &v1::Access::Stub::ListUsers,
              v1::ListUsersRequest());
}

absl::StatusOr<AccessKey> Client::CreateAccessKey(absl::string_view user_name) {
  v1::CreateAccessKeyRequest request;
  request.set_user_name(std::string(user_name));
  CLIENT_ASSIGN_OR_RETURN(
      auto response,
      Call(Repeat::kWhenNotDone, &v1::Access::Stub::CreateAccessKey, request));
  return AccessKey{response.access_key_id(), response.secret_access_key()};
}

absl::Status Client::UpdateAccessKey(absl::string_view key_id, bool disabled) {
  v1::UpdateAccessKeyRequest request;
  request.set_access_key_id(std::string(key_id));
  request.set_disabled(disabled);
  return Call(Repeat::kWhenNotDone, &v1::Access::Stub::UpdateAccessKey, request)
      .status();
}

absl::Status Client::DeleteAccessKey(absl::string_view key_id) {
  v1::DeleteAccessKeyRequest request;
  request.set_access_key_id(std::string(key_id));
  return Call(Repeat::kWhenNotDone, &v1::Access::Stub::DeleteAccessKey, request)
      .status();
}

absl::Status Client::UpdateAccessMode(v1::AccessMode mode) {
  v1::UpdateAccessModeRequest request;
  request.set_mode(mode);
  return Call(Repeat::kWhenNotDone, &v1::Access::Stub::UpdateAccessMode,
              request)
      .status();
}

absl::StatusOr<v1::GetCallerIdentityResponse> Client::GetCallerIdentity() {
  return Call(Repeat::kFreely, &v1::Access::Stub::GetCallerIdentity,
              v1::GetCallerIdentityRequest());
}

absl::StatusOr<v1::SimulateAccessResponse> Client::SimulateAccess(
    const v1::SimulateAccessRequest& request) {
  return Call(Repeat::kFreely, &v1::Access::Stub::SimulateAccess, request);
}

absl::Status Client::ReplaceNode(uint32_t node_id,
                                 absl::string_view peer_address) {
  v1::ReplaceNodeRequest request;
  request.set_node_id(node_id);
  request.set_peer_address(std::string(peer_address));
  return Call(Repeat::kFreely, &v1::Cluster::Stub::ReplaceNode, request)
      .status();
}

absl::Status Client::DrainNode(uint32_t node_id, bool undo) {
  v1::DrainNodeRequest request;
  request.set_node_id(node_id);
  request.set_undo(undo);
  return Call(Repeat::kFreely, &v1::Cluster::Stub::DrainNode, request).status();
}

absl::StatusOr<v1::BalanceGroupsResponse> Client::BalanceGroups(
    const v1::BalanceGroupsRequest& request) {
  return Call(Repeat::kWhenNotDone, &v1::Cluster::Stub::BalanceGroups, request);
}

absl::StatusOr<uint32_t> Client::AddGroups(uint32_t count) {
  v1::AddGroupsRequest request;
  request.set_count(count);
  CLIENT_ASSIGN_OR_RETURN(
      auto response,
      Call(Repeat::kWhenNotDone, &v1::Cluster::Stub::AddGroups, request));
  return response.group_count();
}

absl::StatusOr<uint32_t> Client::AddCell(uint32_t groups) {
  v1::AddCellRequest request;
  request.set_group_count(groups);
  CLIENT_ASSIGN_OR_RETURN(
      auto response,
      Call(Repeat::kWhenNotDone, &v1::Cluster::Stub::AddCell, request));
  return response.group_count();
}

absl::Status Client::DrainCell(uint32_t cell, bool undo) {
  v1::DrainCellRequest request;
  request.set_cell(cell);
  request.set_undo(undo);
  return Call(Repeat::kFreely, &v1::Cluster::Stub::DrainCell, request).status();
}

absl::Status Client::RemoveCell(uint32_t cell) {
  v1::RemoveCellRequest request;
  request.set_cell(cell);
  return Call(Repeat::kFreely, &v1::Cluster::Stub::RemoveCell, request)
      .status();
}

absl::StatusOr<uint32_t> Client::HandOverCell(uint32_t cell) {
  v1::RemoveCellRequest request;
  request.set_cell(cell);
  request.set_move_data(true);
  CLIENT_ASSIGN_OR_RETURN(
      auto response,
      Call(Repeat::kFreely, &v1::Cluster::Stub::RemoveCell, request));
  return response.groups_left();
}

absl::Status Client::FinalizeUpgrade() {
  return Call(Repeat::kFreely, &v1::Cluster::Stub::FinalizeUpgrade,
              v1::FinalizeUpgradeRequest())
      .status();
}

absl::StatusOr<v1::RewrapDataKeysResponse> Client::RewrapDataKeys() {
  return Call(Repeat::kFreely, &v1::Cluster::Stub::RewrapDataKeys,
              v1::RewrapDataKeysRequest());
}

absl::StatusOr<v1::GroupPosition> Client::BackupGroup(
    uint32_t group, absl::string_view held,
    absl::FunctionRef<bool(absl::string_view chunk)> take,
    uint32_t format_level) {
  v1::BackupGroupRequest request;
  request.set_group_id(group);
  request.set_held(std::string(held));
  request.set_format_level(format_level);
  std::optional<v1::GroupPosition> end;
  // Chunks of two tries would not belong together.
  const absl::Status status = Call(
      "BackupGroup", Repeat::kWhenNotDone,
      [&](const Endpoint& endpoint, grpc::ClientContext* context) {
        context->set_deadline(absl::ToChronoTime(absl::InfiniteFuture()));
        const auto reader = endpoint.cluster->BackupGroup(context, request);
        for (v1::BackupGroupResponse news; reader->Read(&news);) {
          if (news.has_end()) end = news.end();
          if (!news.chunk().empty() && !take(news.chunk())) {
            context->TryCancel();
          }
        }
        return reader->Finish();
      });
  CLIENT_RETURN_IF_ERROR(status);
  if (!end.has_value())
    return absl::DataLossError(
        "the node ended the backup call before it had sent all data; run the "
        "backup again");
  return *end;
}

absl::Status Client::RecordBackup(absl::string_view run_name) {
  v1::RecordBackupRequest request;
  request.set_run_name(std::string(run_name));
  return Call(Repeat::kFreely, &v1::Cluster::Stub::RecordBackup, request)
      .status();
}

absl::StatusOr<v1::RestoredStream> Client::RestoreStream(
    const v1::RestoreStreamRequest& request, BackupSource send) {
  std::optional<v1::RestoredStream> restored;
  absl::Status source;
  const absl::Status status = Call(
      "RestoreStream", Repeat::kWhenNotDone,
      [&](const Endpoint& endpoint, grpc::ClientContext* context) {
        context->set_deadline(absl::ToChronoTime(absl::InfiniteFuture()));
        const auto exchange = endpoint.cluster->RestoreStream(context);
        bool goes_on = exchange->Write(request);
        for (v1::RestoreStreamResponse news;
             goes_on && exchange->Read(&news);) {
          if (news.has_restored()) restored = news.restored();
          if (!news.has_wanted_group_id()) continue;
          v1::RestoreStreamRequest piece;
          source = send(news.wanted_group_id(), [&](absl::string_view chunk) {
            piece.set_chunk(std::string(chunk));
            return exchange->Write(piece);
          });
          if (!source.ok()) context->TryCancel();
          piece.clear_chunk();  // That was all of the group.
          goes_on = source.ok() && exchange->Write(piece);
        }
        exchange->WritesDone();
        return exchange->Finish();
      });
  CLIENT_RETURN_IF_ERROR(source);
  CLIENT_RETURN_IF_ERROR(status);
  if (!restored.has_value()) {
    return absl::DataLossError(
        "the node ended the restore call without a result; check whether the "
        "stream exists before you try again");
  }
  return *restored;
}

}  // namespace trireme::client
