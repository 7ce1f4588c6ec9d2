#include "server/schemas/schema_changes.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "server/schemas/schema_compatibility.h"
#include "server/schemas/schema_format.h"
#include "storage/base/errors.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

constexpr size_t kAll = SIZE_MAX;

// On condition that the row is as it was found.
template <typename Row>
TableWrite Put(const FoundRow<Row>& found) {
  TableWrite write;
  write.key = found.key;
  write.version = found.version;
  write.action = WriteAction::kPut;
  write.item = found.row.SerializeAsString();
  return write;
}
TableWrite Remove(std::string key) {
  TableWrite write;
  write.key = std::move(key);
  write.action = WriteAction::kRemove;
  return write;
}
// A new row that only holds where a version is.
TableWrite PutKey(std::string key, const std::string& version_key) {
  FoundRow<v1::SchemaVersionKeyRow> row{std::move(key), 0, {}};
  row.row.set_key(version_key);
  return Put(row);
}

void SetTags(const SchemaTags& tags,
             google::protobuf::Map<std::string, std::string>* row) {
  for (const auto& [key, value] : tags) (*row)[key] = value;
}

absl::StatusOr<FoundRow<v1::SchemaRegistryRow>> FindRegistry(
    const SchemaTable& table, const std::string& name) {
  auto found = table.Get<v1::SchemaRegistryRow>(RegistryKey(name));
  if (found.exists()) return found;
  return MakeError(ErrorReason::kResourceNotFound,
                   absl::StrCat("Registry is not found. RegistryName: ", name));
}

absl::Status CheckMode(absl::string_view mode) {
  if (absl::c_linear_search(kCompatibilityModes, mode)) return absl::OkStatus();
  return MakeError(
      ErrorReason::kInvalidArgument,
      absl::StrCat("'", mode, "' is not a compatibility mode; use one of ",
                   absl::StrJoin(kCompatibilityModes, ", ")));
}

absl::Status CheckNew(const SchemaId& id, const v1::SchemaRow& schema) {
  for (const std::string& name : {id.registry, id.name}) {
    if (IsSchemaName(name)) continue;
    return MakeError(
        ErrorReason::kInvalidArgument,
        absl::StrCat("'", name,
                     "' is not a valid schema or registry name; use 1 to ",
                     kSchemaNameCharactersMax,
                     " letters, digits or the characters '-_$#.'"));
  }
  if (SchemaFormatNamed(schema.data_format()) == nullptr) {
    return MakeError(
        ErrorReason::kInvalidArgument,
        absl::StrCat("'", schema.data_format(),
                     "' is not a data format; use AVRO, JSON or PROTOBUF"));
  }
  return CheckMode(schema.compatibility());
}

// Adds the version with the schema's next number.
absl::Status AddVersion(const SchemaId& id, const NewVersion& version,
                        FoundRow<v1::SchemaRow>* schema, TableWrites* writes) {
  const SchemaFormat* const format =
      SchemaFormatNamed(schema->row.data_format());
  RETURN_IF_ERROR(format->Validate(version.definition));
  ASSIGN_OR_RETURN(const std::string normal,
                   format->Normalize(version.definition));
  const uint32_t number = std::max(schema->row.next_version(), 1u);
  if (number > kSchemaVersionsMax) {
    return MakeError(
        ErrorReason::kLimitExceeded,
        absl::StrCat("the schema has reached the limit of ", kSchemaVersionsMax,
                     " versions (", DescribeSchema(id),
                     "); create a new schema"));
  }
  FoundRow<v1::SchemaVersionRow> row{SchemaVersionKey(id, number), 0, {}};
  row.row.set_id(version.version_id);
  row.row.set_definition(version.definition);
  row.row.set_created_ms(absl::ToUnixMillis(version.now));
  writes->push_back(Put(row));
  writes->push_back(PutKey(VersionIdKey(version.version_id), row.key));
  writes->push_back(PutKey(DefinitionKey(id, normal), row.key));
  schema->row.set_latest_version(number);
  schema->row.set_next_version(number + 1);
  if (schema->row.checkpoint() == 0) schema->row.set_checkpoint(number);
  schema->row.set_updated_ms(absl::ToUnixMillis(version.now));
  return absl::OkStatus();
}

// All that stands of a version.
absl::Status RemoveVersion(const SchemaId& id, const SchemaFormat& format,
                           const FoundRow<v1::SchemaVersionRow>& version,
                           TableWrites* writes) {
  ASSIGN_OR_RETURN(const std::string normal,
                   format.Normalize(version.row.definition()));
  writes->push_back(Remove(version.key));
  writes->push_back(Remove(VersionIdKey(version.row.id())));
  writes->push_back(Remove(DefinitionKey(id, normal)));
  return absl::OkStatus();
}

absl::Status RemoveSchema(const SchemaTable& table, const SchemaId& id,
                          const FoundRow<v1::SchemaRow>& schema,
                          TableWrites* writes) {
  const SchemaFormat* const format =
      SchemaFormatNamed(schema.row.data_format());
  for (const auto& version :
       table.List<v1::SchemaVersionRow>(VersionPrefix(id), "", kAll)) {
    RETURN_IF_ERROR(RemoveVersion(id, *format, version, writes));
  }
  TableWrite& removed = writes->emplace_back(Remove(schema.key));
  removed.version = schema.version;  // Nothing was registered meanwhile.
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<TableWrites> CreateRegistry(const SchemaTable& table,
                                           const std::string& name,
                                           const std::string& description,
                                           const SchemaTags& tags,
                                           absl::Time now) {
  auto registry = table.Get<v1::SchemaRegistryRow>(RegistryKey(name));
  if (registry.exists()) {
    return MakeError(
        ErrorReason::kResourceInUse,
        absl::StrCat("Registry already exists. RegistryName: ", name));
  }
  registry.row.set_description(description);
  registry.row.set_created_ms(absl::ToUnixMillis(now));
  registry.row.set_updated_ms(absl::ToUnixMillis(now));
  SetTags(tags, registry.row.mutable_tags());
  return TableWrites{Put(registry)};
}

absl::StatusOr<TableWrites> UpdateRegistry(const SchemaTable& table,
                                           const std::string& name,
                                           const std::string& description,
                                           absl::Time now) {
  ASSIGN_OR_RETURN(auto registry, FindRegistry(table, name));
  registry.row.set_description(description);
  registry.row.set_updated_ms(absl::ToUnixMillis(now));
  return TableWrites{Put(registry)};
}

absl::StatusOr<TableWrites> DeleteRegistry(const SchemaTable& table,
                                           const std::string& name) {
  ASSIGN_OR_RETURN(const auto registry, FindRegistry(table, name));
  TableWrites writes;
  for (const auto& schema :
       table.List<v1::SchemaRow>(SchemaPrefix(name), "", kAll)) {
    RETURN_IF_ERROR(
        RemoveSchema(table, IdOfSchema(schema.key), schema, &writes));
  }
  TableWrite& removed = writes.emplace_back(Remove(registry.key));
  removed.version = registry.version;
  return writes;
}

absl::StatusOr<TableWrites> CreateSchema(const SchemaTable& table,
                                         const SchemaId& id,
                                         v1::SchemaRow schema,
                                         const NewVersion& first) {
  RETURN_IF_ERROR(CheckNew(id, schema));
  auto found = table.Get<v1::SchemaRow>(SchemaKey(id));
  if (found.exists()) {
    return MakeError(
        ErrorReason::kResourceInUse,
        absl::StrCat("Schema already exists. ", DescribeSchema(id)));
  }
  TableWrites writes;
  if (!table.Get<v1::SchemaRegistryRow>(RegistryKey(id.registry)).exists()) {
    ASSIGN_OR_RETURN(writes,
                     CreateRegistry(table, id.registry, "", {}, first.now));
  }
  found.row = std::move(schema);
  found.row.set_created_ms(absl::ToUnixMillis(first.now));
  found.row.set_updated_ms(absl::ToUnixMillis(first.now));
  found.row.set_next_version(1);
  if (!first.definition.empty())
    RETURN_IF_ERROR(AddVersion(id, first, &found, &writes));
  writes.push_back(Put(found));
  return writes;
}

absl::StatusOr<TableWrites> UpdateSchema(const SchemaTable& table,
                                         const SchemaId& id,
                                         const SchemaUpdate& update,
                                         absl::Time now) {
  ASSIGN_OR_RETURN(auto schema, table.FindSchema(id));
  if (update.description) schema.row.set_description(*update.description);
  if (update.compatibility) {
    RETURN_IF_ERROR(CheckMode(*update.compatibility));
    schema.row.set_compatibility(*update.compatibility);
  }
  if (update.checkpoint) {
    RETURN_IF_ERROR(table.FindVersion(id, *update.checkpoint).status());
    schema.row.set_checkpoint(*update.checkpoint);
  }
  schema.row.set_updated_ms(absl::ToUnixMillis(now));
  return TableWrites{Put(schema)};
}

absl::StatusOr<TableWrites> DeleteSchema(const SchemaTable& table,
                                         const SchemaId& id) {
  ASSIGN_OR_RETURN(const auto schema, table.FindSchema(id));
  TableWrites writes;
  RETURN_IF_ERROR(RemoveSchema(table, id, schema, &writes));
  return writes;
}

absl::StatusOr<TableWrites> RegisterVersion(const SchemaTable& table,
                                            const SchemaId& id,
                                            const NewVersion& version) {
  const auto known = table.FindDefinition(id, version.definition);
  if (known.ok()) return TableWrites();
  ASSIGN_OR_RETURN(auto schema, table.FindSchema(id));
  std::map<uint32_t, std::string> earlier;
  for (const auto& before :
       table.List<v1::SchemaVersionRow>(VersionPrefix(id), "", kAll)) {
    const uint32_t number = PlaceOfVersion(before.key).number;
    if (number >= schema.row.checkpoint())
      earlier[number] = before.row.definition();
  }
  TableWrites writes;
  RETURN_IF_ERROR(AddVersion(id, version, &schema, &writes));
  RETURN_IF_ERROR(CheckMayFollow(*SchemaFormatNamed(schema.row.data_format()),
                                 schema.row.compatibility(), version.definition,
                                 earlier));
  writes.push_back(Put(schema));
  return writes;
}

absl::StatusOr<TableWrites> DeleteVersions(const SchemaTable& table,
                                           const SchemaId& id, uint32_t first,
                                           uint32_t last,
                                           std::vector<uint32_t>* missing) {
  ASSIGN_OR_RETURN(auto schema, table.FindSchema(id));
  missing->clear();
  const SchemaFormat& format = *SchemaFormatNamed(schema.row.data_format());
  TableWrites writes;
  std::map<uint32_t, FoundRow<v1::SchemaVersionRow>> versions;
  for (auto& version :
       table.List<v1::SchemaVersionRow>(VersionPrefix(id), "", kAll)) {
    versions[PlaceOfVersion(version.key).number] = std::move(version);
  }
  last = std::min(last, schema.row.next_version());
  for (uint32_t number = first; number <= last; ++number) {
    const auto version = versions.find(number);
    if (version == versions.end() || number == schema.row.checkpoint()) {
      missing->push_back(number);
      continue;
    }
    RETURN_IF_ERROR(RemoveVersion(id, format, version->second, &writes));
    versions.erase(version);
  }
  if (writes.empty()) return writes;
  schema.row.set_latest_version(versions.empty() ? 0
                                                 : versions.rbegin()->first);
  writes.push_back(Put(schema));
  return writes;
}

absl::StatusOr<TableWrites> PutMetadata(
    const FoundRow<v1::SchemaVersionRow>& version, const std::string& key,
    const std::string& value, absl::Time now) {
  FoundRow<v1::SchemaVersionRow> changed = version;
  for (const v1::SchemaMetadataRow& metadata : version.row.metadata()) {
    if (metadata.key() != key || metadata.value() != value) continue;
    return MakeError(
        ErrorReason::kResourceInUse,
        absl::StrCat("the schema version already has the metadata key '", key,
                     "' with the value '", value, "'"));
  }
  if (version.row.metadata_size() >= static_cast<int>(kMetadataPerVersionMax)) {
    return MakeError(
        ErrorReason::kLimitExceeded,
        absl::StrCat("the schema version has reached the limit of ",
                     kMetadataPerVersionMax,
                     " metadata pairs; remove one first"));
  }
  v1::SchemaMetadataRow& added = *changed.row.add_metadata();
  added.set_key(key);
  added.set_value(value);
  added.set_created_ms(absl::ToUnixMillis(now));
  return TableWrites{Put(changed)};
}

absl::StatusOr<TableWrites> RemoveMetadata(
    const FoundRow<v1::SchemaVersionRow>& version, const std::string& key,
    const std::string& value) {
  FoundRow<v1::SchemaVersionRow> changed = version;
  auto& all = *changed.row.mutable_metadata();
  const auto rest = std::remove_if(
      all.begin(), all.end(), [&](const v1::SchemaMetadataRow& metadata) {
        return metadata.key() == key && metadata.value() == value;
      });
  if (rest == all.end()) {
    return MakeError(ErrorReason::kResourceNotFound,
                     absl::StrCat("the schema version has no metadata key '",
                                  key, "' with the value '", value, "'"));
  }
  all.erase(rest, all.end());
  return TableWrites{Put(changed)};
}

absl::StatusOr<TableWrites> ChangeTags(
    const SchemaTable& table, const SchemaId& id, const SchemaTags& put,
    const std::vector<std::string>& removed) {
  const auto change = [&](auto found) {
    for (const std::string& key : removed) found.row.mutable_tags()->erase(key);
    SetTags(put, found.row.mutable_tags());
    return TableWrites{Put(found)};
  };
  if (id.name.empty()) {
    ASSIGN_OR_RETURN(const auto registry, FindRegistry(table, id.registry));
    return change(registry);
  }
  ASSIGN_OR_RETURN(const auto schema, table.FindSchema(id));
  return change(schema);
}

}  // namespace trireme
