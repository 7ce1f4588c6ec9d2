#include "server/schemas/schema_table.h"

#include <algorithm>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_split.h"
#include "proto/common/crypto/sha256.h"
#include "server/schemas/schema_format.h"
#include "storage/base/errors.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

absl::Status NoVersion(absl::string_view which) {
  return MakeError(ErrorReason::kResourceNotFound,
                   absl::StrCat("Schema version is not found. ", which));
}

}  // namespace

bool IsSchemaName(absl::string_view text) {
  return !text.empty() && text.size() <= kSchemaNameCharactersMax &&
         absl::c_all_of(text, [](char c) {
           return absl::ascii_isalnum(static_cast<unsigned char>(c)) ||
                  absl::StrContains("-_$#.", c);
         });
}

std::string RegistryKey(absl::string_view registry) {
  return absl::StrCat("registry/", registry);
}
std::string SchemaPrefix(absl::string_view registry) {
  return absl::StrCat("schema/", registry, registry.empty() ? "" : "/");
}
std::string SchemaKey(const SchemaId& id) {
  return absl::StrCat(SchemaPrefix(id.registry), id.name);
}
SchemaId IdOfSchema(absl::string_view schema_key) {
  const std::vector<std::string> parts = absl::StrSplit(schema_key, '/');
  return {parts[1], parts[2]};
}
std::string VersionPrefix(const SchemaId& id) {
  return absl::StrCat("version/", id.registry, "/", id.name, "/");
}
std::string SchemaVersionKey(const SchemaId& id, uint32_t number) {
  return absl::StrFormat("%s%06d", VersionPrefix(id), number);
}
std::string VersionIdKey(absl::string_view version_id) {
  return absl::StrCat("id/", version_id);
}
std::string DefinitionKey(const SchemaId& id, absl::string_view normal) {
  return absl::StrCat("definition/", id.registry, "/", id.name, "/",
                      ToHex(Sha256(normal)));
}

SchemaVersionPlace PlaceOfVersion(absl::string_view version_key) {
  const std::vector<std::string> parts = absl::StrSplit(version_key, '/');
  SchemaVersionPlace place;
  if (parts.size() != 4 || !absl::SimpleAtoi(parts[3], &place.number))
    return place;
  place.id = {parts[1], parts[2]};
  return place;
}

std::string DescribeSchema(const SchemaId& id) {
  return absl::StrCat("RegistryName: ", id.registry, ", SchemaName: ", id.name);
}

std::vector<FoundItem> SchemaTable::ListItems(const std::string& prefix,
                                              const std::string& after,
                                              size_t count) const {
  ItemRange range;
  range.table = number_;
  // The next possible key. `after` comes from the client, and must not lead out
  // of the prefix.
  range.from =
      std::max(prefix, absl::StrCat(after, absl::string_view("\0", 1)));
  range.to = absl::StrCat(prefix, "\x7f");
  range.items_max = count;
  range.bytes_max = UINT64_MAX;
  return tables_->List(range).items;
}

absl::StatusOr<FoundRow<v1::SchemaRow>> SchemaTable::FindSchema(
    const SchemaId& id) const {
  FoundRow<v1::SchemaRow> found = Get<v1::SchemaRow>(SchemaKey(id));
  if (found.exists()) return found;
  return MakeError(ErrorReason::kResourceNotFound,
                   absl::StrCat("Schema is not found. ", DescribeSchema(id)));
}

absl::StatusOr<FoundRow<v1::SchemaVersionRow>> SchemaTable::FindVersion(
    const SchemaId& id, uint32_t number) const {
  RETURN_IF_ERROR(FindSchema(id).status());
  auto found = Get<v1::SchemaVersionRow>(SchemaVersionKey(id, number));
  if (found.exists()) return found;
  return NoVersion(
      absl::StrCat(DescribeSchema(id), ", VersionNumber: ", number));
}

absl::StatusOr<FoundRow<v1::SchemaVersionRow>> SchemaTable::FindVersion(
    absl::string_view version_id) const {
  const auto key = Get<v1::SchemaVersionKeyRow>(VersionIdKey(version_id));
  auto found = Get<v1::SchemaVersionRow>(key.row.key());
  if (found.exists()) return found;
  return NoVersion(absl::StrCat("SchemaVersionId: ", version_id));
}

absl::StatusOr<FoundRow<v1::SchemaVersionRow>> SchemaTable::FindDefinition(
    const SchemaId& id, absl::string_view definition) const {
  ASSIGN_OR_RETURN(const auto schema, FindSchema(id));
  const SchemaFormat* const format =
      SchemaFormatNamed(schema.row.data_format());
  ASSIGN_OR_RETURN(const std::string normal, format->Normalize(definition));
  const auto key = Get<v1::SchemaVersionKeyRow>(DefinitionKey(id, normal));
  auto found = Get<v1::SchemaVersionRow>(key.row.key());
  if (found.exists()) return found;
  // This comes last, so that invalid versions of earlier releases are found.
  RETURN_IF_ERROR(format->Validate(definition));
  return NoVersion(DescribeSchema(id));
}

}  // namespace trireme
