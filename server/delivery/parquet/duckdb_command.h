// DuckDB's command line program writes the Parquet files. It is told every
// type, so it guesses nothing
// (docs/internals/decisions/0019).
#ifndef TRIREME_SERVER_DELIVERY_PARQUET_DUCKDB_COMMAND_H_
#define TRIREME_SERVER_DELIVERY_PARQUET_DUCKDB_COMMAND_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "server/delivery/parquet/column.h"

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

// The command reads the lines of a RowEncoder and prints a Parquet
// file. `codec` is "uncompressed", "gzip", "snappy" or "zstd".
std::vector<std::string> DuckdbCommand(const std::string& path,
                                       const Column& columns,
                                       absl::string_view codec,
                                       const ParquetLayout& layout = {});

// DuckdbMemory estimates that command's resident memory from its input so far.
class DuckdbMemory {
 public:
  static constexpr uint64_t kNestedValueBytes = 64;

  explicit DuckdbMemory(size_t columns) : columns_(columns) {}

  // `nested_values` is as RowEncoder counts them.
  void Add(uint64_t rows, uint64_t bytes, uint64_t nested_values);
  uint64_t program_bytes() const;  // Without any input.
  uint64_t row_bytes() const;      // In addition.

 private:
  size_t columns_;
  uint64_t rows_ = 0;
  uint64_t bytes_ = 0;
  uint64_t nested_values_ = 0;  // In the current row group.
  uint64_t nested_values_peak_ = 0;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_DELIVERY_PARQUET_DUCKDB_COMMAND_H_
