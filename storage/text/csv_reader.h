// CsvReader splits CSV (RFC 4180) into rows and fields. A quoted field may hold
// delimiters, line breaks and doubled quotes. A row ends with LF, CR LF or CR,
// and blank lines are skipped. A quote inside an unquoted field is an ordinary
// character. The input may have a byte-order mark or be UTF-16 (TextDecoder).
//
// One owner, one thread.
#ifndef TRIREME_STORAGE_TEXT_CSV_READER_H_
#define TRIREME_STORAGE_TEXT_CSV_READER_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "storage/text/line_reader.h"
#include "storage/text/text_decoder.h"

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
  // Without `delimiter`, it is the first comma, semicolon or tab outside quotes
  // in the first row, or else a comma. `row_bytes_max` bounds the memory that
  // an unclosed quote can take.
  CsvReader(LineReader::Source source, std::optional<char> delimiter,
            size_t row_bytes_max)
      : source_(std::move(source)),
        row_bytes_max_(row_bytes_max),
        delimiter_(delimiter) {}

  CsvReader(const CsvReader&) = delete;
  CsvReader& operator=(const CsvReader&) = delete;

  // Returns a row as soon as its line ends, also a malformed one. Returns false
  // at the end of the input, or if status() is an error; `row->first_line` then
  // says where reading stopped.
  bool Next(CsvRow* row);

  // Errors: InvalidArgument, with a message that continues the words "the
  // input".
  const absl::Status& status() const { return status_; }

 private:
  enum class State { kFieldStart, kUnquoted, kQuoted, kAfterQuote };

  // Returns false when there is no more input.
  bool Fill();
  // Adds a character to the row's fields, and returns the state after it.
  State Add(char character, State state, CsvRow* row);
  bool IsDelimiter(char character);

  LineReader::Source source_;
  const size_t row_bytes_max_;
  std::optional<char> delimiter_;
  TextDecoder decoder_;
  absl::string_view rest_;  // Decoded and not parsed yet.
  bool begun_ = false;
  bool ended_ = false;
  bool after_cr_ = false;
  uint64_t line_ = 1;
  absl::Status status_;
};

}  // namespace trireme

#endif  // TRIREME_STORAGE_TEXT_CSV_READER_H_
