#include "server/grpc/cluster/restore_call.h"

#include <memory>
#include <utility>

#include "server/base/api/error_map.h"
#include "server/broker/broker.h"
#include "server/cluster/stream_restore.h"
#include "server/delivery/channels/channel_destinations.h"
#include "server/grpc/messages/record_messages.h"
#include "server/streams/admin/retention_operations.h"
#include "storage/base/errors.h"
#include "storage/base/status_macros.h"
#include "trireme/v1/cluster.pb.h"

namespace trireme {
namespace {

absl::StatusOr<RestoreRequest> ToRequest(
    const v1::RestoreStreamRequest& message) {
  const int hours = message.retention_period_hours();
  if (hours != 0) RETURN_IF_ERROR(CheckRetentionHours(hours));
  return RestoreRequest{message.stream_name(),
                        message.backup_stream_name().empty()
                            ? message.stream_name()
                            : message.backup_stream_name(),
                        static_cast<uint32_t>(hours)};
}

void ToMessage(const RestoredReader& reader, v1::RestoredReader* message) {
  message->set_name(reader.name);
  if (!reader.outcome.ok())
    message->set_error(DescribeError(reader.outcome).message);
}

}  // namespace

RestoreCall::RestoreCall(const ServedBroker& served,
                         grpc::ServerContextBase& context,
                         const ApiOperation& operation)
    : BlockingExchange(context) {
  const absl::StatusOr<Broker*> broker = served.Get();
  if (!broker.ok()) {
    End(broker.status());
    return;
  }
  absl::StatusOr<CallAccess> access =
      CallAccess::Begin(&(*broker)->authorizer(), context, id(), operation);
  if (!access.ok()) {
    End(access.status());
    return;
  }
  Run("restore", [this, broker = *broker, access = *std::move(access)] {
    return Restore(broker, access);
  });
}

absl::Status RestoreCall::Restore(Broker* broker, const CallAccess& access) {
  grpc::ByteBuffer bytes;
  v1::RestoreStreamRequest message;
  if (Take(&bytes)) RETURN_IF_ERROR(ParseMessage(bytes, &message));
  RETURN_IF_ERROR(access.Check(message));
  ASSIGN_OR_RETURN(RestoreRequest request, ToRequest(message));
  request.may_create = [&](const OutletKind& kind, const std::string& name,
                           const Channel* channel) {
    AccessTarget target;
    target.stream = {request.name, ""};
    target.outlet = name;
    const absl::string_view service =
        &kind == &kDeliveryStreamKind ? "firehose" : "kinesis";
    RETURN_IF_ERROR(broker->authorizer().Check(
        access.caller(),
        DeclaredOperation(absl::StrCat(service, ":Create", kind.title)),
        target));
    if (channel == nullptr) return absl::OkStatus();
    return AuthorizeDelivery(broker->authorizer(), &broker->tables(),
                             access.caller(), *channel, request.name);
  };
  const std::unique_ptr<StreamRestore> restore = broker->NewRestore();
  const absl::StatusOr<RestoredStream> restored =
      restore->Run(request, [this](GroupId group) { return NextChunk(group); });
  if (absl::IsDataLoss(restored.status())) {
    // What is damaged is the caller's.
    return MakeError(
        ErrorReason::kInvalidArgument,
        absl::StrCat("the backup is corrupt: ", restored.status().message(),
                     "; check it with `trireme backup verify`"));
  }
  RETURN_IF_ERROR(restored.status());
  v1::RestoreStreamResponse done;
  done.mutable_restored()->set_record_count(restored->record_count);
  done.mutable_restored()->set_expired_record_count(restored->expired_count);
  for (const RestoredReader& queue : restored->queues)
    ToMessage(queue, done.mutable_restored()->add_queues());
  for (const RestoredReader& channel : restored->channels)
    ToMessage(channel, done.mutable_restored()->add_channels());
  Tell(done);
  return absl::OkStatus();
}

absl::StatusOr<std::string> RestoreCall::NextChunk(GroupId group) {
  if (group != asked_for_) {
    asked_for_ = group;
    v1::RestoreStreamResponse question;
    question.set_wanted_group_id(group.value());
    Tell(question);
  }
  grpc::ByteBuffer bytes;
  if (!Take(&bytes)) {
    return MakeError(ErrorReason::kInvalidArgument,
                     absl::StrCat("the backup data for replication group ",
                                  group.value(), " ended unexpectedly"));
  }
  v1::RestoreStreamRequest message;
  RETURN_IF_ERROR(ParseMessage(bytes, &message));
  return std::move(*message.mutable_chunk());
}

}  // namespace trireme
