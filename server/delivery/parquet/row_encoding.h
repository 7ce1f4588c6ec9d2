// RowEncoder checks JSON records against columns, and writes them in the form
// that the Parquet writer reads without guessing.
//
// One thread.
#ifndef TRIREME_SERVER_DELIVERY_PARQUET_ROW_ENCODING_H_
#define TRIREME_SERVER_DELIVERY_PARQUET_ROW_ENCODING_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "server/delivery/parquet/column.h"
#include "server/delivery/parquet/json_tree.h"

namespace trireme {

inline constexpr size_t kRowBytesMax = 24U << 20;

struct RowCounts {
  uint64_t rows = 0;
  // The writer stores a value, if only a null, for every column below each
  // element of an array or a map.
  uint64_t nested_values = 0;
};

struct HiveOptions {
  bool case_insensitive = true;
  bool dots_to_underscores = false;
  std::map<std::string, std::string> json_key_by_column;
  // With `case_insensitive`, OpenXJsonSerDe also stores the keys of maps in
  // lower case. HiveJsonSerDe does not.
  bool lowercase_map_keys = true;
};

class RowEncoder {
 public:
  // A record is one object, whose values must fit without any change
  // (docs/guides/channels.md#parquet).
  explicit RowEncoder(Column columns = Column());
  // Converts records as Firehose's deserializers do
  // (docs/guides/firehose.md#how-json-becomes-rows). `columns` has the name and
  // the Hive type of each column. InvalidArgument names a column that cannot be
  // written, or a mapping without a column.
  static absl::StatusOr<RowEncoder> ForGlueTable(
      const std::vector<std::pair<std::string, std::string>>& columns,
      HiveOptions options);

  const Column& columns() const { return columns_; }
  // Appends a line for each JSON object of the record. After an error, nothing
  // is appended. The error is DataLoss if the record does not consist of JSON
  // objects, NotFound for a field without a column, and InvalidArgument for a
  // value that does not fit.
  absl::Status Append(absl::string_view record, std::string* rows);

  // These describe the last record.
  RowCounts counts() const { return counts_; }
  // The top-level column that had a value of another type, or null.
  const Column* misfit() const { return misfit_; }

 private:
  class Writer;

  // Which JSON keys fill the fields of a column. It has the column's shape.
  struct Keys {
    // Mappings can give one key to several fields.
    absl::flat_hash_map<std::string, std::vector<size_t>> fields_by_key;
    std::vector<Keys> children;
    std::string written_key;  // Of a field: its name in JSON, and a colon.
    size_t values = 1;        // The column and all columns below it.
  };

  absl::Status Parse(absl::string_view record);
  // The mappings in `hive_` must have their column names in lower case.
  // Removes the names that it finds from `unused`.
  Keys KeysOf(const Column& column, std::set<std::string>* unused) const;

  Column columns_;
  std::optional<HiveOptions> hive_;
  Keys keys_;
  JsonTree tree_;
  RowCounts counts_;
  const Column* misfit_ = nullptr;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_DELIVERY_PARQUET_ROW_ENCODING_H_
