#include "proto/common/text/csv_reader.h"

#include <algorithm>
#include <tuple>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"

namespace trireme {
namespace {

constexpr absl::string_view kDelimiters = ",;\t|";
// An empty field takes far more memory than its delimiter.
constexpr size_t kCsvFieldsMax = 1'000'000;

// The possible delimiters outside quotes, each with the character after it.
std::vector<absl::string_view> FindDelimiters(absl::string_view header,
                                              absl::string_view candidates) {
  std::vector<absl::string_view> found;
  bool is_quoted = false;
  bool may_open = true;  // A quote inside an unquoted field is ordinary.
  for (size_t i = 0; i < header.size(); ++i) {
    if (header[i] == '"' && (is_quoted || may_open)) {
      is_quoted = !is_quoted;
      may_open = true;
      continue;
    }
    const bool is_candidate = absl::StrContains(candidates, header[i]);
    // A tab after a delimiter, or at the end, is padding.
    const bool is_padding =
        header[i] == '\t' &&
        ((may_open && i > 0 && header[i - 1] != '"') || i + 1 == header.size());
    may_open = is_candidate || (may_open && header[i] == ' ');
    if (is_candidate && !is_quoted && !is_padding)
      found.push_back(header.substr(i, 2));
  }
  return found;
}

bool PrecedesSpace(absl::string_view found) { return found.substr(1) == " "; }

// Names rarely have a tab, but often a comma and a space, as in "City, State",
// and sometimes a bar.
char LikeliestDelimiter(absl::string_view header) {
  const auto rank = [](absl::string_view found) {
    return std::tuple(found[0] != '\t', found[0] == '|', PrecedesSpace(found));
  };
  const std::vector<absl::string_view> found =
      FindDelimiters(header, kDelimiters);
  if (!found.empty()) return std::ranges::min(found, {}, rank)[0];
  return absl::EndsWith(header, "\t") ? '\t' : ',';
}

std::optional<char> RivalDelimiter(absl::string_view header, char chosen) {
  const auto found = FindDelimiters(header, kDelimiters);
  const auto count = [&found](char one) {
    return std::ranges::count(found, one,
                              [](absl::string_view at) { return at[0]; });
  };
  const char most = std::ranges::max(kDelimiters, {}, count);
  if (chosen == '\t') return std::nullopt;
  if (count(most) > count(chosen)) return most;
  // Only their order has decided between these two.
  const char other = chosen == ',' ? ';' : ',';
  const auto is_other = [other](absl::string_view at) {
    return at[0] == other && !PrecedesSpace(at);
  };
  if (count(other) == count(chosen) && std::ranges::any_of(found, is_other))
    return other;
  // As in "City, State|count".
  const auto is_likely = [&found](char one) {
    return std::ranges::any_of(found, [one](absl::string_view at) {
      return at[0] == one && !PrecedesSpace(at);
    });
  };
  if (!is_likely(chosen) && is_likely('|')) return '|';
  return std::nullopt;
}

std::optional<char> SeparatorOf(absl::string_view line) {
  if (absl::ConsumePrefix(&line, "\"")) absl::ConsumeSuffix(&line, "\"");
  constexpr absl::string_view kPrefix = "sep=";
  if (line.size() != kPrefix.size() + 1 || line.back() == '"' ||
      !absl::StartsWithIgnoreCase(line, kPrefix))
    return std::nullopt;
  return line.back();
}

}  // namespace

bool CsvReader::Next(CsvRow* row) {
  return std::exchange(begun_, true) ? ReadRow(row) : ReadFirstRow(row);
}

// Where the row ends is found with all delimiters, and its fields afterwards.
bool CsvReader::ReadFirstRow(CsvRow* row) {
  if (!ReadRow(row)) return false;
  if (const std::optional<char> separator = SeparatorOf(row->text)) {
    had_separator_line_ = true;
    if (!delimiter_) delimiter_ = separator;
    if (!ReadRow(row)) return false;
  }
  while (row->first_line < header_line_) {
    if (!ReadRow(row)) return false;
  }
  if (!delimiter_) {
    delimiter_ = LikeliestDelimiter(row->text);
    other_delimiter_ = RivalDelimiter(row->text, *delimiter_);
  }
  const auto found = FindDelimiters(row->text, {&*delimiter_, 1});
  skips_spaces_ = !found.empty() && std::ranges::all_of(found, PrecedesSpace);
  trims_spaces_ =
      skips_spaces_ && std::ranges::all_of(found, [row](absl::string_view one) {
        return one.data() != row->text.data() && one.data()[-1] == ' ';
      });
  row->fields.assign(1, std::string());
  row->status = absl::OkStatus();
  State state = State::kFieldStart;
  for (const char character : row->text) state = Add(character, state, row);
  EndField(state, row);
  return true;
}

void CsvReader::EndField(State state, CsvRow* row) const {
  std::string& field = row->fields.back();
  if (trims_spaces_ && state == State::kUnquoted)
    field.erase(field.find_last_not_of(' ') + 1);
  if (state != State::kQuoted) return;
  row->status.Update(absl::InvalidArgumentError(
      absl::StrCat("field ", row->fields.size(), " has no closing quote")));
}

bool CsvReader::ReadRow(CsvRow* row) {
  while (ReadRowOrBlank(row)) {
    if (row->text.find_first_not_of(" \t") != std::string::npos ||
        (delimiter_ && absl::StrContains(row->text, *delimiter_)))
      return true;
    if (!absl::StrContains(row->text, '\t')) continue;
    if (row->first_line == header_line_) return true;
    if (!line_of_tabs_) line_of_tabs_ = row->first_line;
  }
  return false;
}

bool CsvReader::ReadRowOrBlank(CsvRow* row) {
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
      EndField(state, row);
      return true;
    }
    const bool is_too_long = row->text.size() == row_bytes_max_;
    if (is_too_long || row->fields.size() > kCsvFieldsMax) {
      source_.Fail(absl::InvalidArgumentError(absl::StrCat(
          "has a row of more than ",
          is_too_long ? row_bytes_max_ : kCsvFieldsMax,
          is_too_long ? " bytes" : " fields",
          state == State::kQuoted ? "; check for a missing closing quote"
                                  : "")));
      rest_ = {};
      return false;
    }
    row->text.push_back(character);
    state = Add(character, state, row);
  }
  if (!status().ok() || row->text.empty()) return false;
  EndField(state, row);
  return true;
}

CsvReader::State CsvReader::Add(char character, State state,
                                CsvRow* row) const {
  std::string& field = row->fields.back();
  if (state == State::kQuoted) {
    if (character == '"') return State::kAfterQuote;
    field.push_back(character);
    return State::kQuoted;
  }
  if (character == '"' &&
      (state == State::kFieldStart || state == State::kAfterQuote)) {
    if (state == State::kAfterQuote) field.push_back('"');
    return State::kQuoted;
  }
  if (IsDelimiter(character)) {
    EndField(state, row);
    row->fields.emplace_back();
    return State::kFieldStart;
  }
  if (character == ' ' && skips_spaces_ && state == State::kFieldStart)
    return state;
  if (state == State::kAfterQuote || state == State::kPadding) {
    if (character == ' ' && trims_spaces_) return State::kPadding;
    row->status.Update(absl::InvalidArgumentError(
        absl::StrCat("field ", row->fields.size(),
                     " has text after its closing quote; write a quote inside "
                     "a quoted field as two quotes")));
  }
  field.push_back(character);
  return State::kUnquoted;
}

bool CsvReader::IsDelimiter(char character) const {
  return delimiter_.has_value() ? delimiter_ == character
                                : absl::StrContains(kDelimiters, character);
}

bool CsvReader::Fill() {
  if (rest_.empty()) rest_ = source_.Next();
  return !rest_.empty();
}

}  // namespace trireme
