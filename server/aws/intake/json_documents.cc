#include "server/aws/intake/json_documents.h"

#include <algorithm>
#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "proto/common/text/json_scanner.h"
#include "proto/common/text/line_reader.h"
#include "proto/common/text/text_place.h"
#include "rapidjson/memorystream.h"
#include "rapidjson/reader.h"
#include "storage/base/errors.h"

namespace trireme {
namespace {

// One value, without recursion, from where the stream stands.
constexpr unsigned kOneValue = rapidjson::kParseStopWhenDoneFlag |
                               rapidjson::kParseIterativeFlag |
                               rapidjson::kParseValidateEncodingFlag |
                               rapidjson::kParseNumbersAsStringsFlag;

// How far documents were read.
struct Reading {
  size_t end = 0;               // Where it ended.
  const char* wrong = nullptr;  // Why it ended too early; null: it did not.
  size_t wrong_at = 0;
};

absl::Status Malformed(absl::string_view text, const Reading& reading) {
  return MakeError(ErrorReason::kInvalidArgument,
                   absl::StrCat("the body is not valid JSON: ", reading.wrong,
                                " at ", PlaceIn(text, reading.wrong_at)));
}

absl::Status MalformedArray(absl::string_view text, size_t at) {
  return MakeError(ErrorReason::kInvalidArgument,
                   absl::StrCat("the body starts with [ but is not a valid "
                                "JSON array: syntax error at ",
                                PlaceIn(text, at)));
}

bool IsBracket(char c) { return c == '{' || c == '['; }
bool IsLineEnd(char c) { return c == '\n' || c == '\r'; }

size_t SkipSpaces(absl::string_view text, size_t at) {
  return std::min(text.find_first_not_of(" \t", at), text.size());
}

// The object or array that begins at `begin`.
Reading ReadDocument(absl::string_view text, size_t begin) {
  JsonScanner scanner;
  size_t at = begin;
  const JsonScanner::Stop stop = scanner.Scan(text, &at);
  if (stop == JsonScanner::Stop::kEndOfValue) return {at};
  if (stop == JsonScanner::Stop::kMismatchedBracket)
    return {at, "mismatched bracket", at};
  if (!scanner.is_in_string()) return {at, "unclosed bracket", begin};
  return {scanner.string_begin(), "unterminated string",
          scanner.string_begin()};
}

// Documents from `begin` on, up to a line end behind one of them.
Reading ReadDocuments(absl::string_view text, size_t begin,
                      std::vector<absl::string_view>* documents) {
  for (;;) {
    const Reading one = ReadDocument(text, begin);
    if (one.wrong != nullptr) return one;
    documents->push_back(text.substr(begin, one.end - begin));
    begin = SkipSpaces(text, one.end);
    if (begin == text.size() || IsLineEnd(text[begin])) return {begin};
    if (!IsBracket(text[begin])) {
      return {begin, "unexpected text after an object or array", begin};
    }
  }
}

// Whether a line is the beginning of an array that goes on behind it. A log has
// lines like "[12:00] GET /", and "[12:00] {}".
bool IsOpenArray(absl::string_view text, size_t begin, size_t line_end) {
  return text[begin] == '[' && ReadDocument(text, begin).end > line_end;
}

}  // namespace

// The elements must be valid, and the parser that checks them also finds their
// ends, so this needs no JsonScanner.
absl::StatusOr<std::vector<absl::string_view>> SplitJsonArray(
    absl::string_view text) {
  rapidjson::MemoryStream in(text.data(), text.size());
  rapidjson::BaseReaderHandler<> ignore;
  rapidjson::Reader reader;
  std::vector<absl::string_view> elements;
  const auto take = [&](char expected) {
    rapidjson::SkipWhitespace(in);
    if (in.Peek() != expected) return false;
    in.Take();
    return true;
  };
  if (!take('[')) return MalformedArray(text, in.Tell());
  if (!take(']')) {
    do {
      rapidjson::SkipWhitespace(in);
      const size_t begin = in.Tell();
      if (!reader.Parse<kOneValue>(in, ignore)) {
        return MalformedArray(text, reader.GetErrorOffset());
      }
      elements.push_back(text.substr(begin, in.Tell() - begin));
    } while (take(','));
    if (!take(']')) return MalformedArray(text, in.Tell());
  }
  rapidjson::SkipWhitespace(in);
  if (in.Tell() != text.size()) return MalformedArray(text, in.Tell());
  return elements;
}

absl::StatusOr<std::vector<absl::string_view>> SplitJsonDocuments(
    absl::string_view text) {
  std::vector<absl::string_view> documents;
  Reading reading;
  for (;;) {
    const size_t begin =
        std::min(text.find_first_not_of(" \t\r\n", reading.end), text.size());
    if (begin == text.size()) return documents;
    reading = IsBracket(text[begin])
                  ? ReadDocuments(text, begin, &documents)
                  : Reading{begin, "expected an object or array", begin};
    if (reading.wrong != nullptr) return Malformed(text, reading);
  }
}

absl::StatusOr<std::vector<absl::string_view>> SplitJsonLines(
    absl::string_view text) {
  std::vector<absl::string_view> records;
  LineReader lines(text);
  size_t taken = 0;  // Up to here the text is in `records`.
  for (absl::string_view line; lines.Next(&line);) {
    const absl::string_view content = absl::StripLeadingAsciiWhitespace(line);
    if (content.empty()) continue;
    const auto begin = static_cast<size_t>(content.data() - text.data());
    if (begin < taken) continue;
    const size_t line_end = begin + content.size();
    if (content[0] != '{' && !IsOpenArray(text, begin, line_end)) {
      records.push_back(line);
      continue;
    }
    const size_t records_before = records.size();
    const Reading reading = ReadDocuments(text, begin, &records);
    if (reading.wrong != nullptr) return Malformed(text, reading);
    // Lines that an unclosed bracket joins were none.
    if (content[0] == '[' && !SplitJsonArray(records[records_before]).ok()) {
      return Malformed(text, {begin, "invalid array", begin});
    }
    // Alone in its line it is sent with the blanks around it.
    const bool is_line =
        reading.end <= line_end && records.size() == records_before + 1;
    if (is_line) records.back() = line;
    taken = reading.end;
  }
  return records;
}

}  // namespace trireme
