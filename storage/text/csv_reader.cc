#include "storage/text/csv_reader.h"

#include "absl/strings/str_cat.h"
#include "storage/text/packed_format.h"

namespace trireme {

bool CsvReader::Next(CsvRow* row) {
  row->first_line = line_;
  row->text.clear();
  row->fields.assign(1, std::string());
  row->status = absl::OkStatus();
  State state = State::kFieldStart;
  while (Fill()) {
    const char character = rest_.front();
    rest_.remove_prefix(1);
    const bool after_cr = std::exchange(after_cr_, character == '\r');
    const bool is_break = character == '\r' || character == '\n';
    const bool ends_crlf = character == '\n' && after_cr;
    if (!ends_crlf) row->last_line = line_;
    if (is_break && !ends_crlf) ++line_;
    if (is_break && state != State::kQuoted) {
      if (row->text.empty()) {
        row->first_line = line_;
        continue;
      }
      if (!delimiter_) delimiter_ = ',';
      return true;
    }
    if (row->text.size() == row_bytes_max_) {
      status_ = absl::InvalidArgumentError(absl::StrCat(
          "has a row of more than ", row_bytes_max_, " bytes",
          state == State::kQuoted ? "; check for a missing closing quote"
                                  : ""));
      rest_ = {};
      ended_ = true;
      return false;
    }
    row->text.push_back(character);
    state = Add(character, state, row);
  }
  if (!status_.ok() || row->text.empty()) return false;
  if (state == State::kQuoted) {
    row->status.Update(absl::InvalidArgumentError(
        absl::StrCat("field ", row->fields.size(), " has no closing quote")));
  }
  return true;
}

CsvReader::State CsvReader::Add(char character, State state, CsvRow* row) {
  std::string& field = row->fields.back();
  if (state == State::kQuoted) {
    if (character == '"') return State::kAfterQuote;
    field.push_back(character);
    return State::kQuoted;
  }
  if (character == '"' && state != State::kUnquoted) {
    if (state == State::kAfterQuote) field.push_back('"');
    return State::kQuoted;
  }
  if (IsDelimiter(character)) {
    row->fields.emplace_back();
    return State::kFieldStart;
  }
  if (state == State::kAfterQuote) {
    row->status.Update(absl::InvalidArgumentError(
        absl::StrCat("field ", row->fields.size(),
                     " has text after its closing quote; write a quote inside "
                     "a quoted field as two quotes")));
  }
  field.push_back(character);
  return State::kUnquoted;
}

bool CsvReader::IsDelimiter(char character) {
  if (!delimiter_ &&
      (character == ',' || character == ';' || character == '\t')) {
    delimiter_ = character;
  }
  return delimiter_ == character;
}

bool CsvReader::Fill() {
  while (rest_.empty() && !ended_) {
    const absl::string_view piece = source_();
    if (piece.empty()) {
      status_ = decoder_.Finish();
    } else if (!std::exchange(begun_, true) && !PackedFormatOf(piece).empty()) {
      status_ = absl::InvalidArgumentError(
          absl::StrCat("is compressed data (", PackedFormatOf(piece),
                       "), not text; decompress it first"));
    } else {
      rest_ = decoder_.Decode(piece);
      status_ = decoder_.status();
    }
    ended_ = piece.empty() || !status_.ok();
  }
  return !rest_.empty();
}

}  // namespace trireme
