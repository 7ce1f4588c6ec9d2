// CsvReader splits CSV (RFC 4180) into rows and fields. A quoted field may hold
// delimiters, line breaks and doubled quotes. A row ends with LF, CR LF or CR,
// and blank lines are skipped. A blank line may have spaces and tabs, unless
// they are delimiters. A quote inside an unquoted field is an ordinary
// character. The input may have a byte-order mark or be UTF-16 (TextDecoder).
//
// One owner, one thread.
#ifndef TRIREME_PROTO_COMMON_TEXT_CSV_READER_H_
#define TRIREME_PROTO_COMMON_TEXT_CSV_READER_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "proto/common/text/decoded_source.h"

namespace trireme {

struct CsvRow {
  // The first line of the input is 1.
  uint64_t first_line = 0;
  uint64_t last_line = 0;
  std::string text;                 // As written, without its line ending.
  std::vector<std::string> fields;  // Without their quoting.
  absl::Status status;  // InvalidArgument if the row's quoting is malformed.
};

class CsvReader {
 public:
  // Without `delimiter`, it is that of Excel's first line "sep=;", or else the
  // likeliest one in the first row. If a space follows every delimiter there,
  // spaces before a field are no part of it, and if one precedes each too, nor
  // are those after it. `row_bytes_max` bounds the memory that an unclosed
  // quote can take. Rows that begin before `header_line` are skipped.
  CsvReader(TextSource source, std::optional<char> delimiter,
            size_t row_bytes_max, uint64_t header_line = 0)
      : source_(std::move(source)),
        row_bytes_max_(row_bytes_max),
        header_line_(header_line),
        delimiter_(delimiter) {}

  CsvReader(const CsvReader&) = delete;
  CsvReader& operator=(const CsvReader&) = delete;

  // Returns a row as soon as its line ends, also a malformed one. Returns false
  // at the end of the input, or if status() is an error; `row->first_line` then
  // says where reading stopped.
  bool Next(CsvRow* row);

  // Errors: InvalidArgument, with a message that continues the words "the
  // input".
  const absl::Status& status() const { return source_.status(); }
  // A spreadsheet does not show the line "sep=;" as a row.
  bool had_separator_line() const { return had_separator_line_; }
  // Call it after the first row has been read.
  char delimiter() const { return delimiter_.value_or(','); }
  // A line before the first row that was skipped as blank, although its tabs
  // have turned out to be delimiters.
  std::optional<uint64_t> skipped_empty_row() const {
    return delimiter_ == '\t' ? line_of_tabs_ : std::nullopt;
  }
  // One that the first row has at least as often as the one that was detected.
  std::optional<char> other_delimiter() const { return other_delimiter_; }

 private:
  enum class State { kFieldStart, kUnquoted, kQuoted, kAfterQuote, kPadding };

  void EndField(State state, CsvRow* row) const;
  bool ReadRow(CsvRow* row);
  bool ReadRowOrBlank(CsvRow* row);
  bool ReadFirstRow(CsvRow* row);
  // Returns false when there is no more input.
  bool Fill();
  // Adds a character to the row's fields, and returns the state after it.
  State Add(char character, State state, CsvRow* row) const;
  bool IsDelimiter(char character) const;

  DecodedSource source_;
  const size_t row_bytes_max_;
  const uint64_t header_line_;
  std::optional<char> delimiter_;
  std::optional<char> other_delimiter_;
  std::optional<uint64_t> line_of_tabs_;  // The first that was skipped.
  bool skips_spaces_ = false;             // Before a field.
  bool trims_spaces_ = false;             // After it.
  bool had_separator_line_ = false;
  absl::string_view rest_;  // Decoded and not parsed yet.
  bool begun_ = false;
  bool after_cr_ = false;
  uint64_t line_ = 1;
};

}  // namespace trireme

#endif  // TRIREME_PROTO_COMMON_TEXT_CSV_READER_H_
