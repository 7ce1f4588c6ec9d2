// The text form of columns, with Hive's type names:
//
//   id bigint, price decimal(10,2), `ship to` struct<city:string>
//
// Users write it, and channels store it
// (docs/internals/storage-format.md#channels).
#ifndef TRIREME_SERVER_PARQUET_COLUMN_LIST_H_
#define TRIREME_SERVER_PARQUET_COLUMN_LIST_H_

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "server/parquet/column.h"

namespace trireme {

// Returns a struct. InvalidArgument says where the text is wrong.
absl::StatusOr<Column> ParseColumnList(absl::string_view text);
std::string ToColumnList(const Column& columns);
// Such as "array<string>".
std::string TypeText(const Column& column);

}  // namespace trireme

#endif  // TRIREME_SERVER_PARQUET_COLUMN_LIST_H_
