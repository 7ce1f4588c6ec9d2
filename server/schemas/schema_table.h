// SchemaTable shows what the cluster keeps of schemas, in a table of the meta
// group (docs/internals/storage-format.md#schemas), as this node has applied
// it.
#ifndef TRIREME_SERVER_SCHEMAS_SCHEMA_TABLE_H_
#define TRIREME_SERVER_SCHEMAS_SCHEMA_TABLE_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "server/streams/tables/stored_row.h"
#include "server/streams/tables/table_operations.h"
#include "trireme/internal/schema_rows.pb.h"

namespace trireme {

inline constexpr absl::string_view kSchemaTable = "trireme.schemas";
inline constexpr absl::string_view kDefaultRegistry = "default-registry";

inline constexpr size_t kSchemaNameCharactersMax = 255;
// Of a schema, and of a registry: letters, digits and "-_$#.".
bool IsSchemaName(absl::string_view text);

struct SchemaId {
  std::string registry;
  std::string name;
};

// Keys of rows, and how those of several begin. Names have no '/'.
std::string RegistryKey(absl::string_view registry);
std::string SchemaPrefix(absl::string_view registry);  // Empty: of all.
std::string SchemaKey(const SchemaId& id);
SchemaId IdOfSchema(absl::string_view schema_key);
std::string VersionPrefix(const SchemaId& id);
std::string SchemaVersionKey(const SchemaId& id, uint32_t number);
std::string VersionIdKey(absl::string_view version_id);
// `normal`: the definition as SchemaFormat::Normalize has it.
std::string DefinitionKey(const SchemaId& id, absl::string_view normal);

struct SchemaVersionPlace {
  SchemaId id;
  uint32_t number = 0;
};
SchemaVersionPlace PlaceOfVersion(absl::string_view version_key);

template <typename Row>
struct FoundRow {
  std::string key;
  ItemVersion version = 0;  // 0: there is none.
  Row row;

  bool exists() const { return version != 0; }
};

class SchemaTable {
 public:
  // `tables` must outlive it. Table 0 is empty.
  SchemaTable(const TableOperations* tables, TableNumber number)
      : tables_(tables), number_(number) {}

  template <typename Row>
  FoundRow<Row> Get(std::string key) const {
    FoundRow<Row> found{std::move(key), 0, {}};
    const std::optional<StoredItem> item = tables_->Get(number_, found.key);
    if (item && found.row.ParseFromString(*item->bytes))
      found.version = item->version;
    return found;
  }
  // Those whose keys begin so, from `after` on, which is a key; `count` at
  // most.
  template <typename Row>
  std::vector<FoundRow<Row>> List(const std::string& prefix,
                                  const std::string& after,
                                  size_t count) const {
    std::vector<FoundRow<Row>> found;
    for (const FoundItem& item : ListItems(prefix, after, count)) {
      FoundRow<Row>& row =
          found.emplace_back(FoundRow<Row>{item.key, item.item.version, {}});
      ParseStoredRow(*item.item.bytes, &row.row).IgnoreError();
    }
    return found;
  }
  std::vector<FoundItem> ListItems(const std::string& prefix,
                                   const std::string& after,
                                   size_t count) const;

  // kResourceNotFound, in the words that AWS's serialisers look for.
  absl::StatusOr<FoundRow<v1::SchemaRow>> FindSchema(const SchemaId& id) const;
  absl::StatusOr<FoundRow<v1::SchemaVersionRow>> FindVersion(
      const SchemaId& id, uint32_t number) const;
  absl::StatusOr<FoundRow<v1::SchemaVersionRow>> FindVersion(
      absl::string_view version_id) const;
  absl::StatusOr<FoundRow<v1::SchemaVersionRow>> FindDefinition(
      const SchemaId& id, absl::string_view definition) const;

 private:
  const TableOperations* const tables_;
  const TableNumber number_;
};

// The words of a schema's address in errors.
std::string DescribeSchema(const SchemaId& id);

}  // namespace trireme

#endif  // TRIREME_SERVER_SCHEMAS_SCHEMA_TABLE_H_
