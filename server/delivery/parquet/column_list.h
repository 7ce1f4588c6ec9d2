// The text form of columns, with Hive's type names:
//
//   id bigint, price decimal(10,2), `ship to` struct<city:string>
//
// Users write it, and channels store it
// (docs/internals/storage-format.md#channels).
#ifndef TRIREME_SERVER_DELIVERY_PARQUET_COLUMN_LIST_H_
#define TRIREME_SERVER_DELIVERY_PARQUET_COLUMN_LIST_H_

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "server/delivery/parquet/column.h"

namespace trireme {

// Returns a struct. InvalidArgument says where the text is wrong.
absl::StatusOr<Column> ParseColumnList(absl::string_view text);
std::string ToColumnList(const Column& columns);
// The type of one column of a Glue table. The fields of its structs keep their
// names in the files. InvalidArgument says where the text is wrong.
absl::StatusOr<Column> ParseGlueType(absl::string_view text);
// Adds a column or a field under its own name. InvalidArgument says why the
// files cannot have that name.
absl::Status AddGlueColumn(absl::string_view name, Column column,
                           Column* parent);
// Such as "array<string>".
std::string TypeText(const Column& column);

}  // namespace trireme

#endif  // TRIREME_SERVER_DELIVERY_PARQUET_COLUMN_LIST_H_
