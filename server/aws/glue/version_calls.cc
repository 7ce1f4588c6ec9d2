// RegisterSchemaVersion, GetSchemaVersion, GetSchemaByDefinition,
// ListSchemaVersions, DeleteSchemaVersions, CheckSchemaVersionValidity
#include <optional>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "server/aws/glue/glue_operations.h"
#include "server/base/api/request_id.h"
#include "server/base/api/router.h"
#include "server/schemas/schema_format.h"
#include "storage/base/errors.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

using VersionRow = FoundRow<v1::SchemaVersionRow>;

void WriteVersion(const GlueCall& call, const VersionRow& version,
                  MessageWriter* writer) {
  const SchemaVersionPlace place = PlaceOfVersion(version.key);
  writer->Key("SchemaVersionId").String(version.row.id());
  writer->Key("SchemaArn").String(call.ArnOf(place.id));
  writer->Key("VersionNumber").Integer(place.number);
  writer->Key("Status").String("AVAILABLE");
  writer->Key("CreatedTime").String(GlueTime(version.row.created_ms()));
}

Task<absl::Status> OnRegisterVersion(const GlueCall& call,
                                     MessageWriter* writer) {
  CO_ASSIGN_OR_RETURN(const SchemaId id, call.Schema());
  const NewVersion version{std::string(RequestId::Random().text()),
                           std::string(call.input().String("SchemaDefinition")),
                           call.now()};
  const auto plan = [&](const SchemaTable& table) {
    return RegisterVersion(table, id, version);
  };
  CO_ASSIGN_OR_RETURN(const SchemaTable table, co_await call.Change(plan));
  // It may have been there before.
  CO_ASSIGN_OR_RETURN(const auto found,
                      table.FindDefinition(id, version.definition));
  writer->Key("SchemaVersionId").String(found.row.id());
  writer->Key("VersionNumber").Integer(PlaceOfVersion(found.key).number);
  writer->Key("Status").String("AVAILABLE");
  co_return absl::OkStatus();
}

// It writes nothing if it fails.
absl::Status WriteFound(const SchemaTable& table, const GlueCall& call,
                        MessageWriter* writer) {
  ASSIGN_OR_RETURN(const VersionRow version, FindVersionOf(call, table));
  ASSIGN_OR_RETURN(const auto schema,
                   table.FindSchema(PlaceOfVersion(version.key).id));
  WriteVersion(call, version, writer);
  writer->Key("DataFormat").String(schema.row.data_format());
  writer->Key("SchemaDefinition").String(version.row.definition());
  return absl::OkStatus();
}

Task<absl::Status> OnGetVersion(const GlueCall& call, MessageWriter* writer) {
  const auto write = [&] {
    return WriteFound(call.registry().Known(), call, writer);
  };
  const auto local = [&]() -> std::optional<absl::Status> {
    // What an id means never changes: readers of records ask for nothing else.
    if (call.input().Has("SchemaVersionId") && write().ok())
      return absl::OkStatus();
    return std::nullopt;
  };
  co_return co_await call.router().LocalOrFresh(local, write, call.context());
}

Task<absl::Status> OnGetByDefinition(const GlueCall& call,
                                     MessageWriter* writer) {
  CO_ASSIGN_OR_RETURN(const SchemaTable table, co_await call.Read());
  CO_ASSIGN_OR_RETURN(const SchemaId id, call.Schema());
  CO_ASSIGN_OR_RETURN(
      const VersionRow version,
      table.FindDefinition(id, call.input().String("SchemaDefinition")));
  CO_ASSIGN_OR_RETURN(const auto schema, table.FindSchema(id));
  writer->Key("SchemaVersionId").String(version.row.id());
  writer->Key("SchemaArn").String(call.ArnOf(id));
  writer->Key("DataFormat").String(schema.row.data_format());
  writer->Key("Status").String("AVAILABLE");
  writer->Key("CreatedTime").String(GlueTime(version.row.created_ms()));
  co_return absl::OkStatus();
}

Task<absl::Status> OnListVersions(const GlueCall& call, MessageWriter* writer) {
  CO_ASSIGN_OR_RETURN(const SchemaTable table, co_await call.Read());
  CO_ASSIGN_OR_RETURN(const SchemaId id, call.Schema());
  CO_RETURN_IF_ERROR(table.FindSchema(id).status());
  WritePage<v1::SchemaVersionRow>(
      table, call, VersionPrefix(id), "Schemas", writer,
      [&](const VersionRow& row) { WriteVersion(call, row, writer); });
  co_return absl::OkStatus();
}

Task<absl::Status> OnDeleteVersions(const GlueCall& call,
                                    MessageWriter* writer) {
  CO_ASSIGN_OR_RETURN(const SchemaId id, call.Schema());
  // "3" or "3-7"
  const absl::string_view versions = call.input().String("Versions");
  const std::vector<std::string> ends = absl::StrSplit(versions, '-');
  uint32_t first = 0;
  uint32_t last = 0;
  if (ends.size() > 2 || !absl::SimpleAtoi(ends.front(), &first) ||
      !absl::SimpleAtoi(ends.back(), &last) || first == 0) {
    co_return MakeError(
        ErrorReason::kInvalidArgument,
        absl::StrCat("Versions is '", versions,
                     "'; it must be a version number such as 3, or a "
                     "range such as 3-7"));
  }
  std::vector<uint32_t> missing;
  const auto plan = [&](const SchemaTable& table) {
    return DeleteVersions(table, id, first, last, &missing);
  };
  CO_RETURN_IF_ERROR(co_await call.Write(plan));
  writer->Key("SchemaVersionErrors").BeginList();
  for (const uint32_t number : missing) {
    writer->BeginMap();
    writer->Key("VersionNumber").Integer(number);
    writer->Key("ErrorDetails").BeginMap();
    writer->Key("ErrorCode").String("EntityNotFoundException");
    writer->Key("ErrorMessage")
        .String(
            "the version does not exist, or it is the checkpoint, which "
            "cannot be deleted");
    writer->EndMap();
    writer->EndMap();
  }
  writer->EndList();
  co_return absl::OkStatus();
}

Task<absl::Status> OnCheckValidity(const GlueCall& call,
                                   MessageWriter* writer) {
  // The validation then runs on the pool, not on the connection's thread.
  CO_RETURN_IF_ERROR(co_await call.router().Refresh(call.context()));
  const MessageView in = call.input();
  const absl::Status valid = SchemaFormatNamed(in.String("DataFormat"))
                                 ->Validate(in.String("SchemaDefinition"));
  writer->Key("Valid").Boolean(valid.ok());
  if (!valid.ok()) writer->Key("Error").String(valid.message());
  co_return absl::OkStatus();
}

}  // namespace

absl::StatusOr<VersionRow> FindVersionOf(const GlueCall& call,
                                         const SchemaTable& table) {
  const MessageView in = call.input();
  if (in.Has("SchemaVersionId"))
    return table.FindVersion(in.String("SchemaVersionId"));
  const auto number = in.Structure("SchemaVersionNumber");
  if (!in.Has("SchemaId") || !number) {
    return MakeError(ErrorReason::kInvalidArgument,
                     "specify either SchemaVersionId, or both SchemaId and "
                     "SchemaVersionNumber");
  }
  ASSIGN_OR_RETURN(const SchemaId id, call.Schema());
  if (number->Has("VersionNumber")) {
    return table.FindVersion(
        id, static_cast<uint32_t>(*number->Integer("VersionNumber")));
  }
  ASSIGN_OR_RETURN(const auto schema, table.FindSchema(id));
  return table.FindVersion(id, schema.row.latest_version());
}

std::vector<GlueOperation> VersionOperations() {
  return {
      {"RegisterSchemaVersion",
       Structure({{"SchemaId", SchemaIdShape().Required()},
                  {"SchemaDefinition", SchemaDefinitionShape().Required()}}),
       OnRegisterVersion},
      {"GetSchemaVersion",
       Structure({{"SchemaId", SchemaIdShape()},
                  {"SchemaVersionId", SchemaVersionIdShape()},
                  {"SchemaVersionNumber", SchemaVersionNumberShape()}}),
       OnGetVersion},
      {"GetSchemaByDefinition",
       Structure({{"SchemaId", SchemaIdShape().Required()},
                  {"SchemaDefinition", SchemaDefinitionShape().Required()}}),
       OnGetByDefinition},
      {"ListSchemaVersions",
       Structure({{"SchemaId", SchemaIdShape().Required()},
                  {"MaxResults", MaxResultsShape()},
                  {"NextToken", String()}}),
       OnListVersions},
      {"DeleteSchemaVersions",
       Structure({{"SchemaId", SchemaIdShape().Required()},
                  {"Versions", String().Required().Length(1, 100'000)}}),
       OnDeleteVersions},
      {"CheckSchemaVersionValidity",
       Structure({{"DataFormat",
                   String().Required().OneOf({"AVRO", "JSON", "PROTOBUF"})},
                  {"SchemaDefinition", SchemaDefinitionShape().Required()}}),
       OnCheckValidity}};
}

}  // namespace trireme
