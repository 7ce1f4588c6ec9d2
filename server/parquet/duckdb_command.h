// DuckDB's command line program writes the Parquet files. It is told every
// type, so it guesses nothing
// (docs/internals/decisions/0019).
#ifndef TRIREME_SERVER_PARQUET_DUCKDB_COMMAND_H_
#define TRIREME_SERVER_PARQUET_DUCKDB_COMMAND_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "server/parquet/column.h"

namespace trireme {

// The packages bring this version (deploy/fetch_duckdb). Other patch releases
// are accepted too.
inline constexpr absl::string_view kDuckdbVersion = "2.0.1";

// The copy that is installed with the daemon, or else the one on the PATH.
// Errors: NotFound.
absl::StatusOr<std::string> FindDuckdb();
// `printed` is the output of `duckdb --version`. Errors: FailedPrecondition.
absl::Status CheckDuckdbVersion(const std::string& path,
                                absl::string_view printed);

struct ParquetLayout {
  bool dictionaries = true;  // Whether columns may use dictionary encoding.
  int version = 1;           // Of the Parquet format: 1 or 2.
};

// InvalidArgument if DuckDB could write unreadable files for these columns in
// this layout. Call it before DuckdbCommand with a layout that a user chose.
absl::Status CheckParquetLayout(const Column& columns,
                                const ParquetLayout& layout);

// The command reads the lines of AppendRow or HiveRows and prints a Parquet
// file. `codec` is "uncompressed", "gzip", "snappy" or "zstd".
std::vector<std::string> DuckdbCommand(const std::string& path,
                                       const Column& columns,
                                       absl::string_view codec,
                                       const ParquetLayout& layout = {});

// An estimate of that command's resident memory, once it has read so many rows
// and bytes.
uint64_t DuckdbMemory(size_t columns, uint64_t rows, uint64_t bytes);

}  // namespace trireme

#endif  // TRIREME_SERVER_PARQUET_DUCKDB_COMMAND_H_
