// PutSchemaVersionMetadata, RemoveSchemaVersionMetadata,
// QuerySchemaVersionMetadata
#include <map>
#include <utility>

#include "server/aws/glue/glue_operations.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

struct Pair {
  std::string key;
  std::string value;
};

Pair PairOf(const MessageView& in) {
  return {std::string(in.String("MetadataKey")),
          std::string(in.String("MetadataValue"))};
}

void WritePair(const Pair& pair, const GlueCall& call,
               const FoundRow<v1::SchemaVersionRow>& version,
               MessageWriter* writer) {
  const SchemaVersionPlace place = PlaceOfVersion(version.key);
  writer->Key("SchemaArn").String(call.ArnOf(place.id));
  writer->Key("SchemaName").String(place.id.name);
  writer->Key("RegistryName").String(place.id.registry);
  writer->Key("VersionNumber").Integer(place.number);
  writer->Key("SchemaVersionId").String(version.row.id());
  writer->Key("MetadataKey").String(pair.key);
  writer->Key("MetadataValue").String(pair.value);
}

template <bool kIsPut>
Task<absl::Status> ChangeMetadata(const GlueCall& call, MessageWriter* writer) {
  const Pair pair = PairOf(*call.input().Structure("MetadataKeyValue"));
  const auto plan =
      [&](const SchemaTable& table) -> absl::StatusOr<TableWrites> {
    ASSIGN_OR_RETURN(const auto version, FindVersionOf(call, table));
    return kIsPut ? PutMetadata(version, pair.key, pair.value, call.now())
                  : RemoveMetadata(version, pair.key, pair.value);
  };
  CO_ASSIGN_OR_RETURN(const SchemaTable table, co_await call.Change(plan));
  CO_ASSIGN_OR_RETURN(const auto version, FindVersionOf(call, table));
  WritePair(pair, call, version, writer);
  co_return absl::OkStatus();
}

void WriteValue(const v1::SchemaMetadataRow& metadata, MessageWriter* writer) {
  writer->Key("MetadataValue").String(metadata.value());
  writer->Key("CreatedTime").String(GlueTime(metadata.created_ms()));
}

Task<absl::Status> OnQueryMetadata(const GlueCall& call,
                                   MessageWriter* writer) {
  CO_ASSIGN_OR_RETURN(const SchemaTable table, co_await call.Read());
  CO_ASSIGN_OR_RETURN(const auto version, FindVersionOf(call, table));
  const std::vector<MessageView> wanted =
      call.input().Structures("MetadataList");
  std::map<std::string, std::vector<const v1::SchemaMetadataRow*>> by_key;
  for (const v1::SchemaMetadataRow& metadata : version.row.metadata()) {
    const bool fits =
        wanted.empty() ||
        std::any_of(wanted.begin(), wanted.end(), [&](const MessageView& one) {
          const Pair pair = PairOf(one);
          return (pair.key.empty() || pair.key == metadata.key()) &&
                 (pair.value.empty() || pair.value == metadata.value());
        });
    if (fits) by_key[metadata.key()].push_back(&metadata);
  }
  writer->Key("SchemaVersionId").String(version.row.id());
  writer->Key("MetadataInfoMap").BeginMap();
  for (const auto& [key, values] : by_key) {
    writer->Key(key).BeginMap();
    WriteValue(*values.back(), writer);
    writer->Key("OtherMetadataValueList").BeginList();
    for (size_t i = 0; i + 1 < values.size(); ++i) {
      writer->BeginMap();
      WriteValue(*values[i], writer);
      writer->EndMap();
    }
    writer->EndList();
    writer->EndMap();
  }
  writer->EndMap();
  co_return absl::OkStatus();
}

Shape PairShape() {
  return Structure({{"MetadataKey", String().Length(1, 128)},
                    {"MetadataValue", String().Length(1, 256)}});
}

Shape OfVersion(std::vector<ShapeMember> members) {
  members.push_back({"SchemaId", SchemaIdShape()});
  members.push_back({"SchemaVersionNumber", SchemaVersionNumberShape()});
  members.push_back({"SchemaVersionId", SchemaVersionIdShape()});
  return Structure(std::move(members));
}

}  // namespace

std::vector<GlueOperation> MetadataOperations() {
  return {{"PutSchemaVersionMetadata",
           OfVersion({{"MetadataKeyValue", PairShape().Required()}}),
           ChangeMetadata</*kIsPut=*/true>},
          {"RemoveSchemaVersionMetadata",
           OfVersion({{"MetadataKeyValue", PairShape().Required()}}),
           ChangeMetadata</*kIsPut=*/false>},
          {"QuerySchemaVersionMetadata",
           OfVersion({{"MetadataList", List(PairShape())},
                      {"MaxResults", Integer().Range(1, 50)},
                      {"NextToken", String()}}),
           OnQueryMetadata}};
}

}  // namespace trireme
