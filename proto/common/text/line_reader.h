// LineReader cuts a text from outside into lines, however it was saved: with a
// byte-order mark, in UTF-16, its lines ended by LF, CR LF or, when there is no
// LF in it, CR alone. Blank lines count but for those at the end, which editors
// and spreadsheets leave there. It is the one reader of lines: the server's for
// what is sent, and the command line's for files.
//
// One owner, one thread.
#ifndef TRIREME_PROTO_COMMON_TEXT_LINE_READER_H_
#define TRIREME_PROTO_COMMON_TEXT_LINE_READER_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "proto/common/text/decoded_source.h"

namespace trireme {

class LineReader {
 public:
  // A piece ends best where a line does: then no line is copied.
  using Source = TextSource;

  // A line of more than `line_bytes_max` may be cut; see dropped_bytes.
  explicit LineReader(Source source, size_t line_bytes_max = SIZE_MAX)
      : source_(std::move(source)), line_bytes_max_(line_bytes_max) {}
  // All of a text that is decoded already: its lines are parts of it.
  explicit LineReader(absl::string_view text) : rest_(text) {}

  LineReader(const LineReader&) = delete;
  LineReader& operator=(const LineReader&) = delete;

  // The next line without its end, valid until the next call. False, once:
  // there is none, or what follows is no text, which status() tells.
  bool Next(absl::string_view* line);

  // The place of the line last returned; the first is 1. Where status() is an
  // error, of the line that is none.
  uint64_t number() const { return number_; }
  // If only the end of the line last returned was kept, the bytes before that.
  uint64_t dropped_bytes() const {
    return behind_blank_.has_value() ? 0 : dropped_bytes_;
  }
  // Blank lines that were left out, once Next returned false.
  uint64_t blank_lines_at_end() const {
    return behind_blank_.has_value() ? 0 : blank_lines_;
  }
  // Errors: InvalidArgument, which goes on the words "line 7".
  const absl::Status& status() const { return source_.status(); }

 private:
  bool Cut(absl::string_view* line);
  // What is behind the last line end.
  bool CutRest(absl::string_view* line);
  void DropLongLine();
  // Adds a piece to rest_. False: no more come.
  bool ReadOn();

  DecodedSource source_;
  const size_t line_bytes_max_ = SIZE_MAX;
  absl::string_view rest_;      // What is read and not cut yet.
  std::string joined_;          // Holds rest_ when it is of several pieces.
  uint64_t dropped_bytes_ = 0;  // Of the line that was cut last.
  char line_end_ = '\n';
  bool line_end_found_ = false;
  uint64_t number_ = 0;
  // Cut and not returned yet: blank lines, and the one behind them.
  uint64_t blank_lines_ = 0;
  std::optional<absl::string_view> behind_blank_;
};

}  // namespace trireme

#endif  // TRIREME_PROTO_COMMON_TEXT_LINE_READER_H_
