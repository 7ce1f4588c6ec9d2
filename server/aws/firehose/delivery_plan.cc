#include "server/aws/firehose/delivery_plan.h"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "server/aws/firehose/processors.h"
#include "storage/base/errors.h"
#include "storage/base/status_macros.h"
#include "storage/objects/curl_connection.h"

namespace trireme {
namespace {

constexpr uint32_t kConversionBufferMibMin = 64;

template <typename... Pieces>
absl::Status BadSetting(const Pieces&... pieces) {
  return MakeError(ErrorReason::kInvalidArgument, absl::StrCat(pieces...));
}

// A structure that is absent has no fields.
MessageView Section(const MessageView& parent, absl::string_view name) {
  static const auto* const kEmpty =
      new nlohmann::json(nlohmann::json::object());
  return parent.Structure(name).value_or(MessageView(*kEmpty));
}

absl::Status PlanBufferAndLog(const MessageView& destination,
                              v1::FirehoseDelivery* delivery) {
  const MessageView hints = Section(destination, "BufferingHints");
  delivery->set_interval_s(
      static_cast<uint32_t>(hints.Integer("IntervalInSeconds").value_or(0)));
  delivery->set_buffer_bytes(
      static_cast<uint32_t>(hints.Integer("SizeInMBs").value_or(0)) << 20);
  const MessageView logging = Section(destination, "CloudWatchLoggingOptions");
  if (!logging.Boolean("Enabled")) return absl::OkStatus();
  delivery->set_log_label(
      absl::StrCat("log group ", logging.String("LogGroupName"),
                   ", log stream ", logging.String("LogStreamName")));
  if (IsValidHeaderValue(delivery->log_label())) return absl::OkStatus();
  return BadSetting(
      "a name in CloudWatchLoggingOptions has a control character");
}

absl::Status PlanBucket(const MessageView& s3, v1::FirehoseBucket* bucket) {
  const absl::string_view compression = s3.String("CompressionFormat");
  if (compression != "UNCOMPRESSED" && compression != "GZIP") {
    return BadSetting("CompressionFormat ", compression,
                      " is not supported; use GZIP or UNCOMPRESSED");
  }
  bucket->set_packing(static_cast<uint32_t>(
      compression == "GZIP" ? Packing::kGzip : Packing::kNone));
  const MessageView encryption = Section(s3, "EncryptionConfiguration");
  if (encryption.Has("NoEncryptionConfig") &&
      encryption.Has("KMSEncryptionConfig")) {
    return BadSetting(
        "EncryptionConfiguration has both NoEncryptionConfig and "
        "KMSEncryptionConfig; give only one");
  }
  bucket->set_kms_key_arn(std::string(
      Section(encryption, "KMSEncryptionConfig").String("AWSKMSKeyARN")));
  bucket->set_arn(std::string(s3.String("BucketARN")));
  bucket->set_prefix(std::string(s3.String("Prefix")));
  bucket->set_error_prefix(std::string(s3.String("ErrorOutputPrefix")));
  bucket->set_extension(std::string(s3.String("FileExtension")));
  bucket->set_time_zone(std::string(s3.String("CustomTimeZone")));
  return absl::OkStatus();
}

absl::Status PlanPlainS3(const MessageView& s3,
                         v1::FirehoseDelivery* delivery) {
  RETURN_IF_ERROR(PlanBufferAndLog(s3, delivery));
  return PlanBucket(s3, delivery->mutable_bucket());
}

absl::Status PlanSchema(const MessageView& schema, const Account& account,
                        v1::FirehoseConversion* conversion) {
  if (!schema.Has("DatabaseName") || !schema.Has("TableName"))
    return BadSetting("SchemaConfiguration needs DatabaseName and TableName");
  for (const auto& [name, ours] : {std::pair("CatalogId", account.id),
                                   std::pair("Region", account.region)}) {
    if (!schema.Has(name) || schema.String(name) == ours) continue;
    return BadSetting(
        "SchemaConfiguration has the ", name, " '", schema.String(name),
        "'; only this cluster's catalog is supported, so use ", ours);
  }
  conversion->set_database(std::string(schema.String("DatabaseName")));
  conversion->set_table(std::string(schema.String("TableName")));
  conversion->set_table_version(schema.Has("VersionId")
                                    ? std::string(schema.String("VersionId"))
                                    : "LATEST");
  return absl::OkStatus();
}

absl::Status PlanDeserializer(const MessageView& deserializer,
                              v1::FirehoseConversion* conversion) {
  if (deserializer.Has("OpenXJsonSerDe") == deserializer.Has("HiveJsonSerDe")) {
    return BadSetting(
        "InputFormatConfiguration needs a Deserializer with exactly one of "
        "OpenXJsonSerDe and HiveJsonSerDe");
  }
  if (!Section(deserializer, "HiveJsonSerDe")
           .Strings("TimestampFormats")
           .empty()) {
    return BadSetting(
        "TimestampFormats is not supported; remove it to read ISO 8601, "
        "yyyy-MM-dd HH:mm:ss and epoch times");
  }
  const MessageView open_x = Section(deserializer, "OpenXJsonSerDe");
  conversion->set_case_insensitive(!open_x.Has("CaseInsensitive") ||
                                   open_x.Boolean("CaseInsensitive"));
  conversion->set_lowercase_map_keys(deserializer.Has("OpenXJsonSerDe"));
  conversion->set_dots_to_underscores(
      open_x.Boolean("ConvertDotsInJsonKeysToUnderscores"));
  const auto keys = open_x.StringMap<std::map<std::string, std::string>>(
      "ColumnToJsonKeyMappings");
  conversion->mutable_json_key_by_column()->insert(keys.begin(), keys.end());
  return absl::OkStatus();
}

absl::Status PlanSerializer(const MessageView& serializer,
                            v1::FirehoseConversion* conversion) {
  if (!serializer.Has("ParquetSerDe")) {
    return BadSetting(
        "OutputFormatConfiguration needs a Serializer with ParquetSerDe");
  }
  const MessageView parquet = Section(serializer, "ParquetSerDe");
  for (const auto& [name, standard] :
       {std::pair("BlockSizeBytes", 256 << 20),
        std::pair("PageSizeBytes", 1 << 20), std::pair("MaxPaddingBytes", 0)}) {
    const int32_t given = parquet.Integer(name).value_or(standard);
    if (given == standard) continue;
    return BadSetting(name, " ", given,
                      " is not supported, because the Parquet writer chooses "
                      "its own sizes; leave it at the default of ",
                      standard);
  }
  conversion->set_codec(
      parquet.Has("Compression")
          ? absl::AsciiStrToLower(parquet.String("Compression"))
          : "snappy");
  conversion->set_dictionaries(parquet.Boolean("EnableDictionaryCompression"));
  conversion->set_parquet_version(parquet.String("WriterVersion") == "V2" ? 2
                                                                          : 1);
  return absl::OkStatus();
}

absl::Status PlanConversion(const MessageView& settings, const Account& account,
                            v1::FirehoseDelivery* delivery) {
  if (!settings.Boolean("Enabled")) return absl::OkStatus();
  if (delivery->bucket().packing() != static_cast<uint32_t>(Packing::kNone)) {
    return BadSetting(
        "CompressionFormat must be UNCOMPRESSED with data format conversion; "
        "set the Compression of ParquetSerDe instead");
  }
  if (const uint32_t mib = delivery->buffer_bytes() >> 20;
      mib < kConversionBufferMibMin) {
    return BadSetting("BufferingHints.SizeInMBs is ", mib,
                      "; it must be at least ", kConversionBufferMibMin,
                      " with data format conversion");
  }
  v1::FirehoseConversion* const conversion = delivery->mutable_conversion();
  RETURN_IF_ERROR(PlanSchema(Section(settings, "SchemaConfiguration"), account,
                             conversion));
  RETURN_IF_ERROR(PlanDeserializer(
      Section(Section(settings, "InputFormatConfiguration"), "Deserializer"),
      conversion));
  return PlanSerializer(
      Section(Section(settings, "OutputFormatConfiguration"), "Serializer"),
      conversion);
}

absl::Status PlanS3(const MessageView& s3, const Account& account,
                    v1::FirehoseRow* row) {
  if (Section(s3, "DynamicPartitioningConfiguration").Boolean("Enabled")) {
    return BadSetting(
        "DynamicPartitioningConfiguration is not supported; partition by time "
        "with !{timestamp:PATTERN} in the Prefix");
  }
  RETURN_IF_ERROR(PlanPlainS3(s3, row->mutable_delivery()));
  RETURN_IF_ERROR(
      PlanConversion(Section(s3, "DataFormatConversionConfiguration"), account,
                     row->mutable_delivery()));
  if (s3.String("S3BackupMode") != "Enabled") return absl::OkStatus();
  if (!s3.Has("S3BackupConfiguration"))
    return BadSetting("S3BackupMode Enabled needs S3BackupConfiguration");
  v1::FirehoseDelivery* const backup = row->mutable_source_backup();
  RETURN_IF_ERROR(PlanPlainS3(Section(s3, "S3BackupConfiguration"), backup));
  backup->mutable_bucket()->set_time_zone(row->delivery().bucket().time_zone());
  return absl::OkStatus();
}

absl::StatusOr<std::string> CommonAttributesOf(const MessageView& request) {
  nlohmann::json attributes = nlohmann::json::object();
  for (const MessageView& one : request.Structures("CommonAttributes")) {
    const std::string name(one.String("AttributeName"));
    if (!attributes.emplace(name, one.String("AttributeValue")).second)
      return BadSetting("CommonAttributes has '", name, "' twice");
  }
  if (attributes.empty()) return "";
  return nlohmann::json{{"commonAttributes", attributes}}.dump(
      /*indent=*/-1, ' ', /*ensure_ascii=*/true);
}

absl::Status PlanHttp(const MessageView& http, v1::FirehoseRow* row) {
  if (Section(http, "SecretsManagerConfiguration").Boolean("Enabled")) {
    return BadSetting(
        "SecretsManagerConfiguration is not supported; give the key as "
        "AccessKey");
  }
  v1::FirehoseDelivery* const delivery = row->mutable_delivery();
  const MessageView s3 = Section(http, "S3Configuration");
  RETURN_IF_ERROR(PlanBufferAndLog(http, delivery));
  RETURN_IF_ERROR(PlanBucket(s3, delivery->mutable_bucket()));
  v1::FirehoseEndpoint& endpoint = *delivery->mutable_endpoint();
  const MessageView request = Section(http, "RequestConfiguration");
  endpoint.set_url(
      std::string(Section(http, "EndpointConfiguration").String("Url")));
  endpoint.set_gzip(request.String("ContentEncoding") == "GZIP");
  endpoint.set_retry_s(static_cast<uint32_t>(
      Section(http, "RetryOptions").Integer("DurationInSeconds").value_or(0)));
  ASSIGN_OR_RETURN(*endpoint.mutable_common_attributes(),
                   CommonAttributesOf(request));
  v1::FirehoseDelivery backup;
  RETURN_IF_ERROR(PlanPlainS3(s3, &backup));
  // The errors of the bucket are logged with those of the endpoint.
  if (delivery->log_label().empty())
    delivery->set_log_label(backup.log_label());
  if (http.String("S3BackupMode") == "AllData")
    *row->mutable_source_backup() = std::move(backup);
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<DeliveryStreamDestination> PlanDelivery(
    const DestinationSettings& settings, const Account& account) {
  DeliveryStreamDestination destination{{}, settings.access_key()};
  if (!IsValidHeaderValue(destination.access_key.value_or("")))
    return BadSetting(
        "AccessKey has a control character, such as a line break");
  v1::FirehoseRow* const row = &destination.firehose;
  const MessageView view = settings.view();
  RETURN_IF_ERROR(settings.is_http() ? PlanHttp(view, row)
                                     : PlanS3(view, account, row));
  RETURN_IF_ERROR(AddProcessors(Section(view, "ProcessingConfiguration"),
                                row->mutable_delivery()));
  row->set_settings(settings.Serialize());
  return destination;
}

}  // namespace trireme
