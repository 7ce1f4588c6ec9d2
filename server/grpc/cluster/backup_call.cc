#include "server/grpc/cluster/backup_call.h"

#include <string>
#include <utility>

#include "server/broker/broker.h"
#include "server/cluster/group_backups.h"
#include "server/grpc/calls/unary_call.h"
#include "storage/base/status_macros.h"
#include "trireme/v1/cluster.pb.h"

namespace trireme {
namespace {

v1::BackupGroupResponse ToMessage(const BackupPosition& position) {
  v1::BackupGroupResponse message;
  v1::GroupPosition& end = *message.mutable_end();
  end.set_index(position.applied.index);
  end.set_term(position.applied.term);
  end.set_stamp_ms(position.applied.stamp_ms);
  if (position.applied.membership != nullptr) {
    end.set_membership(*position.applied.membership);
  }
  end.set_held(position.held);
  end.set_fingerprint(position.fingerprint);
  return message;
}

}  // namespace

BackupCall::BackupCall(const ServedBroker& served,
                       grpc::ServerContextBase& context,
                       const ApiOperation& operation,
                       const grpc::ByteBuffer& request)
    : BlockingStream(context) {
  v1::BackupGroupRequest message;
  const absl::StatusOr<BegunCall> begun =
      BeginCall(served, context, id(), operation, request, &message);
  if (!begun.ok()) {
    End(begun.status());
    return;
  }
  GroupBackups* const backups = begun->broker->backups();
  if (backups == nullptr) {
    End(MakeError(ErrorReason::kInternalFailure,
                  "this node does not serve backups"));
    return;
  }
  Run("backup",
      [this, backups, message = std::move(message)]() -> absl::Status {
        ASSIGN_OR_RETURN(const BackupPosition end,
                         backups->Read(
                             GroupId(message.group_id()), message.held(),
                             [this](const std::string& chunk) {
                               v1::BackupGroupResponse piece;
                               piece.set_chunk(chunk);
                               return Tell(piece);
                             },
                             message.format_level()));
        Tell(ToMessage(end));
        return absl::OkStatus();
      });
}

}  // namespace trireme
