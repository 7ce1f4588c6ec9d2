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

void ChangeMetadata(const GlueCallPtr& call, bool is_put) {
  const Pair pair = PairOf(*call->input().Structure("MetadataKeyValue"));
  call->Change(
      // The call itself outlives its plan.
      [pair, is_put,
       call](const SchemaTable& table) -> absl::StatusOr<TableWrites> {
        ASSIGN_OR_RETURN(const auto version, FindVersionOf(*call, table));
        return is_put ? PutMetadata(version, pair.key, pair.value, call->now())
                      : RemoveMetadata(version, pair.key, pair.value);
      },
      [pair](const SchemaTable& table, const GlueCall& self,
             MessageWriter* writer) -> absl::Status {
        ASSIGN_OR_RETURN(const auto version, FindVersionOf(self, table));
        WritePair(pair, self, version, writer);
        return absl::OkStatus();
      });
}

void OnPutMetadata(const GlueCallPtr& call) {
  ChangeMetadata(call, /*is_put=*/true);
}
void OnRemoveMetadata(const GlueCallPtr& call) {
  ChangeMetadata(call, /*is_put=*/false);
}

void WriteValue(const v1::SchemaMetadataRow& metadata, MessageWriter* writer) {
  writer->Key("MetadataValue").String(metadata.value());
  writer->Key("CreatedTime").String(GlueTime(metadata.created_ms()));
}

void OnQueryMetadata(const GlueCallPtr& call) {
  call->Answer([](const SchemaTable& table, const GlueCall& self,
                  MessageWriter* writer) -> absl::Status {
    ASSIGN_OR_RETURN(const auto version, FindVersionOf(self, table));
    const std::vector<MessageView> wanted =
        self.input().Structures("MetadataList");
    std::map<std::string, std::vector<const v1::SchemaMetadataRow*>> by_key;
    for (const v1::SchemaMetadataRow& metadata : version.row.metadata()) {
      const bool fits =
          wanted.empty() ||
          std::any_of(
              wanted.begin(), wanted.end(), [&](const MessageView& one) {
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
    return absl::OkStatus();
  });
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
           OnPutMetadata},
          {"RemoveSchemaVersionMetadata",
           OfVersion({{"MetadataKeyValue", PairShape().Required()}}),
           OnRemoveMetadata},
          {"QuerySchemaVersionMetadata",
           OfVersion({{"MetadataList", List(PairShape())},
                      {"MaxResults", Integer().Range(1, 50)},
                      {"NextToken", String()}}),
           OnQueryMetadata}};
}

}  // namespace trireme
