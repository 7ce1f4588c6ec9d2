#include "server/cluster/inspection/record_decoder.h"

#include <zstd.h>

#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "proto/common/records/compressed_record.h"
#include "proto/common/text/utf8.h"
#include "server/base/api/decompression.h"
#include "server/cluster/inspection/protobuf_decoder.h"
#include "server/delivery/channels/avro_decoder.h"
#include "server/schemas/avro_schema.h"
#include "server/schemas/definition_json.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

constexpr int kCompressionLayersMax = 3;
constexpr size_t kParsedSchemasMax = 64;

absl::StatusOr<std::string> DecompressLayer(CompressedFormat format,
                                            absl::string_view name,
                                            absl::string_view data) {
  absl::StatusOr<std::string> plain =
      Decompress(format, data, RecordDecoder::kDecodedBytesMax);
  if (plain.ok()) return plain;
  if (absl::IsResourceExhausted(plain.status())) {
    return absl::InvalidArgumentError(
        absl::StrCat("the ", name, " data expands to more than the limit of ",
                     RecordDecoder::kDecodedBytesMax, " bytes"));
  }
  return absl::InvalidArgumentError(
      absl::StrCat("the ", name, " data is ", plain.status().message()));
}

}  // namespace

std::optional<UnpackedAggregate> UnpackAggregate(const EncodedRecord& stored) {
  UnpackedAggregate aggregate{{}, MayBeCompressed(stored.data)};
  if (!aggregate.is_compressed && !MayBeAggregated(stored.data))
    return std::nullopt;
  // Decode reports a frame that exceeds the limit.
  if (aggregate.is_compressed &&
      ZSTD_getFrameContentSize(stored.data.data(), stored.data.size()) >
          RecordDecoder::kDecodedBytesMax &&
      !Decompress(CompressedFormat::kZstd, stored.data,
                  RecordDecoder::kDecodedBytesMax)
           .ok())
    return std::nullopt;
  const auto plain = DecompressRecord(std::string(stored.data));
  auto members = plain.ok() ? ReadAggregate(*plain) : std::nullopt;
  if (!members.has_value() || members->empty()) return std::nullopt;
  aggregate.members = *std::move(members);
  return aggregate;
}

// With neither of the two decoders, it is a JSON Schema.
struct RecordDecoder::Schema {
  SchemaVersionPlace place;
  std::optional<AvroSchema> avro;
  std::unique_ptr<ProtobufDecoder> protobuf;
};

RecordDecoder::RecordDecoder(SchemaTable schemas, MayReadSchema may_read)
    : table_(schemas), may_read_(std::move(may_read)) {}

RecordDecoder::~RecordDecoder() = default;

DecodedData RecordDecoder::Decode(absl::string_view data) {
  DecodedData decoded;
  decoded.error = ToUtf8(DecodeLayers(data, &decoded).message());
  return decoded;
}

absl::Status RecordDecoder::DecodeLayers(absl::string_view data,
                                         DecodedData* decoded) {
  for (int layer = 0; layer < kCompressionLayersMax; ++layer) {
    const bool is_gzip = absl::StartsWith(data, "\x1F\x8B");
    if (!is_gzip && !MayBeCompressed(data)) break;
    const absl::string_view name = is_gzip ? "gzip" : "zstd";
    ASSIGN_OR_RETURN(std::string plain,
                     DecompressLayer(is_gzip ? CompressedFormat::kGzip
                                             : CompressedFormat::kZstd,
                                     name, data));
    decoded->encodings.push_back(name);
    data = decoded->bytes.emplace(std::move(plain));
  }
  const std::optional<GlueRecord> glue = ParseGlueHeader(data);
  return glue.has_value() ? DecodeGlue(*glue, decoded) : absl::OkStatus();
}

absl::Status RecordDecoder::DecodeGlue(const GlueRecord& record,
                                       DecodedData* decoded) {
  auto known = schemas_.find(record.version_id);
  if (known == schemas_.end()) {
    if (schemas_.size() == kParsedSchemasMax) schemas_.clear();
    known = schemas_.emplace(record.version_id, Load(record.version_id)).first;
  }
  RETURN_IF_ERROR(known->second.status());
  Schema& schema = **known->second;
  decoded->schema = schema.place;
  std::string payload(record.payload);
  if (record.is_compressed) {
    ASSIGN_OR_RETURN(payload, DecompressLayer(CompressedFormat::kDeflate,
                                              "zlib", record.payload));
  }
  absl::string_view format = "json";
  if (schema.avro.has_value()) {
    format = "avro";
    ASSIGN_OR_RETURN(payload, AvroToJson(schema.avro->root(), payload));
  } else if (schema.protobuf != nullptr) {
    format = "protobuf";
    ASSIGN_OR_RETURN(payload, schema.protobuf->ToJson(payload));
  }
  if (record.is_compressed) decoded->encodings.emplace_back("zlib");
  decoded->encodings.push_back(format);
  decoded->bytes = std::move(payload);
  return absl::OkStatus();
}

RecordDecoder::FoundSchema RecordDecoder::Load(
    const std::string& version_id) const {
  const auto version = table_.FindVersion(version_id);
  if (!version.ok()) {
    return absl::NotFoundError(absl::StrCat("schema version ", version_id,
                                            " is not in the schema registry"));
  }
  auto schema = std::make_unique<Schema>();
  schema->place = PlaceOfVersion(version->key);
  if (!may_read_(schema->place.id)) {
    return absl::PermissionDeniedError(absl::StrCat(
        "you need glue:GetSchemaVersion to use schema version ", version_id));
  }
  ASSIGN_OR_RETURN(const auto head, table_.FindSchema(schema->place.id));
  const std::string& definition = version->row.definition();
  if (head.row.data_format() == "AVRO") {
    ASSIGN_OR_RETURN(const nlohmann::json json,
                     ParseDefinitionJson(definition));
    ASSIGN_OR_RETURN(schema->avro, AvroSchema::Parse(json));
  } else if (head.row.data_format() == "PROTOBUF") {
    ASSIGN_OR_RETURN(auto file, ProtobufFile::Build(definition));
    schema->protobuf = std::make_unique<ProtobufDecoder>(std::move(file));
  }
  return schema;
}

}  // namespace trireme
