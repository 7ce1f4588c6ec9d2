#include "server/delivery/parquet/duckdb_command.h"

#include <algorithm>
#include <cstddef>
#include <filesystem>
#include <system_error>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "proto/common/processes/child_process.h"
#include "proto/common/text/utf8.h"
#include "server/delivery/parquet/column_list.h"
#include "server/delivery/parquet/row_encoding.h"

namespace trireme {
namespace {

// A row group is held in memory, so wide tables get fewer rows in each.
constexpr size_t kRowGroupValues = 2'000'000;
constexpr size_t kRowGroupRowsMin = 2'048;
constexpr size_t kRowGroupRowsMax = 122'880;
constexpr size_t kShownVersionBytesMax = 40;

// One thread leaves the other cores to the node.
constexpr char kCopyStatement[] =
    "SET threads = 1; SET async_threads = 0; SET memory_limit = '1GB'; SET "
    "temp_directory = ''; SET "
    "autoinstall_known_extensions = false; COPY (SELECT * FROM "
    "read_json('/dev/stdin', format = 'newline_delimited', records = true, "
    "auto_detect = false, maximum_object_size = %d, columns = {%s})) TO "
    "'/dev/stdout' (FORMAT parquet, COMPRESSION %s, ROW_GROUP_SIZE %d%s%s)";

// An SQL identifier or string. A quote is the only character that is special
// in either, and doubling escapes it.
std::string SqlQuoted(absl::string_view text, absl::string_view quote) {
  return absl::StrCat(
      quote, absl::StrReplaceAll(text, {{quote, absl::StrCat(quote, quote)}}),
      quote);
}

std::string SqlType(const Column& column) {
  switch (column.type()) {
    case Column::Type::kString:
    case Column::Type::kJson:
    case Column::Type::kVarchar:
    case Column::Type::kChar:
      return "VARCHAR";
    case Column::Type::kBinary:
      return "BLOB";
    case Column::Type::kArray:
      return absl::StrCat(SqlType(column.element()), "[]");
    case Column::Type::kMap:
      return absl::StrCat("MAP(", SqlType(column.key()), ",",
                          SqlType(column.element()), ")");
    case Column::Type::kStruct: {
      const auto append = [](std::string* out, const Column& field) {
        absl::StrAppend(out, SqlQuoted(field.name(), "\""), " ",
                        SqlType(field));
      };
      return absl::StrCat("STRUCT(",
                          absl::StrJoin(column.fields(), ",", append), ")");
    }
    default:
      return TypeText(column);
  }
}

uint64_t RowGroupRows(size_t columns) {
  return std::clamp(kRowGroupValues / (columns + 1), kRowGroupRowsMin,
                    kRowGroupRowsMax);
}

bool ContainsInt(const Column& column) {
  return column.type() == Column::Type::kInt ||
         column.key().type() == Column::Type::kInt ||
         std::any_of(column.fields().begin(), column.fields().end(),
                     ContainsInt);
}

}  // namespace

absl::StatusOr<std::string> FindDuckdb() {
  std::error_code error;
  const std::filesystem::path prefix =
      std::filesystem::read_symlink("/proc/self/exe", error)
          .parent_path()
          .parent_path();
  absl::StatusOr<std::string> path =
      FindProgram(prefix / "lib" / "trireme" / "duckdb");
  if (error || !path.ok()) path = FindProgram("duckdb");
  if (path.ok()) return path;
  return absl::NotFoundError(
      absl::StrCat("Parquet channels need duckdb, which is not in this node's "
                   "PATH; install it with `pip install duckdb-cli==",
                   kDuckdbVersion, "`"));
}

absl::Status CheckDuckdbVersion(const std::string& path,
                                absl::string_view printed) {
  const absl::string_view series =
      kDuckdbVersion.substr(0, kDuckdbVersion.rfind('.') + 1);
  if (absl::StartsWith(printed, absl::StrCat("v", series)))
    return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      path, " reports the version '",
      ToUtf8(
          absl::StripAsciiWhitespace(printed.substr(0, kShownVersionBytesMax))),
      "', but Parquet files need DuckDB ", series,
      "x; install it with `pip install duckdb-cli==", kDuckdbVersion, "`"));
}

// In version 2, DuckDB packs the differences between 32-bit integers into as
// many as 33 bits. Arrow rejects a file that has such a page.
absl::Status CheckParquetLayout(const Column& columns,
                                const ParquetLayout& layout) {
  for (const Column& column : columns.fields()) {
    if (layout.version != 2 || !ContainsInt(column)) continue;
    return absl::InvalidArgumentError(absl::StrCat(
        "WriterVersion V2 is not supported for column '", column.name(),
        "', because some readers cannot decode the int values in such files; "
        "use V1, or change int to bigint"));
  }
  return absl::OkStatus();
}

std::vector<std::string> DuckdbCommand(const std::string& path,
                                       const Column& columns,
                                       absl::string_view codec,
                                       const ParquetLayout& layout) {
  const auto append = [](std::string* out, const Column& column) {
    absl::StrAppend(out, SqlQuoted(column.name(), "\""), ":",
                    SqlQuoted(SqlType(column), "'"));
  };
  const size_t rows = RowGroupRows(columns.size().columns);
  // The user's own start-up file must not apply.
  return {
      path, "-init", "/dev/null", "-c",
      absl::StrFormat(kCopyStatement, kRowBytesMax + 1,
                      absl::StrJoin(columns.fields(), ",", append), codec, rows,
                      layout.dictionaries ? "" : ", DICTIONARY_SIZE_LIMIT 0",
                      layout.version == 2 ? ", PARQUET_VERSION V2" : "")};
}

void DuckdbMemory::Add(uint64_t rows, uint64_t bytes, uint64_t nested_values) {
  // DuckDB ends a row group only after a whole chunk.
  const uint64_t group = (RowGroupRows(columns_) + kRowGroupRowsMin - 1) /
                         kRowGroupRowsMin * kRowGroupRowsMin;
  nested_values_ += nested_values;
  nested_values_peak_ = std::max(nested_values_peak_, nested_values_);
  if ((rows_ + rows) / group > rows_ / group) nested_values_ = nested_values;
  rows_ += rows;
  bytes_ += bytes;
}

// The factors fit the peaks of DuckDB 2.0.1 for 2 to 1,000 columns, with values
// of 8 bytes to 9 MB, with nulls, and with arrays of sparse structs. Its own
// limit cannot replace them, because DuckDB fails at that limit instead of
// writing smaller row groups.
uint64_t DuckdbMemory::program_bytes() const {
  constexpr uint64_t kProgramBytes = 48U << 20;
  constexpr uint64_t kColumnBytes = 32U << 10;
  return kProgramBytes + kColumnBytes * columns_;
}

uint64_t DuckdbMemory::row_bytes() const {
  constexpr uint64_t kValueBytes = 32;
  constexpr uint64_t kInputCopies = 4;
  return kValueBytes * std::min(rows_, RowGroupRows(columns_)) * columns_ +
         kNestedValueBytes * nested_values_peak_ + kInputCopies * bytes_;
}

}  // namespace trireme
