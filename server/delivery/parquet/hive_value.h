// Converts single JSON values to the simple types of a Glue table
// (docs/guides/firehose.md#convert-records-to-parquet).
#ifndef TRIREME_SERVER_DELIVERY_PARQUET_HIVE_VALUE_H_
#define TRIREME_SERVER_DELIVERY_PARQUET_HIVE_VALUE_H_

#include <optional>
#include <string>

#include "server/delivery/parquet/column.h"
#include "server/delivery/parquet/json_tree.h"

namespace trireme {

// The text that DuckDB casts to the column's type, or nothing if the value does
// not fit. Equal values get equal texts, except for the two zeros of a float or
// a double. `value` must not be null.
std::optional<std::string> HiveValueText(const JsonNode& value,
                                         const Column& column);

}  // namespace trireme

#endif  // TRIREME_SERVER_DELIVERY_PARQUET_HIVE_VALUE_H_
