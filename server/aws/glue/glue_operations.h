// The operations of AWS Glue's schema registry and Data Catalog, each list in
// the file of what it is about.
#ifndef TRIREME_SERVER_AWS_GLUE_GLUE_OPERATIONS_H_
#define TRIREME_SERVER_AWS_GLUE_GLUE_OPERATIONS_H_

#include <vector>

#include "server/aws/glue/glue_call.h"

namespace trireme {

std::vector<GlueOperation> RegistryOperations();  // registry_calls.cc
std::vector<GlueOperation> SchemaOperations();    // schema_calls.cc
std::vector<GlueOperation> VersionOperations();   // version_calls.cc
std::vector<GlueOperation> MetadataOperations();  // metadata_calls.cc
std::vector<GlueOperation> TagOperations();       // tag_calls.cc

// catalog_calls.cc
std::vector<GlueOperation> DatabaseOperations();
std::vector<GlueOperation> CatalogTableOperations();

// The version that the input names by its id, or by schema and number.
absl::StatusOr<FoundRow<v1::SchemaVersionRow>> FindVersionOf(
    const GlueCall& call, const SchemaTable& table);

}  // namespace trireme

#endif  // TRIREME_SERVER_AWS_GLUE_GLUE_OPERATIONS_H_
