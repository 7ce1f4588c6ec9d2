// Checks a record against columns, and writes it in the form that the Parquet
// writer reads without guessing.
#ifndef TRIREME_SERVER_PARQUET_ROW_ENCODING_H_
#define TRIREME_SERVER_PARQUET_ROW_ENCODING_H_

#include <cstddef>
#include <string>

#include "absl/status/status.h"
#include "server/parquet/column.h"
#include "server/parquet/json_tree.h"

namespace trireme {

inline constexpr size_t kRowBytesMax = 24U << 20;

// Appends one line of JSON that has the columns' names. If the record does not
// fit, nothing is appended, and the error names the field and the reason: it is
// NotFound for a field without a column, and InvalidArgument otherwise.
absl::Status AppendRow(const JsonNode& record, const Column& columns,
                       std::string* rows);

}  // namespace trireme

#endif  // TRIREME_SERVER_PARQUET_ROW_ENCODING_H_
