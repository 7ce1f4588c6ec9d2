// The operations that create, change, describe and delete delivery streams.
#include <cstddef>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "server/aws/firehose/delivery_plan.h"
#include "server/aws/firehose/description.h"
#include "server/aws/firehose/destination_shapes.h"
#include "server/aws/firehose/firehose_call.h"
#include "server/aws/firehose/stream_encryption_settings.h"
#include "server/delivery/channels/channel_destinations.h"
#include "server/delivery/channels/firehose/delivery_stream_operations.h"
#include "storage/base/errors.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

constexpr int32_t kListedByDefault = 10;

Shape DeliveryStreamTypeShape() {
  return String().OneOf({"DirectPut", "KinesisStreamAsSource", "MSKAsSource",
                         "DatabaseAsSource"});
}

absl::Status BadSource(absl::string_view reason) {
  return MakeError(ErrorReason::kInvalidArgument, reason);
}

absl::Status ReadSource(const MessageView& in,
                        CreateDeliveryStreamRequest* request) {
  const absl::string_view type = in.Has("DeliveryStreamType")
                                     ? in.String("DeliveryStreamType")
                                     : "DirectPut";
  if (type != "DirectPut" && type != "KinesisStreamAsSource") {
    return BadSource(absl::StrCat(
        "DeliveryStreamType ", type,
        " is not supported; use DirectPut or KinesisStreamAsSource"));
  }
  const auto kinesis = in.Structure("KinesisStreamSourceConfiguration");
  const auto direct = in.Structure("DirectPutSourceConfiguration");
  const auto encryption =
      in.Structure("DeliveryStreamEncryptionConfigurationInput");
  if (kinesis.has_value() != (type == "KinesisStreamAsSource")) {
    return BadSource(
        "KinesisStreamSourceConfiguration and the DeliveryStreamType "
        "KinesisStreamAsSource need each other; give both or neither");
  }
  if (kinesis) {
    request->stream.arn = kinesis->String("KinesisStreamARN");
    request->role_arn = std::string(kinesis->String("RoleARN"));
    if (direct)
      return BadSource("DirectPutSourceConfiguration needs the type DirectPut");
    if (!encryption) return absl::OkStatus();
    return BadSource(
        "DeliveryStreamEncryptionConfigurationInput needs the type DirectPut; "
        "encrypt the Kinesis stream instead");
  }
  v1::DirectPutSource& source = request->direct_put.emplace();
  if (direct) {
    source.set_throughput_hint_mibps(static_cast<uint32_t>(
        direct->Integer("ThroughputHintInMBs").value_or(0)));
  }
  if (encryption) {
    ASSIGN_OR_RETURN(*source.mutable_kms_key_id(), KeyIdOf(encryption));
  }
  return absl::OkStatus();
}

absl::StatusOr<DeliveryStreamDestination> AuthorizedPlan(
    FirehoseCall& call, const DestinationSettings& settings) {
  const Account& account = call.broker().account();
  ASSIGN_OR_RETURN(DeliveryStreamDestination destination,
                   PlanDelivery(settings, account));
  Channel planned;
  planned.row.set_name(std::string(call.name()));
  *planned.row.mutable_firehose() = destination.firehose;
  RETURN_IF_ERROR(
      AuthorizeDelivery(call.broker().authorizer(), &call.broker().tables(),
                        call.aws().caller(), planned, /*stream_name=*/""));
  return destination;
}

absl::StatusOr<CreateDeliveryStreamRequest> CreationOf(FirehoseCall& call) {
  CreateDeliveryStreamRequest request;
  request.name = std::string(call.name());
  request.tags = call.Target().values.tags;
  RETURN_IF_ERROR(ReadSource(call.input(), &request));
  ASSIGN_OR_RETURN(const DestinationSettings settings,
                   DestinationSettings::OfCreation(call.aws().message()));
  ASSIGN_OR_RETURN(request.destination, AuthorizedPlan(call, settings));
  return request;
}

Task<absl::Status> OnCreateDeliveryStream(FirehoseCall& call) {
  CO_ASSIGN_OR_RETURN(CreateDeliveryStreamRequest request, CreationOf(call));
  const absl::Status created = co_await call.broker().delivery_streams().Create(
      std::move(request), call.context());
  // What is missing is the source, which is an argument.
  if (ReasonOf(created) == ErrorReason::kResourceNotFound)
    co_return BadSource(created.message());
  if (ReasonOf(created) == ErrorReason::kResourceInUse) {
    co_return MakeError(ErrorReason::kResourceInUse,
                        absl::StrCat("delivery stream or ", created.message()));
  }
  CO_RETURN_IF_ERROR(created);
  call.writer()
      ->Key("DeliveryStreamARN")
      .String(DeliveryStreamArn(call.broker().account(), call.name()));
  co_return absl::OkStatus();
}

absl::StatusOr<DeliveryStreamDestination> UpdateOf(FirehoseCall& call,
                                                   const Channel& channel) {
  const std::string version = absl::StrCat(channel.row.firehose().version());
  const absl::string_view given =
      call.input().String("CurrentDeliveryStreamVersionId");
  if (given != version) {
    return absl::AbortedError(absl::StrCat(
        "CurrentDeliveryStreamVersionId is ", given, ", but delivery stream '",
        call.name(), "' has version ", version, "; describe it and retry"));
  }
  const absl::string_view id = call.input().String("DestinationId");
  if (id != kDestinationId) {
    return MakeError(ErrorReason::kInvalidArgument,
                     absl::StrCat("DestinationId '", id,
                                  "' does not exist; use ", kDestinationId));
  }
  ASSIGN_OR_RETURN(
      const DestinationSettings stored,
      DestinationSettings::Parse(channel.row.firehose().settings()));
  ASSIGN_OR_RETURN(const DestinationSettings updated,
                   stored.UpdatedBy(call.aws().message()));
  return AuthorizedPlan(call, updated);
}

Task<absl::Status> OnUpdateDestination(FirehoseCall& call,
                                       const Channel& channel) {
  CO_ASSIGN_OR_RETURN(DeliveryStreamDestination update,
                      UpdateOf(call, channel));
  co_return co_await call.broker().delivery_streams().Update(
      channel, std::move(update), call.context());
}

// AllowForceDelete concerns KMS grants, which never hold up a deletion here.
Task<absl::Status> OnDeleteDeliveryStream(FirehoseCall& call,
                                          const Channel& channel) {
  co_return co_await call.broker().delivery_streams().Delete(channel,
                                                             call.context());
}

Task<absl::Status> OnDescribeDeliveryStream(FirehoseCall& call,
                                            const Channel& channel) {
  CO_ASSIGN_OR_RETURN(
      const DestinationSettings settings,
      DestinationSettings::Parse(channel.row.firehose().settings()));
  const bool has_destination =
      call.input().String("ExclusiveStartDestinationId") < kDestinationId;
  WriteDeliveryStream(call.broker(), channel,
                      has_destination ? &settings : nullptr,
                      &call.writer()->Key("DeliveryStreamDescription"));
  co_return absl::OkStatus();
}

Task<absl::Status> OnListDeliveryStreams(FirehoseCall& call) {
  const MessageView in = call.input();
  const absl::string_view type = in.String("DeliveryStreamType");
  std::vector<Channel> channels = call.broker().delivery_streams().All();
  std::erase_if(channels, [&](const Channel& one) {
    return one.row.name() <= in.String("ExclusiveStartDeliveryStreamName") ||
           (!type.empty() && type != DeliveryStreamTypeOf(one));
  });
  const auto limit =
      static_cast<size_t>(in.Integer("Limit").value_or(kListedByDefault));
  MessageWriter* const writer = call.writer();
  writer->Key("DeliveryStreamNames").BeginList();
  for (size_t i = 0; i < channels.size() && i < limit; ++i)
    writer->String(channels[i].row.name());
  writer->EndList();
  writer->Key("HasMoreDeliveryStreams").Boolean(channels.size() > limit);
  co_return absl::OkStatus();
}

Shape CreationShape() {
  constexpr DestinationUse kUse = DestinationUse::kConfiguration;
  return OfDeliveryStream(
      {{"DeliveryStreamType", DeliveryStreamTypeShape()},
       {"DirectPutSourceConfiguration",
        Structure(
            {{"ThroughputHintInMBs", Integer().Required().Range(1, 100)}})},
       {"KinesisStreamSourceConfiguration",
        Structure({{"KinesisStreamARN", String().Required().Length(1, 512)},
                   {"RoleARN", RoleArnShape().Required()}})},
       {"DeliveryStreamEncryptionConfigurationInput", EncryptionInputShape()},
       {"S3DestinationConfiguration", S3DestinationShape(kUse)},
       {"ExtendedS3DestinationConfiguration", ExtendedS3DestinationShape(kUse)},
       {"HttpEndpointDestinationConfiguration",
        HttpEndpointDestinationShape(kUse)},
       {"Tags", TagListShape()}});
}

Shape UpdateShape() {
  constexpr DestinationUse kUse = DestinationUse::kUpdate;
  return OfDeliveryStream(
      {{"CurrentDeliveryStreamVersionId", String().Required().Length(1, 50)},
       {"DestinationId", String().Required().Length(1, 100)},
       {"S3DestinationUpdate", S3DestinationShape(kUse)},
       {"ExtendedS3DestinationUpdate", ExtendedS3DestinationShape(kUse)},
       {"HttpEndpointDestinationUpdate", HttpEndpointDestinationShape(kUse)}});
}

}  // namespace

std::vector<FirehoseOperation> DeliveryStreamCalls() {
  return {{"CreateDeliveryStream", CreationShape(), nullptr,
           OnCreateDeliveryStream},
          {"UpdateDestination", UpdateShape(), OnUpdateDestination},
          {"DeleteDeliveryStream",
           OfDeliveryStream({{"AllowForceDelete", Boolean()}}),
           OnDeleteDeliveryStream},
          {"DescribeDeliveryStream",
           OfDeliveryStream(
               {{"Limit", Integer().Range(1, 10'000)},
                {"ExclusiveStartDestinationId", String().Length(1, 100)}}),
           OnDescribeDeliveryStream},
          {"ListDeliveryStreams",
           Structure({{"Limit", Integer().Range(1, 10'000)},
                      {"DeliveryStreamType", DeliveryStreamTypeShape()},
                      {"ExclusiveStartDeliveryStreamName",
                       DeliveryStreamNameShape()}}),
           nullptr, OnListDeliveryStreams}};
}

}  // namespace trireme
