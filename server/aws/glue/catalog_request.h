// Checks and reads the requests of Glue's Data Catalog
// (docs/guides/schemas.md#glue-tables).
#ifndef TRIREME_SERVER_AWS_GLUE_CATALOG_REQUEST_H_
#define TRIREME_SERVER_AWS_GLUE_CATALOG_REQUEST_H_

#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "nlohmann/json.hpp"
#include "server/access/api_operations.h"
#include "server/aws/protocol/message_view.h"
#include "server/aws/protocol/shape.h"
#include "server/base/api/resource_names.h"
#include "server/schemas/data_catalog.h"

namespace trireme {

// A request with these fields and CatalogId.
Shape CatalogRequestShape(std::vector<ShapeMember> fields);
Shape DatabaseInputShape();
Shape TableInputShape();
// A structure that CheckCatalogRequest rejects, whatever it contains.
inline Shape UnsupportedShape() { return Structure({}); }

// The database or table that the request acts on. A tag operation names a
// database by its ARN. Errors: InvalidArgument.
absl::StatusOr<CatalogName> CatalogNameOf(const MessageView& request,
                                          ActsOn acts_on,
                                          const Account& account);

// `request` has passed its shape. InvalidArgument names a setting that Trireme
// does not support, or a CatalogId that is not the account's.
absl::Status CheckCatalogRequest(const nlohmann::json& request,
                                 const Account& account);

}  // namespace trireme

#endif  // TRIREME_SERVER_AWS_GLUE_CATALOG_REQUEST_H_
