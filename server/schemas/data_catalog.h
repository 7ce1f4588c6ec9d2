// Reads the databases and tables of Glue's Data Catalog
// (docs/guides/schemas.md#glue-tables). They are rows of the same table of the
// meta group as the schemas (docs/internals/storage-format.md#schemas).
//
// Every function reads what this node has applied, and none blocks. They fold
// the names of databases and tables to lower case.
#ifndef TRIREME_SERVER_SCHEMAS_DATA_CATALOG_H_
#define TRIREME_SERVER_SCHEMAS_DATA_CATALOG_H_

#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "server/access/accessed_resource.h"
#include "server/access/api_operations.h"
#include "server/base/api/resource_names.h"
#include "server/schemas/schema_table.h"
#include "server/streams/tables/table_operations.h"
#include "trireme/internal/data_catalog_rows.pb.h"

namespace trireme {

// Returns the name and Hive type of each column of the storage descriptor.
// `version` is empty, "LATEST" or a VersionId. Errors: ResourceNotFound, which
// names what is missing.
absl::StatusOr<std::vector<std::pair<std::string, std::string>>>
FindTableColumns(TableOperations* tables, absl::string_view database,
                 absl::string_view table, absl::string_view version);

// A table, a database if `table` is empty, or the catalog if both are.
struct CatalogName {
  std::string database;
  std::string table;
};

bool ActsOnDataCatalog(ActsOn acts_on);
// The resource of an operation that acts on this level of `name`. An operation
// on tables that names none acts on all tables of the database. The parent of a
// table is its database, and that of a database is the catalog.
AccessedResource CatalogResource(TableOperations* tables, ActsOn acts_on,
                                 const CatalogName& name);

// Whether it has the form of a catalog's, database's or table's ARN.
bool IsCatalogArn(absl::string_view arn);
// InvalidArgument if it is not an ARN of this account's catalog.
absl::StatusOr<CatalogName> ParseCatalogArn(const Account& account,
                                            absl::string_view arn);

// The keys of the rows. An empty last name gives the prefix of all such keys.
inline constexpr absl::string_view kDataCatalogKey = "catalog";
std::string DatabaseKey(absl::string_view database);
std::string CatalogTableKey(const CatalogName& name);

// Errors: ResourceNotFound.
absl::StatusOr<FoundRow<v1::CatalogDatabaseRow>> FindDatabase(
    const SchemaTable& rows, absl::string_view database);
absl::StatusOr<FoundRow<v1::CatalogTableRow>> FindCatalogTable(
    const SchemaTable& rows, const CatalogName& name);

// For error messages, such as "Glue table 'sales.orders'".
std::string DescribeCatalogName(const CatalogName& name);

}  // namespace trireme

#endif  // TRIREME_SERVER_SCHEMAS_DATA_CATALOG_H_
