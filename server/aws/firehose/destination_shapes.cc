#include "server/aws/firehose/destination_shapes.h"

#include <cstdint>
#include <limits>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "server/delivery/channels/characters.h"
#include "storage/base/validation.h"

namespace trireme {
namespace {

constexpr int64_t kIntegerFieldMax = std::numeric_limits<int32_t>::max();

constexpr Pattern kBucketArnPattern{
    R"(arn:.*:s3:::[\w\.\-]{1,255})", [](absl::string_view text) {
      const size_t name = text.find(":s3:::");
      return absl::StartsWith(text, "arn:") &&
             name != absl::string_view::npos &&
             IsResourceName(text.substr(name + 6));
    }};
constexpr Pattern kKmsKeyPattern{
    R"(arn:.*:kms:[a-zA-Z0-9\-]+:\d{12}:(key|alias)/[a-zA-Z_0-9+=,.@\-_/]+)",
    [](absl::string_view text) {
      return absl::StartsWith(text, "arn:") &&
             absl::StrContains(text, ":kms:") && IsOf(text, ":_+=,.@-/");
    }};
constexpr Pattern kFirehoseRolePattern{
    R"(arn:.*:iam::\d{12}:role/[a-zA-Z_0-9+=,.@\-_/]+)",
    [](absl::string_view text) {
      return absl::StartsWith(text, "arn:") &&
             absl::StrContains(text, ":iam::") &&
             absl::StrContains(text, ":role/");
    }};
constexpr Pattern kLogGroupPattern{
    R"([\.\-_/#A-Za-z0-9]*)",
    [](absl::string_view text) { return text.empty() || IsOf(text, ".-_/#"); }};
constexpr Pattern kLogStreamPattern{"[^:*]*", [](absl::string_view text) {
                                      return text.find_first_of(":*") ==
                                             absl::string_view::npos;
                                    }};
constexpr Pattern kOneLinePattern{".*", [](absl::string_view text) {
                                    return !absl::StrContains(text, '\n');
                                  }};
constexpr Pattern kNotBlankPattern{
    R"(^(?!\s*$).+)", [](absl::string_view text) {
      return !absl::StripAsciiWhitespace(text).empty() &&
             !absl::StrContains(text, '\n');
    }};
constexpr Pattern kNoWhitespacePattern{
    R"(^\S+$)", [](absl::string_view text) {
      return !text.empty() && absl::c_none_of(text, absl::ascii_isspace);
    }};

Shape RequiredIn(DestinationUse use, Shape shape) {
  if (use == DestinationUse::kUpdate) return shape;
  return std::move(shape).Required();
}

Shape BufferingShape(int64_t mib_max) {
  return Structure({{"SizeInMBs", Integer().Range(1, mib_max)},
                    {"IntervalInSeconds", Integer().Range(0, 900)}});
}

Shape LoggingShape() {
  return Structure(
      {{"Enabled", Boolean()},
       {"LogGroupName", String().Matching(kLogGroupPattern).Length(0, 512)},
       {"LogStreamName", String().Matching(kLogStreamPattern).Length(0, 512)}});
}

Shape RetryShape() {
  return Structure({{"DurationInSeconds", Integer().Range(0, 7'200)}});
}

Shape ProcessingShape() {
  Shape parameter = Structure(
      {{"ParameterName",
        String().Required().OneOf(
            {"LambdaArn", "NumberOfRetries", "MetadataExtractionQuery",
             "JsonParsingEngine", "RoleArn", "BufferSizeInMBs",
             "BufferIntervalInSeconds", "SubRecordType", "Delimiter",
             "CompressionFormat", "DataMessageExtraction"})},
       {"ParameterValue", String().Required().Length(1, 5'120)}});
  Shape processor = Structure(
      {{"Type",
        String().Required().OneOf(
            {"RecordDeAggregation", "Decompression", "CloudWatchLogProcessing",
             "Lambda", "MetadataExtraction", "AppendDelimiterToRecord"})},
       {"Parameters", List(std::move(parameter))}});
  return Structure(
      {{"Enabled", Boolean()}, {"Processors", List(std::move(processor))}});
}

Shape ConversionShape() {
  const Shape text = String().Length(1, 1'024);
  const Shape word = String().Matching(kNoWhitespacePattern).Length(1, 1'024);
  Shape deserializer = Structure(
      {{"OpenXJsonSerDe",
        Structure(
            {{"ConvertDotsInJsonKeysToUnderscores", Boolean()},
             {"CaseInsensitive", Boolean()},
             {"ColumnToJsonKeyMappings", Map(text).KeyLength(1, 1'024)}})},
       {"HiveJsonSerDe", Structure({{"TimestampFormats", List(text)}})}});
  Shape parquet = Structure(
      {{"BlockSizeBytes", Integer().Range(64 << 20, kIntegerFieldMax)},
       {"PageSizeBytes", Integer().Range(64 << 10, kIntegerFieldMax)},
       {"Compression", String().OneOf({"UNCOMPRESSED", "GZIP", "SNAPPY"})},
       {"EnableDictionaryCompression", Boolean()},
       {"MaxPaddingBytes", Integer().Range(0, kIntegerFieldMax)},
       {"WriterVersion", String().OneOf({"V1", "V2"})}});
  return Structure(
      {{"Enabled", Boolean()},
       {"SchemaConfiguration", Structure({{"RoleARN", word},
                                          {"CatalogId", word},
                                          {"DatabaseName", word},
                                          {"TableName", word},
                                          {"Region", word},
                                          {"VersionId", word}})},
       {"InputFormatConfiguration",
        Structure({{"Deserializer", std::move(deserializer)}})},
       {"OutputFormatConfiguration",
        Structure({{"Serializer",
                    Structure({{"ParquetSerDe", std::move(parquet)}})}})}});
}

std::vector<ShapeMember> S3Members(DestinationUse use) {
  return {
      {"RoleARN", RequiredIn(use, RoleArnShape())},
      {"BucketARN",
       RequiredIn(use, String().Matching(kBucketArnPattern).Length(1, 2'048))},
      {"Prefix", String().Length(0, 1'024)},
      {"ErrorOutputPrefix", String().Length(0, 1'024)},
      {"BufferingHints", BufferingShape(128)},
      {"CompressionFormat", String().OneOf({"UNCOMPRESSED", "GZIP", "ZIP",
                                            "Snappy", "HADOOP_SNAPPY"})},
      {"EncryptionConfiguration",
       Structure({{"NoEncryptionConfig", String().OneOf({"NoEncryption"})},
                  {"KMSEncryptionConfig",
                   Structure({{"AWSKMSKeyARN", String()
                                                   .Required()
                                                   .Matching(kKmsKeyPattern)
                                                   .Length(1, 512)}})}})},
      {"CloudWatchLoggingOptions", LoggingShape()}};
}

}  // namespace

Shape RoleArnShape() {
  return String().Matching(kFirehoseRolePattern).Length(1, 512);
}

Shape S3DestinationShape(DestinationUse use) {
  return Structure(S3Members(use));
}

Shape ExtendedS3DestinationShape(DestinationUse use) {
  std::vector<ShapeMember> members = S3Members(use);
  members.insert(
      members.end(),
      {{"ProcessingConfiguration", ProcessingShape()},
       {"S3BackupMode", String().OneOf({"Disabled", "Enabled"})},
       {use == DestinationUse::kUpdate ? "S3BackupUpdate"
                                       : "S3BackupConfiguration",
        S3DestinationShape(use)},
       {"DataFormatConversionConfiguration", ConversionShape()},
       {"DynamicPartitioningConfiguration",
        Structure({{"Enabled", Boolean()}, {"RetryOptions", RetryShape()}})},
       {"FileExtension", String().Length(0, 128)},
       {"CustomTimeZone", String().Length(0, 50)}});
  return Structure(std::move(members));
}

Shape HttpEndpointDestinationShape(DestinationUse use) {
  Shape endpoint =
      Structure({{"Url", String().Required().Length(1, 1'000)},
                 {"Name", String().Matching(kNotBlankPattern).Length(1, 256)},
                 {"AccessKey", String().Length(0, 4'096)}});
  Shape attribute = Structure(
      {{"AttributeName",
        String().Required().Matching(kNotBlankPattern).Length(1, 256)},
       {"AttributeValue",
        String().Required().Matching(kOneLinePattern).Length(0, 1'024)}});
  return Structure(
      {{"EndpointConfiguration", RequiredIn(use, std::move(endpoint))},
       {"BufferingHints", BufferingShape(64)},
       {"CloudWatchLoggingOptions", LoggingShape()},
       {"RequestConfiguration",
        Structure(
            {{"ContentEncoding", String().OneOf({"NONE", "GZIP"})},
             {"CommonAttributes", List(std::move(attribute)).Length(0, 50)}})},
       {"ProcessingConfiguration", ProcessingShape()},
       {"RoleARN", RoleArnShape()},
       {"RetryOptions", RetryShape()},
       {"S3BackupMode", String().OneOf({"FailedDataOnly", "AllData"})},
       {use == DestinationUse::kUpdate ? "S3Update" : "S3Configuration",
        RequiredIn(use, S3DestinationShape(use))},
       {"SecretsManagerConfiguration",
        Structure({{"SecretARN", String().Length(1, 2'048)},
                   {"RoleARN", RoleArnShape()},
                   {"Enabled", Boolean().Required()}})}});
}

}  // namespace trireme
