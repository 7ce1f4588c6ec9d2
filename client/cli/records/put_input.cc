#include "client/cli/records/put_input.h"

#include <algorithm>
#include <cstring>
#include <set>
#include <span>

#include "absl/random/random.h"
#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "client/cli/output/format.h"
#include "client/cli/output/json_text.h"
#include "client/status_macros.h"
#include "proto/common/text/text_decoder.h"
#include "proto/common/text/utf8.h"

namespace trireme::cli {
namespace {

constexpr char kConvertToUtf8[] =
    "convert the file, for example with `iconv -f WINDOWS-1252 -t UTF-8`, or "
    "save it from Excel as \"CSV UTF-8\"";

constexpr char kSplitsJson[] =
    "is JSON, but --key-field splits lines at white space; use --key-json PATH "
    "to take the partition key from a JSON field, or add --force to split it";
constexpr char kHeaderHint[] = " (is --delimiter or --header-line needed?)";
// Bounds the memory for the blank lines that precede the first text.
constexpr size_t kHeldBlankBytesMax = 16 << 20;

bool IsBlankText(absl::string_view text) {
  return absl::StripLeadingAsciiWhitespace(text).empty();
}

std::string DelimiterOption(char delimiter) {
  return delimiter == '\t' ? "--delimiter tab"
                           : absl::StrFormat("--delimiter '%c'", delimiter);
}

bool IsAscii(absl::string_view text) {
  uint64_t bits = 0;
  for (uint64_t word = 0; text.size() >= sizeof(word);
       text.remove_prefix(sizeof(word))) {
    std::memcpy(&word, text.data(), sizeof(word));
    bits |= word;
  }
  for (const char byte : text) bits |= static_cast<unsigned char>(byte);
  return (bits & 0x8080808080808080) == 0;
}

// The first characters of a line, as a key. What is no character, in a line
// that is not UTF-8, becomes U+FFFD: the key says where lines go, the line
// itself is written as it is.
std::string KeyOfWhole(absl::string_view line) {
  constexpr absl::string_view kReplacement = "\xEF\xBF\xBD";
  const absl::string_view start = line.substr(0, kKeyCharactersMax);
  if (IsAscii(start)) return std::string(start);
  std::string key;
  size_t copied = 0;
  size_t at = 0;
  for (size_t i = 0; i < kKeyCharactersMax && at < line.size(); ++i) {
    const size_t bytes = Utf8CharacterBytes(line, at);
    if (bytes == 0) {
      absl::StrAppend(&key, line.substr(copied, at - copied), kReplacement);
      copied = at + 1;
    }
    at += std::max<size_t>(1, bytes);
  }
  absl::StrAppend(&key, line.substr(copied, at - copied));
  return key;
}

// `what` is a noun such as "line". Only JSON must be UTF-8.
absl::Status CheckEncoding(absl::string_view text, absl::string_view what,
                           const PutOptions& options) {
  const bool is_json = options.as_json || options.key_json.has_value();
  if (options.force && !is_json) return absl::OkStatus();
  // The parser of --key-json checks the encoding too, but does not name it.
  const absl::Status checked =
      is_json ? ValidateText(text) : CheckNoZeroByte(text);
  if (checked.ok()) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("the ", what, " ", checked.message(),
                   is_json ? "" : ", or add --force to write it unchanged"));
}

// The key of --random-key, --key or --no-key.
std::string KeyOfOptions(const PutOptions& options) {
  return options.random_key ? RandomKey() : options.key;
}

// `origin` lists the words for the place of the key, such as "field ", 2.
template <typename... Words>
absl::StatusOr<std::string> CheckedKey(absl::string_view key,
                                       const Words&... origin) {
  if (key.empty()) {
    return absl::InvalidArgumentError(absl::StrCat(
        origin...,
        " is empty, and a partition key needs at least 1 character"));
  }
  if (IsUtf8(key)) return std::string(key);
  return absl::InvalidArgumentError(
      absl::StrCat("the partition key is not UTF-8: ", origin..., " is '",
                   absl::CHexEscape(key), "'; ", kConvertToUtf8));
}

absl::StatusOr<std::string> KeyOfField(absl::string_view line, int field) {
  for (int count = 0;; ++count) {
    line = absl::StripLeadingAsciiWhitespace(line);
    if (line.empty()) {
      return absl::InvalidArgumentError(absl::StrCat("--key-field is ", field,
                                                     ", but the line has ",
                                                     Counted(count, "field")));
    }
    const auto bytes = static_cast<size_t>(
        std::ranges::find_if(line, absl::ascii_isspace) - line.begin());
    if (count + 1 == field)
      return CheckedKey(line.substr(0, bytes), "field ", field);
    line.remove_prefix(bytes);
  }
}

absl::StatusOr<std::string> KeyOfJson(absl::string_view line,
                                      const FieldPath& path) {
  CLIENT_ASSIGN_OR_RETURN(const std::string key, JsonScalarAt(line, path));
  return CheckedKey(key, "field '", path.text(), "'");
}

// Whether the line closes the object that it begins with, and has no second
// one. The object need not be valid: it may have NaN.
bool HasOneJsonObject(absl::string_view line) {
  JsonSplitter values(
      [line]() mutable { return std::exchange(line, absl::string_view()); },
      kRecordBytesMax);
  std::string value;
  if (!values.Next(&value)) return false;
  return values.Next(&value) ? !absl::StartsWith(value, "{")
                             : values.status().ok();
}

// Whether the line begins an indented JSON document or array.
// Lines of logs often begin with a bracket too, but not with these sequences.
bool BeginsJsonDocument(absl::string_view line) {
  absl::string_view rest = absl::StripLeadingAsciiWhitespace(line);
  const auto take = [&rest](absl::string_view bracket) {
    const bool has = absl::ConsumePrefix(&rest, bracket);
    rest = absl::StripLeadingAsciiWhitespace(rest);
    return has;
  };
  const bool is_array = take("[");
  if (!take("{"))
    return is_array && (rest.empty() || IsJsonText(absl::StrCat(line, " 0]")));
  return rest.empty() ||
         (rest.front() == '"' && (is_array || !HasOneJsonObject(line)));
}

InputRecord UnreadableInput(InputPosition position,
                            const absl::Status& status) {
  return {position, absl::InvalidArgumentError(
                        absl::StrCat("the input ", status.message(),
                                     "; the rest of it was not read"))};
}

}  // namespace

std::string RandomKey() {
  thread_local absl::InsecureBitGen random;
  std::string key(16, '0');
  uint64_t bits = random();
  for (char& digit : key) {
    digit = "0123456789abcdef"[bits % 16];
    bits /= 16;
  }
  return key;
}

absl::Status LineInput::ReadFirstLine() {
  size_t held_bytes = 0;
  while (!options_.force && held_bytes < kHeldBlankBytesMax) {
    absl::string_view line;
    std::optional<InputRecord> next = ReadRecord(&line);
    if (next) held_.push_back(*std::move(next));
    if (ended_ || lines_.dropped_bytes() > 0) break;
    if (!IsBlankText(line)) return CheckFirstLine(line);
    held_bytes += sizeof(InputRecord) + line.size();
  }
  return absl::OkStatus();
}

absl::Status LineInput::CheckFirstLine(absl::string_view line) const {
  // A path that finds a key in this line was written for lines.
  const bool has_json_key = options_.key_json && held_.back().record.ok();
  if (!has_json_key && BeginsJsonDocument(line)) {
    return absl::InvalidArgumentError(absl::StrCat(
        "line ", lines_.number(),
        " begins indented JSON or a JSON array; use --json FILE (- for "
        "standard input) to write each value or element as a record, or add "
        "--force to write each line as a record"));
  }
  if (!SplitsJson(line)) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("line ", lines_.number(), " ", kSplitsJson));
}

bool LineInput::NextLine(absl::string_view* line) {
  while (lines_.Next(line)) {
    const bool is_blank = lines_.dropped_bytes() == 0 && IsBlankText(*line);
    if (!is_blank || !options_.key_json) return true;
    ++blank_lines_;
  }
  tally_.LeaveOut(blank_lines_ + lines_.blank_lines_at_end(), "blank line",
                  /*at_end=*/blank_lines_ == 0);
  return false;
}

std::optional<InputRecord> LineInput::Next() {
  absl::string_view line;
  if (held_.empty()) return ReadRecord(&line);
  InputRecord next = std::move(held_.front());
  held_.pop_front();
  return next;
}

std::optional<InputRecord> LineInput::ReadRecord(absl::string_view* line) {
  if (ended_) return std::nullopt;
  if (!NextLine(line)) {
    ended_ = true;
    if (lines_.status().ok()) return std::nullopt;
    return UnreadableInput({lines_.number()}, lines_.status());
  }
  if (lines_.dropped_bytes() > 0) {
    return InputRecord{
        {lines_.number()},
        absl::InvalidArgumentError(
            absl::StrCat("the line is ", lines_.dropped_bytes() + line->size(),
                         " bytes; the limit is ", kRecordBytesMax,
                         " (to split a JSON array into records, use --json)"))};
  }
  absl::StatusOr<std::string> key = KeyOf(*line);
  if (!key.ok()) return InputRecord{{lines_.number()}, key.status()};
  return InputRecord{{lines_.number()},
                     client::ProducerRecord{*std::move(key), std::string(*line),
                                            options_.hash_key}};
}

absl::StatusOr<std::string> LineInput::KeyOf(absl::string_view line) const {
  CLIENT_RETURN_IF_ERROR(CheckEncoding(line, "line", options_));
  if (!options_.key.empty() || options_.no_key || options_.random_key) {
    return KeyOfOptions(options_);
  }
  if (options_.key_json) return KeyOfJson(line, *options_.key_json);
  if (options_.key_field == 0) return line.empty() ? "-" : KeyOfWhole(line);
  if (SplitsJson(line))
    return absl::InvalidArgumentError(absl::StrCat("the line ", kSplitsJson));
  return KeyOfField(line, options_.key_field);
}

bool LineInput::SplitsJson(absl::string_view line) const {
  if (options_.key_field == 0 || options_.no_key || options_.force)
    return false;
  const absl::string_view text = absl::StripLeadingAsciiWhitespace(line);
  return (absl::StartsWith(text, "{") || absl::StartsWith(text, "[")) &&
         IsJsonText(text);
}

std::optional<InputRecord> JsonInput::Next() {
  std::string value;
  if (ended_) return std::nullopt;
  if (!values_.Next(&value)) {
    ended_ = true;
    if (values_.status().ok()) return std::nullopt;
    return UnreadableInput({values_.line()}, values_.status());
  }
  absl::StatusOr<std::string> key = options_.key_json
                                        ? KeyOfJson(value, *options_.key_json)
                                        : KeyOfOptions(options_);
  if (!options_.key_json && !IsJsonText(value))
    key = absl::InvalidArgumentError("the value is not valid JSON");
  if (!key.ok()) {
    // The parser has checked the encoding, but does not name it as the cause.
    if (const absl::Status text = ValidateText(value); !text.ok())
      key = absl::InvalidArgumentError(
          absl::StrCat("the value ", text.message()));
    return InputRecord{{values_.line()}, key.status()};
  }
  return InputRecord{{values_.line()},
                     client::ProducerRecord{*std::move(key), std::move(value),
                                            options_.hash_key}};
}

CsvInput::CsvInput(LineReader::Source source, const PutOptions& options,
                   PutTally& tally)
    : options_(options),
      tally_(tally),
      rows_(std::move(source), options.delimiter, kRecordBytesMax,
            options.header_line) {}

absl::Status CsvInput::ReadHeader() {
  const bool has_row = rows_.Next(&row_);
  if (options_.header_line > 0 && rows_.status().ok() &&
      (!has_row || row_.first_line != options_.header_line)) {
    return absl::InvalidArgumentError(
        absl::StrCat("--header-line is ", options_.header_line,
                     ", but no CSV row begins on that line"));
  }
  if (!has_row) {
    return absl::InvalidArgumentError(absl::StrCat(
        "cannot read the CSV header: the input ",
        rows_.status().ok() ? "is empty" : rows_.status().message()));
  }
  CLIENT_RETURN_IF_ERROR(CheckEncoding(row_.text, "CSV header", options_));
  if (!row_.status.ok()) {
    return absl::InvalidArgumentError(
        absl::StrCat("cannot read the CSV header: ", row_.status.message()));
  }
  columns_ = row_.fields;
  CLIENT_RETURN_IF_ERROR(CheckHeader());
  named_columns_ = columns_.size();
  while (named_columns_ > 1 && columns_[named_columns_ - 1].empty())
    --named_columns_;
  quoted_breaks_ =
      row_.last_line - row_.first_line + (rows_.had_separator_line() ? 1 : 0);
  if (options_.key_column) {
    CLIENT_RETURN_IF_ERROR(FindKeyColumn(*options_.key_column));
  }
  if (options_.as_json) CLIENT_RETURN_IF_ERROR(CheckJsonColumns());
  return ReadFirstRow();
}

absl::Status CsvInput::CheckHeader() const {
  std::optional<uint64_t> empty_row = rows_.skipped_empty_row();
  if (!empty_row && std::ranges::all_of(columns_, IsBlankText))
    empty_row = row_.first_line;
  if (empty_row && options_.header_line == 0) {
    return absl::InvalidArgumentError(absl::StrCat(
        "the first row is empty, so the columns have no names; use "
        "--header-line NUMBER to give the line that has the names, or "
        "--header-line ",
        *empty_row, " to write all rows below the empty one"));
  }
  const std::optional<char> other = rows_.other_delimiter();
  if (!other) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat(
      "the delimiter of the CSV header '", row_.text, "' is ambiguous; use ",
      DelimiterOption(rows_.delimiter()), " or ", DelimiterOption(*other)));
}

absl::Status CsvInput::ReadFirstRow() {
  next_ = ReadPastEmptyRows();
  if (options_.force || fields_max_.value_or(0) <= columns_.size())
    return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat(
      "line ", row_.first_line, " has ", Counted(row_.fields.size(), "field"),
      ", but the header has ", columns_.size(),
      "; quote the values that contain the delimiter, or add --force to ignore "
      "the empty fields at the end of each row"));
}

absl::Status CsvInput::FindKeyColumn(const std::string& name) {
  // The closest match wins.
  const auto distance = [&name](absl::string_view column) {
    if (column == name) return 0;
    column = absl::StripAsciiWhitespace(column);
    const absl::string_view wanted = absl::StripAsciiWhitespace(name);
    if (column == wanted) return 1;
    return absl::EqualsIgnoreCase(column, wanted) ? 2 : 3;
  };
  const auto found = std::ranges::min_element(columns_, {}, distance);
  if (distance(*found) == 3) {
    return absl::InvalidArgumentError(
        absl::StrCat("the CSV header has no column '", name,
                     "'; its columns are '", absl::StrJoin(columns_, "', '"),
                     "'", named_columns_ == 1 ? kHeaderHint : ""));
  }
  const auto rival =
      std::ranges::find(found + 1, columns_.end(), distance(*found), distance);
  if (rival != columns_.end()) {
    return absl::InvalidArgumentError(absl::StrCat(
        "--key-column '", name, "' is ambiguous: the CSV header has '", *found,
        "' and '", *rival, "'; ",
        *found == *rival ? "rename one of them" : "give the exact name"));
  }
  key_column_ = static_cast<size_t>(found - columns_.begin());
  return absl::OkStatus();
}

absl::Status CsvInput::CheckJsonColumns() const {
  std::set<absl::string_view> seen;
  for (const std::string& name : std::span(columns_).first(named_columns_)) {
    if (!seen.insert(name).second) {
      return absl::InvalidArgumentError(absl::StrCat(
          "the CSV header has more than one column '", name,
          "', and --as-json needs unique names; rename one of them"));
    }
  }
  return absl::OkStatus();
}

std::optional<InputRecord> CsvInput::Next() {
  if (!next_ && !ended_) next_ = ReadPastEmptyRows();
  if (next_ && !empty_rows_.empty()) return TakeEmptyRow();
  return std::exchange(next_, std::nullopt);
}

std::optional<InputRecord> CsvInput::ReadPastEmptyRows() {
  while (rows_.Next(&row_)) {
    const bool has_only_delimiters = row_.fields.size() == row_.text.size() + 1;
    if (has_only_delimiters) {
      HoldEmptyRow();
      continue;
    }
    if (!fields_max_) NoteFirstRow();
    InputRecord next{PositionOfRow(), RecordOf(row_)};
    quoted_breaks_ += row_.last_line - row_.first_line;
    // A stray quote joins several lines, and none of them is written.
    if (!next.record.ok() && row_.last_line > row_.first_line) {
      next.record = absl::InvalidArgumentError(
          absl::StrCat(next.record.status().message(),
                       " (the row ends on line ", row_.last_line, ")"));
    }
    return next;
  }
  ended_ = true;
  if (!rows_.status().ok()) {
    return UnreadableInput(PositionOfRow(), rows_.status());
  }
  uint64_t skipped = 0;
  for (const EmptyRows& rows : empty_rows_) skipped += rows.count;
  tally_.LeaveOut(skipped, "empty row");
  return std::nullopt;
}

void CsvInput::HoldEmptyRow() {
  if (!empty_rows_.empty()) {
    EmptyRows& last = empty_rows_.back();
    if (last.row.text == row_.text &&
        last.position.line + last.count == row_.first_line) {
      ++last.count;
      return;
    }
  }
  empty_rows_.push_back({row_, PositionOfRow(), 1});
}

InputRecord CsvInput::TakeEmptyRow() {
  EmptyRows& rows = empty_rows_.front();
  InputRecord taken{rows.position, RecordOf(rows.row)};
  ++rows.position.line;
  ++rows.position.row;
  if (--rows.count == 0) empty_rows_.pop_front();
  return taken;
}

InputPosition CsvInput::PositionOfRow() const {
  return {row_.first_line, row_.first_line - quoted_breaks_};
}

absl::StatusOr<client::ProducerRecord> CsvInput::RecordOf(
    const CsvRow& row) const {
  CLIENT_RETURN_IF_ERROR(CheckEncoding(row.text, "row", options_));
  CLIENT_RETURN_IF_ERROR(row.status);
  CLIENT_RETURN_IF_ERROR(CheckFieldCount(row));
  std::string key = KeyOfOptions(options_);
  if (key_column_) {
    CLIENT_ASSIGN_OR_RETURN(key,
                            CheckedKey(row.fields[*key_column_], "column '",
                                       *options_.key_column, "'"));
  }
  return client::ProducerRecord{std::move(key),
                                options_.as_json ? RowAsJson(row) : row.text,
                                options_.hash_key};
}

// In a later row, one field too many more likely comes from a stray delimiter,
// which has shifted the values.
void CsvInput::NoteFirstRow() {
  fields_max_ = columns_.size();
  if (row_.fields.size() <= columns_.size() ||
      !std::ranges::all_of(
          std::span(row_.fields).subspan(columns_.size()),
          [](const std::string& field) { return field.empty(); }))
    return;
  fields_max_ = row_.fields.size();
}

// Empty fields after the named columns do not count.
absl::Status CsvInput::CheckFieldCount(const CsvRow& row) const {
  size_t count = row.fields.size();
  while (count > named_columns_ && row.fields[count - 1].empty()) --count;
  if (count < named_columns_ || count > columns_.size() ||
      row.fields.size() > fields_max_.value_or(columns_.size()) ||
      key_column_.value_or(0) >= row.fields.size()) {
    return absl::InvalidArgumentError(
        absl::StrCat("the row has ", Counted(row.fields.size(), "field"),
                     ", but the header has ", columns_.size(),
                     columns_.size() == 1 ? kHeaderHint : ""));
  }
  // The JSON name of an unnamed column is "", which can occur only once.
  if (options_.as_json && count > named_columns_ &&
      std::ranges::count(std::span(columns_).first(count), "") > 1) {
    return absl::InvalidArgumentError(
        absl::StrCat("field ", count,
                     " has a value, but --as-json needs a "
                     "name for it in the header"));
  }
  return absl::OkStatus();
}

// Values stay strings: CSV has no types, and a guess would damage "007".
std::string CsvInput::RowAsJson(const CsvRow& row) const {
  std::string object = "{";
  for (size_t i = 0; i < row.fields.size(); ++i) {
    if (i >= named_columns_ && row.fields[i].empty()) continue;
    absl::StrAppend(&object, i == 0 ? "" : ",", Dump(Json(columns_[i]), false),
                    ":", Dump(Json(row.fields[i]), false));
  }
  return object + "}";
}

}  // namespace trireme::cli
