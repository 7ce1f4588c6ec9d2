// CreateChannel, UpdateChannel, DeleteChannel, DescribeChannel, ListChannels
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "server/aws/kinesis/descriptions.h"
#include "server/aws/kinesis/operations.h"
#include "server/aws/kinesis/outlet_shapes.h"
#include "server/aws/kinesis/shapes.h"
#include "server/delivery/channels/channel_operations.h"
#include "server/delivery/channels/characters.h"
#include "server/delivery/channels/object_key.h"
#include "storage/base/errors.h"
#include "storage/base/status_macros.h"
#include "storage/base/validation.h"

namespace trireme {
namespace {

constexpr uint32_t kFreshnessSeconds = 300;
constexpr size_t kRoleCharactersMax = 512;
constexpr size_t kLogNameCharactersMax = 512;

bool IsArnOf(absl::string_view service, absl::string_view arn,
             std::vector<absl::string_view>* parts) {
  *parts = absl::StrSplit(arn, absl::MaxSplits(':', 5));
  return parts->size() == 6 && (*parts)[0] == "arn" &&
         absl::StartsWith((*parts)[1], "aws") && (*parts)[2] == service &&
         (*parts)[3].empty();
}

constexpr Pattern kRolePattern{
    R"(arn:aws[-a-z0-9]*:iam::\d{12}:role/[a-zA-Z_0-9+=,.@\-_/]+)",
    [](absl::string_view arn) {
      std::vector<absl::string_view> parts;
      return IsArnOf("iam", arn, &parts) && IsAccountId(parts[4]) &&
             absl::ConsumePrefix(&parts[5], "role/") &&
             IsOf(parts[5], "_+=,.@-/");
    }};
constexpr Pattern kBucketPattern{
    R"(arn:aws[-a-z0-9]*:s3:::[a-z0-9._-]{3,63})", [](absl::string_view arn) {
      std::vector<absl::string_view> parts;
      return IsArnOf("s3", arn, &parts) && parts[4].empty() &&
             IsBucketName(parts[5]);
    }};
constexpr Pattern kOwnerPattern{R"(\d{12})", IsAccountId};
constexpr Pattern kPrefixPattern{R"([0-9A-Za-z!\-_'.*()\/]+)", IsKeyPrefix};
constexpr Pattern kTemplatePattern{R"([0-9A-Za-z!\-_'.*()\/=:{}]+)",
                                   IsKeyTemplate};
constexpr Pattern kChannelLogGroup{
    R"([\.\-_/#A-Za-z0-9]+)",
    [](absl::string_view text) { return IsOf(text, ".-_/#"); }};
constexpr Pattern kChannelLogStream{R"([^:*]*)", [](absl::string_view text) {
                                      return text.find_first_of(":*") ==
                                             absl::string_view::npos;
                                    }};
constexpr absl::string_view kFormats[] = {"JSON", "STRING", "BYTE_ARRAY"};
constexpr absl::string_view kPackings[] = {"NONE", "GZIP", "ZSTD"};

template <size_t kCount>
uint32_t IndexIn(const absl::string_view (&names)[kCount],
                 absl::string_view name) {
  for (uint32_t i = 0; i < kCount; ++i) {
    if (names[i] == name) return i;
  }
  return 0;
}

// What both descriptions have.
void WriteChannelHead(const Channel& channel, KinesisCall& call,
                      MessageWriter* writer) {
  writer->Key("ChannelName").String(channel.row.name());
  writer->Key("ChannelARN")
      .String(OutletArn(kChannelKind, call.account(), channel.id));
  writer->Key("ChannelId").String(channel.id);
  writer->Key("ChannelStatus").String(OutletStatusName(channel.status()));
  const std::string problem =
      call.broker().channels().ProgressOf(channel).problem;
  if (!problem.empty()) writer->Key("ChannelStatusReason").String(problem);
  writer->Key("ChannelCreationTimestamp")
      .Time(absl::FromUnixMillis(channel.row.created_ms()));
}

void WriteStreamOf(const FoundChannel& found, const Account& account,
                   MessageWriter* writer) {
  writer->Key("StreamARN").String(StreamArn(account, found.stream_name));
  writer->Key("StreamCreationTimestamp").Time(found.stream_created);
}

void WriteS3Destination(const v1::ChannelRow& row, MessageWriter* writer) {
  const v1::ChannelDestination& destination = row.destination();
  writer->Key("S3DestinationConfiguration").BeginMap();
  writer->Key("DataFreshnessInSeconds").Integer(row.freshness_s());
  writer->Key("DeadLetterQueueS3Configuration").BeginMap();
  writer->Key("BucketARN").String(destination.error_bucket_arn());
  writer->Key("ExpectedBucketOwner").String(destination.error_bucket_owner());
  if (!destination.error_prefix().empty())
    writer->Key("ErrorOutputPrefix").String(destination.error_prefix());
  writer->EndMap();
  writer->Key("StorageConfiguration").BeginMap();
  writer->Key("BucketARN").String(destination.bucket_arn());
  writer->Key("ExpectedBucketOwner").String(destination.bucket_owner());
  if (!destination.key_template().empty())
    writer->Key("OutputKeyTemplate").String(destination.key_template());
  writer->Key("StorageClass").String("STANDARD");
  writer->Key("CompressionType").String(kPackings[destination.packing()]);
  writer->EndMap();
  writer->EndMap();
}

void WriteLogs(const v1::ChannelLogs& logs, MessageWriter* writer) {
  writer->Key("LoggingConfiguration").BeginMap();
  writer->Key("CloudWatchLogs").BeginMap();
  writer->Key("Enabled").Boolean(logs.enabled());
  if (logs.enabled()) {
    writer->Key("LogGroupName").String(logs.group());
    writer->Key("LogStreamName").String(logs.stream());
  }
  writer->EndMap();
  writer->EndMap();
}

void WriteChannel(const FoundChannel& found, KinesisCall& call,
                  MessageWriter* writer) {
  const v1::ChannelRow& row = found.outlet.row;
  writer->Key("ChannelDescription").BeginMap();
  WriteChannelHead(found.outlet, call, writer);
  writer->Key("ServiceExecutionRoleARN").String(row.role_arn());
  writer->Key("StreamConfigurationList").BeginList();
  writer->BeginMap();
  WriteStreamOf(found, call.account(), writer);
  writer->Key("RecordConfiguration").BeginMap();
  writer->Key("RecordFormatType").String(kFormats[row.format()]);
  writer->EndMap();
  writer->EndMap();
  writer->EndList();
  WriteS3Destination(row, writer);
  WriteLogs(row.logs(), writer);
  writer->EndMap();
}

v1::ChannelLogs LogsOf(const std::optional<MessageView>& configuration) {
  v1::ChannelLogs logs;
  const auto in =
      configuration ? configuration->Structure("CloudWatchLogs") : std::nullopt;
  if (!in || !in->Boolean("Enabled")) return logs;
  logs.set_enabled(true);
  logs.set_group(std::string(in->String("LogGroupName")));
  logs.set_stream(std::string(in->String("LogStreamName")));
  if (logs.group().empty()) logs.set_group("/aws/kinesis/channels");
  if (logs.stream().empty()) logs.set_stream("DestinationDelivery");
  return logs;
}

// Of what AWS has and Trireme has not.
absl::Status RefuseOthers(const MessageView& in) {
  const auto refuse = [](absl::string_view what) {
    return MakeError(ErrorReason::kInvalidArgument,
                     absl::StrCat("Trireme does not support ", what));
  };
  if (in.Has("S3TablesDestinationConfiguration"))
    return refuse("channels to S3 tables; use S3DestinationConfiguration");
  if (in.Has("EncryptionConfiguration"))
    return refuse("KMS encryption for channels; omit EncryptionConfiguration");
  const auto destination = in.Structure("S3DestinationConfiguration");
  if (!destination) {
    return MakeError(ErrorReason::kInvalidArgument,
                     "S3DestinationConfiguration is required");
  }
  const auto storage = destination->Structure("StorageConfiguration");
  const absl::string_view storage_class = storage->String("StorageClass");
  if (!storage_class.empty() && storage_class != "STANDARD")
    return refuse(
        absl::StrCat("storage class ", storage_class, "; use STANDARD"));
  return absl::OkStatus();
}

absl::StatusOr<CreateChannelRequest> ChannelCreationOf(KinesisCall& call) {
  const MessageView in = call.input();
  const std::vector<MessageView> streams =
      in.Structures("StreamConfigurationList");
  RETURN_IF_ERROR(RefuseOthers(in));
  if (streams.size() != 1) {
    return MakeError(ErrorReason::kInvalidArgument,
                     "StreamConfigurationList must contain exactly one stream");
  }
  const auto record = streams[0].Structure("RecordConfiguration");
  const absl::string_view format = record->String("RecordFormatType");
  if (format == "GSR_JSON" || record->Has("GSRSchemaARN")) {
    return MakeError(
        ErrorReason::kInvalidArgument,
        "GSR_JSON and GSRSchemaARN apply only to S3 tables, which Trireme does "
        "not support; use JSON, which also decodes Glue records");
  }

  CreateChannelRequest request;
  request.name = in.String("ChannelName");
  request.stream.arn = call.Stream().arn;
  request.tags = in.StringMap<Tags>("Tags");
  v1::ChannelRow& settings = request.settings;
  settings.set_role_arn(std::string(in.String("ServiceExecutionRoleARN")));
  settings.set_format(IndexIn(kFormats, format));
  *settings.mutable_logs() = LogsOf(in.Structure("LoggingConfiguration"));
  const MessageView to = *in.Structure("S3DestinationConfiguration");
  settings.set_freshness_s(static_cast<uint32_t>(
      to.Integer("DataFreshnessInSeconds").value_or(kFreshnessSeconds)));
  const MessageView storage = *to.Structure("StorageConfiguration");
  v1::ChannelDestination& destination = *settings.mutable_destination();
  destination.set_bucket_arn(std::string(storage.String("BucketARN")));
  destination.set_bucket_owner(
      std::string(storage.String("ExpectedBucketOwner")));
  destination.set_key_template(
      std::string(storage.String("OutputKeyTemplate")));
  destination.set_packing(
      IndexIn(kPackings, storage.String("CompressionType")));
  const auto errors = to.Structure("DeadLetterQueueS3Configuration");
  const MessageView& error_bucket = errors ? *errors : storage;
  destination.set_error_bucket_arn(
      std::string(error_bucket.String("BucketARN")));
  destination.set_error_bucket_owner(
      std::string(error_bucket.String("ExpectedBucketOwner")));
  if (errors) {
    destination.set_error_prefix(
        std::string(errors->String("ErrorOutputPrefix")));
  }
  return request;
}

Task<absl::Status> CreateChannel(KinesisCall& call) {
  CO_ASSIGN_OR_RETURN(CreateChannelRequest request, ChannelCreationOf(call));
  ChannelOperations& channels = call.broker().channels();
  CO_RETURN_IF_ERROR(channels.Admit(request, call.broker().authorizer(),
                                    call.context().caller()));
  co_return co_await call.ReplyWith(
      channels.Create(std::move(request), call.context()), WriteChannel);
}

Task<absl::Status> UpdateChannel(KinesisCall& call) {
  const MessageView in = call.input();
  UpdateChannelRequest request;
  if (const auto to = in.Structure("S3DestinationConfiguration")) {
    request.freshness_s = static_cast<uint32_t>(
        to->Integer("DataFreshnessInSeconds").value_or(0));
  }
  if (const auto given = in.Structure("LoggingConfiguration"))
    request.logs = LogsOf(given);
  ChannelOperations& channels = call.broker().channels();
  co_return co_await call.ReplyWith(
      channels.Update(call.target().outlet, std::move(request), call.context()),
      WriteChannel);
}

Task<absl::Status> DeleteChannel(KinesisCall& call) {
  ChannelOperations& channels = call.broker().channels();
  co_return co_await channels.Delete(call.target().outlet, call.context());
}

Task<absl::Status> DescribeChannel(KinesisCall& call) {
  ChannelOperations& channels = call.broker().channels();
  co_return co_await call.ReplyWith(
      channels.Describe(call.target().outlet, call.context()), WriteChannel);
}

void WriteChannels(const ListOutletsResponse<Channel>& found, KinesisCall& call,
                   MessageWriter* writer) {
  writer->Key("ChannelSummaries").BeginList();
  for (const FoundChannel& channel : found.outlets) {
    writer->BeginMap();
    WriteChannelHead(channel.outlet, call, writer);
    writer->Key("ChannelDestinationType").String("S3");
    writer->Key("Streams").BeginList();
    writer->BeginMap();
    WriteStreamOf(channel, call.account(), writer);
    writer->EndMap();
    writer->EndList();
    writer->EndMap();
  }
  writer->EndList();
  WriteNextToken(found.next_token, writer);
}

Task<absl::Status> ListChannels(KinesisCall& call) {
  const ListOutletsRequest request = ListRequestOf(call.input());
  ChannelOperations& channels = call.broker().channels();
  co_return co_await call.ReplyWith(channels.List(request, call.context()),
                                    WriteChannels);
}

Shape BucketShape(std::vector<ShapeMember> more) {
  more.push_back({"BucketARN", ArnShape().Matching(kBucketPattern).Required()});
  more.push_back({"ExpectedBucketOwner",
                  String().Matching(kOwnerPattern).Length(12, 12).Required()});
  return Structure(std::move(more));
}

Shape S3DestinationShape() {
  return Structure(
      {{"DataFreshnessInSeconds", Integer()},
       {"DeadLetterQueueS3Configuration",
        BucketShape(
            {{"ErrorOutputPrefix", String()
                                       .Matching(kPrefixPattern)
                                       .Length(1, kPrefixCharactersMax)}})},
       {"StorageConfiguration",
        BucketShape(
            {{"OutputKeyTemplate",
              String().Matching(kTemplatePattern).Length(1, kKeyCharactersMax)},
             {"StorageClass", String().OneOf({"STANDARD", "INTELLIGENT_TIERING",
                                              "GLACIER_IR"})},
             {"CompressionType",
              String().OneOf({"NONE", "GZIP", "ZSTD"}).Required()}})
            .Required()}});
}

Shape LogsShape() {
  return Structure(
      {{"CloudWatchLogs",
        Structure({{"Enabled", Boolean().Required()},
                   {"LogGroupName", String()
                                        .Matching(kChannelLogGroup)
                                        .Length(1, kLogNameCharactersMax)},
                   {"LogStreamName", String()
                                         .Matching(kChannelLogStream)
                                         .Length(1, kLogNameCharactersMax)}})
            .Required()}});
}

}  // namespace

std::vector<KinesisOperation> KinesisChannelOperations() {
  return {
      {"CreateChannel",
       Structure(
           {{"ChannelName", ResourceNameShape().Required()},
            {"ServiceExecutionRoleARN", String()
                                            .Matching(kRolePattern)
                                            .Length(1, kRoleCharactersMax)
                                            .Required()},
            {"StreamConfigurationList",
             List(Structure({{"StreamARN", ArnShape().Required()},
                             {"RecordConfiguration",
                              Structure({{"RecordFormatType",
                                          String()
                                              .OneOf({"GSR_JSON", "JSON",
                                                      "STRING", "BYTE_ARRAY"})
                                              .Required()},
                                         {"GSRSchemaARN", String()}})
                                  .Required()}}))
                 .Required()
                 .Length(1, kListLimitMax)},
            {"S3DestinationConfiguration", S3DestinationShape()},
            // RefuseOthers does.
            {"S3TablesDestinationConfiguration", Structure({})},
            {"EncryptionConfiguration", Structure({})},
            {"Tags", TagMapShape()},
            {"LoggingConfiguration", LogsShape()}}),
       CreateChannel},
      {"UpdateChannel",
       Structure(
           {{"ChannelARN", ArnShape().Required()},
            {"S3DestinationConfiguration",
             Structure({{"DataFreshnessInSeconds", Integer().Required()}})},
            {"LoggingConfiguration", LogsShape()}}),
       UpdateChannel},
      {"DeleteChannel", Structure({{"ChannelARN", ArnShape().Required()}}),
       DeleteChannel},
      {"DescribeChannel", Structure({{"ChannelARN", ArnShape().Required()}}),
       DescribeChannel},
      {"ListChannels", ListOutletsShape(), ListChannels}};
}

}  // namespace trireme
