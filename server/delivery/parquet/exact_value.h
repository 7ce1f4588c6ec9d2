// Checks single JSON values against the simple types of a channel's columns
// (docs/guides/channels.md#parquet).
#ifndef TRIREME_SERVER_DELIVERY_PARQUET_EXACT_VALUE_H_
#define TRIREME_SERVER_DELIVERY_PARQUET_EXACT_VALUE_H_

#include <string>

#include "server/delivery/parquet/column.h"
#include "server/delivery/parquet/json_tree.h"

namespace trireme {

// Appends the JSON that DuckDB casts to the column's type. Returns false if the
// column would alter the value, which must not be null.
bool AppendExactValue(const JsonNode& value, const Column& column,
                      std::string* out);

}  // namespace trireme

#endif  // TRIREME_SERVER_DELIVERY_PARQUET_EXACT_VALUE_H_
