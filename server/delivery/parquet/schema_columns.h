// Turns a schema into Parquet columns (docs/guides/channels.md#parquet).
#ifndef TRIREME_SERVER_DELIVERY_PARQUET_SCHEMA_COLUMNS_H_
#define TRIREME_SERVER_DELIVERY_PARQUET_SCHEMA_COLUMNS_H_

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "server/delivery/parquet/column.h"

namespace trireme {

// `definition` is a column list, an Avro record or the JSON Schema of an
// object. Returns a struct. Errors: InvalidArgument.
absl::StatusOr<Column> ColumnsOfSchema(absl::string_view definition);

}  // namespace trireme

#endif  // TRIREME_SERVER_DELIVERY_PARQUET_SCHEMA_COLUMNS_H_
