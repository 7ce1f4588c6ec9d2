// CSV of any bytes. The rows do not depend on how the input is cut into pieces,
// only blank lines are left out, and any fields survive being written as CSV
// and read back. The first byte chooses the size of the pieces.
#include <cstdint>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "proto/common/check.h"
#include "proto/common/text/csv_reader.h"
#include "tests/fuzz/fuzz_targets.h"

namespace trireme::csv_fuzz {
namespace {

struct CsvReading {
  std::vector<std::string> texts;
  std::vector<std::vector<std::string>> fields;
  std::vector<std::tuple<uint64_t, uint64_t, bool>> lines_and_validity;
  bool ok = false;
  friend bool operator==(const CsvReading&, const CsvReading&) = default;
};

CsvReading ReadCsv(const std::string& text, size_t piece_bytes,
                   size_t row_bytes_max) {
  std::string piece;
  size_t at = 0;
  CsvReader reader(
      [&]() -> absl::string_view {
        piece = text.substr(at, piece_bytes);
        at += piece.size();
        return piece;
      },
      std::nullopt, row_bytes_max);
  CsvReading reading;
  uint64_t line = 0;
  for (CsvRow row; reader.Next(&row); line = row.last_line) {
    CHECK(line < row.first_line && row.first_line <= row.last_line);
    CHECK(!row.text.empty() && row.text.size() <= row_bytes_max);
    reading.texts.push_back(row.text);
    reading.fields.push_back(row.fields);
    reading.lines_and_validity.emplace_back(row.first_line, row.last_line,
                                            row.status.ok());
  }
  reading.ok = reader.status().ok();
  return reading;
}

// Random bytes rarely contain the characters that matter.
std::string ToCsvAlphabet(const std::string& bytes) {
  constexpr absl::string_view kAlphabet = "\"\",,;\t\r\n\nab ";
  std::string text;
  for (const char byte : bytes)
    text.push_back(kAlphabet[static_cast<uint8_t>(byte) % kAlphabet.size()]);
  return text;
}

void CheckOnlyBlankLinesAreLeftOut(const std::string& text) {
  absl::string_view rest = text;
  // A row of tabs looks blank too.
  const auto skip_blank_lines = [&](absl::string_view row) {
    while (!rest.empty()) {
      const absl::string_view line = rest.substr(0, rest.find_first_of("\r\n"));
      if (line == row || line.find_first_not_of(" \t") != std::string::npos)
        return;
      rest.remove_prefix(line.empty() ? 1 : line.size());
    }
  };
  const CsvReading reading = ReadCsv(text, 7, text.size());
  for (const std::string& row : reading.texts) {
    skip_blank_lines(row);
    CHECK(absl::ConsumePrefix(&rest, row));
  }
  skip_blank_lines("no row");
  CHECK(rest.empty());
}

// "a" separates the rows of `text`, and "b" their fields.
void CheckRoundTrip(const std::string& text) {
  std::vector<std::vector<std::string>> table;
  std::string written;
  for (const absl::string_view row : absl::StrSplit(text, 'a')) {
    const std::vector<std::string> fields = absl::StrSplit(row, 'b');
    table.push_back(fields);
    for (size_t i = 0; i < fields.size(); ++i) {
      absl::StrAppend(&written, i == 0 ? "\"" : ",\"",
                      absl::StrReplaceAll(fields[i], {{"\"", "\"\""}}), "\"");
    }
    written += "\r\n";
  }
  CHECK(ReadCsv(written, 3, written.size()).fields == table);
}

void Fuzz(const uint8_t* data, size_t size) {
  if (size == 0) return;
  const std::string bytes(reinterpret_cast<const char*>(data) + 1, size - 1);
  const std::string dense = ToCsvAlphabet(bytes);
  // The first piece must be long enough to tell the encoding.
  const size_t piece_bytes = 16 + data[0];
  for (const std::string& text : {bytes, dense}) {
    CHECK(ReadCsv(text, piece_bytes, 200) ==
          ReadCsv(text, text.size() + 1, 200));
  }
  CheckOnlyBlankLinesAreLeftOut(dense);
  CheckRoundTrip(dense);
}

const FuzzTarget kTarget("csv_fuzz", Fuzz);

}  // namespace
}  // namespace trireme::csv_fuzz
