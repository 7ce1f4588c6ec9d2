#include "server/grpc/cluster/verify_call.h"

#include <string>
#include <utility>
#include <variant>

#include "server/broker/broker.h"
#include "server/cluster/replica_verifier.h"
#include "server/grpc/calls/unary_call.h"
#include "storage/base/shard_id.h"
#include "trireme/v1/cluster.pb.h"

namespace trireme {
namespace {

v1::VerificationResult ToMessage(VerificationResult result) {
  switch (result) {
    case VerificationResult::kSame:
      return v1::SAME;
    case VerificationResult::kOneDiffers:
      return v1::ONE_DIFFERS;
    case VerificationResult::kAllDiffer:
      return v1::ALL_DIFFER;
    case VerificationResult::kNotCompared:
      return v1::NOT_COMPARED;
  }
  return v1::VERIFICATION_RESULT_UNSPECIFIED;
}

bool IsOfShard(DigestKind kind) {
  return kind == DigestKind::kRecords || kind == DigestKind::kShard ||
         kind == DigestKind::kProducers || kind == DigestKind::kTier;
}

void ToMessage(const GroupVerification& group, v1::GroupVerification* message) {
  message->set_group_id(group.group.value());
  message->set_result(ToMessage(group.result));
  message->set_index(group.index);
  message->set_record_count(group.records);
  message->set_byte_count(group.bytes);
  message->set_differing_node(group.differing.value());
  message->set_difference_count(group.difference_count);
  message->set_reason(group.reason);
  for (const StateDifference& difference : group.differences) {
    v1::StateDifference& added = *message->add_differences();
    const auto& [kind, shard] = difference.part;
    added.set_part(std::string(DigestKindName(kind)));
    added.set_stream_id(shard.stream.value());
    added.set_stream_name(difference.stream_name);
    if (IsOfShard(kind)) added.set_shard_id(ShardIdToString(shard.shard));
  }
}

v1::VerifyGroupsResponse ToMessage(const VerifyNews& news) {
  v1::VerifyGroupsResponse message;
  if (const auto* progress = std::get_if<VerifyProgress>(&news)) {
    v1::VerifyProgress& out = *message.mutable_progress();
    out.set_group_id(progress->group.value());
    out.set_bytes_read(progress->bytes_read);
    out.set_groups_done(static_cast<uint32_t>(progress->groups_done));
    out.set_groups_total(static_cast<uint32_t>(progress->groups_total));
  } else if (const auto* group = std::get_if<GroupVerification>(&news)) {
    ToMessage(*group, message.mutable_group());
  } else {
    const auto& repair = std::get<RepairOutcome>(news);
    message.mutable_repair()->set_node_id(repair.node.value());
    message.mutable_repair()->set_message(repair.message);
  }
  return message;
}

VerifyRequest VerifyRequestOf(const v1::VerifyGroupsRequest& message) {
  VerifyRequest request;
  for (const uint32_t group : message.group_ids()) {
    request.groups.emplace_back(group);
  }
  request.repair = message.repair();
  return request;
}

}  // namespace

VerifyCall::VerifyCall(const ServedBroker& served,
                       grpc::ServerContextBase& context,
                       const ApiOperation& operation,
                       const grpc::ByteBuffer& request)
    : BlockingStream(context) {
  v1::VerifyGroupsRequest message;
  const absl::StatusOr<BegunCall> begun =
      BeginCall(served, context, id(), operation, request, &message);
  if (!begun.ok()) {
    End(begun.status());
    return;
  }
  ReplicaVerifier* const verifier = begun->broker->verifier();
  if (verifier == nullptr) {
    End(MakeError(
        ErrorReason::kInternalFailure,
        "cannot verify replicas: this node has no peers to compare with"));
    return;
  }
  Run("verify", [this, verifier, wanted = VerifyRequestOf(message)] {
    return verifier->Verify(wanted, [this](const VerifyNews& news) {
      return Tell(ToMessage(news));
    });
  });
}

}  // namespace trireme
