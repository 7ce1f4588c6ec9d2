// Turns the input of `trireme put` into records with partition keys
// (docs/guides/producing.md). These classes belong to the main thread.
#ifndef TRIREME_CLIENT_CLI_RECORDS_PUT_INPUT_H_
#define TRIREME_CLIENT_CLI_RECORDS_PUT_INPUT_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "client/cli/records/put_options.h"
#include "client/cli/records/put_tally.h"
#include "client/producer_record.h"
#include "proto/common/text/csv_reader.h"
#include "proto/common/text/json_splitter.h"
#include "proto/common/text/line_reader.h"

namespace trireme::cli {

struct InputRecord {
  InputPosition position;
  // An error if this part of the input cannot become a record.
  absl::StatusOr<client::ProducerRecord> record;
};

// 16 hexadecimal digits.
std::string RandomKey();

// Each line is a record.
class LineInput {
 public:
  // `options` and `tally` must outlive it. Notes go to `tally`.
  LineInput(LineReader::Source source, const PutOptions& options,
            PutTally& tally)
      : options_(options),
        tally_(tally),
        lines_(std::move(source), kRecordBytesMax) {}

  // Call it first. It waits for the first line that is not blank. Errors:
  // InvalidArgument if that line suggests that the options are a mistake.
  absl::Status ReadFirstLine();
  // Empty at the end. Unreadable input yields one last entry with the error.
  std::optional<InputRecord> Next();

 private:
  std::optional<InputRecord> ReadRecord(absl::string_view* line);
  absl::Status CheckFirstLine(absl::string_view line) const;
  absl::StatusOr<std::string> KeyOf(absl::string_view line) const;
  bool SplitsJson(absl::string_view line) const;
  bool NextLine(absl::string_view* line);

  const PutOptions& options_;
  PutTally& tally_;
  LineReader lines_;
  bool ended_ = false;
  std::deque<InputRecord> held_;  // By ReadFirstLine.
  uint64_t blank_lines_ = 0;  // Skipped before the end, because of --key-json.
};

// Each JSON value is a record, and so is each element of a top-level array.
class JsonInput {
 public:
  // `options` must outlive it.
  JsonInput(TextSource source, const PutOptions& options)
      : options_(options), values_(std::move(source), kRecordBytesMax) {}

  // As LineInput::Next.
  std::optional<InputRecord> Next();

 private:
  const PutOptions& options_;
  JsonSplitter values_;
  bool ended_ = false;
};

// Each row after the header is a record, except for empty rows at the end. An
// empty row has only delimiters, as Excel writes for cells that were cleared.
class CsvInput {
 public:
  // `options` and `tally` must outlive it. Notes go to `tally`.
  CsvInput(LineReader::Source source, const PutOptions& options,
           PutTally& tally);

  // Call it first. It also waits for the first row. Errors: InvalidArgument if
  // there is no valid header, if it is ambiguous, or if it does not fit the
  // options or the first row.
  absl::Status ReadHeader();
  // As LineInput::Next.
  std::optional<InputRecord> Next();

 private:
  // Identical empty rows on consecutive lines. A sheet can end with a million.
  struct EmptyRows {
    CsvRow row;
    InputPosition position;  // Of the first.
    uint64_t count = 0;
  };

  absl::Status CheckHeader() const;
  absl::Status ReadFirstRow();
  absl::Status FindKeyColumn(const std::string& name);
  absl::Status CheckJsonColumns() const;
  // Reads the next row that is not empty, and holds the empty ones before it.
  std::optional<InputRecord> ReadPastEmptyRows();
  void HoldEmptyRow();
  InputRecord TakeEmptyRow();
  InputPosition PositionOfRow() const;
  absl::StatusOr<client::ProducerRecord> RecordOf(const CsvRow& row) const;
  void NoteFirstRow();
  absl::Status CheckFieldCount(const CsvRow& row) const;
  std::string RowAsJson(const CsvRow& row) const;

  const PutOptions& options_;
  PutTally& tally_;
  CsvReader rows_;
  CsvRow row_;
  std::vector<std::string> columns_;
  size_t named_columns_ = 0;  // Excel adds empty ones after them.
  // The header's count, or more if rows end with further delimiters.
  std::optional<size_t> fields_max_;
  std::optional<size_t> key_column_;
  uint64_t quoted_breaks_ = 0;  // Line breaks inside the rows before `row_`.
  std::deque<EmptyRows> empty_rows_;
  std::optional<InputRecord> next_;  // It comes after `empty_rows_`.
  bool ended_ = false;
};

}  // namespace trireme::cli

#endif  // TRIREME_CLIENT_CLI_RECORDS_PUT_INPUT_H_
