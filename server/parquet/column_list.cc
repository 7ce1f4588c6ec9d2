#include "server/parquet/column_list.h"

#include <cstddef>
#include <iterator>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/strip.h"
#include "storage/base/status_macros.h"
#include "storage/text/utf8.h"

namespace trireme {
namespace {

// In the order of Column::Type.
constexpr absl::string_view kTypeNames[] = {
    "boolean",   "int",         "bigint", "double", "decimal", "string", "date",
    "timestamp", "timestamptz", "json",   "array",  "map",     "struct"};
constexpr size_t kQuotedBytesMax = 30;

bool IsWordCharacter(char c) {
  const auto byte = static_cast<unsigned char>(c);
  return absl::ascii_isalnum(byte) || c == '_' || !absl::ascii_isascii(byte);
}

class ColumnListParser {
 public:
  explicit ColumnListParser(absl::string_view text) : rest_(text) {}

  absl::StatusOr<Column> ParseAll() {
    Column columns;
    if (IsAtEnd()) return columns;
    RETURN_IF_ERROR(ParseFields(0, &columns));
    if (!IsAtEnd()) return Expected("a comma");
    return columns;
  }

 private:
  bool IsAtEnd() {
    rest_ = absl::StripLeadingAsciiWhitespace(rest_);
    return rest_.empty();
  }
  bool Take(absl::string_view token) {
    return !IsAtEnd() && absl::ConsumePrefix(&rest_, token);
  }
  absl::Status Require(absl::string_view token) {
    return Take(token) ? absl::OkStatus()
                       : Expected(absl::StrCat("'", token, "'"));
  }
  absl::Status Expected(absl::string_view what) const {
    return absl::InvalidArgumentError(absl::StrCat(
        "invalid column list: expected ", what,
        rest_.empty()
            ? " at the end"
            : absl::StrCat(" at '", Utf8Prefix(rest_, kQuotedBytesMax), "'")));
  }
  absl::string_view PeekWord() {
    size_t bytes = 0;
    if (IsAtEnd()) return "";
    while (bytes < rest_.size() && IsWordCharacter(rest_[bytes])) ++bytes;
    return rest_.substr(0, bytes);
  }

  absl::StatusOr<std::string> ParseName() {
    if (!Take("`")) {
      const absl::string_view word = PeekWord();
      if (word.empty()) return Expected("a name");
      rest_.remove_prefix(word.size());
      return std::string(word);
    }
    // A backtick in a quoted name is doubled.
    for (std::string name;; name.push_back('`')) {
      const size_t end = rest_.find('`');
      if (end == absl::string_view::npos) return Expected("a closing backtick");
      absl::StrAppend(&name, rest_.substr(0, end));
      rest_.remove_prefix(end + 1);
      if (!absl::ConsumePrefix(&rest_, "`")) return name;
    }
  }

  absl::Status ParseFields(int depth, Column* parent) {
    do {
      ASSIGN_OR_RETURN(const std::string name, ParseName());
      if (parent->Find(name) != nullptr) {
        return absl::InvalidArgumentError(absl::StrCat(
            "invalid column list: column '", name, "' appears twice"));
      }
      Take(":");
      ASSIGN_OR_RETURN(Column column, ParseType(depth + 1));
      parent->Add(name, std::move(column));
    } while (Take(",") && !IsAtEnd());
    return absl::OkStatus();
  }

  absl::StatusOr<int> ParseNumber(absl::string_view what, int min, int max) {
    const absl::string_view word = PeekWord();
    int value = 0;
    if (!absl::SimpleAtoi(word, &value) || value < min || value > max)
      return Expected(absl::StrCat(what, " from ", min, " to ", max));
    rest_.remove_prefix(word.size());
    return value;
  }

  absl::StatusOr<Column> ParseDecimal() {
    RETURN_IF_ERROR(Require("("));
    ASSIGN_OR_RETURN(const int precision,
                     ParseNumber("a precision", 1, kDecimalDigitsMax));
    RETURN_IF_ERROR(Require(","));
    ASSIGN_OR_RETURN(const int scale, ParseNumber("a scale", 0, precision));
    RETURN_IF_ERROR(Require(")"));
    return Column::Decimal(precision, scale);
  }

  absl::StatusOr<Column> ParseType(int depth) {
    if (++count_ > kColumnsMax)
      return Expected(absl::StrCat("no more than ", kColumnsMax, " columns"));
    const std::string word = absl::AsciiStrToLower(PeekWord());
    const auto* const found = absl::c_find(kTypeNames, word);
    if (found == std::end(kTypeNames)) {
      return Expected(
          absl::StrCat("one of the types ", absl::StrJoin(kTypeNames, ", ")));
    }
    const auto type = static_cast<Column::Type>(found - kTypeNames);
    if (type >= Column::Type::kArray && depth >= kColumnDepthMax) {
      return Expected(absl::StrCat("a simple type (the nesting limit is ",
                                   kColumnDepthMax, " levels)"));
    }
    rest_.remove_prefix(word.size());
    if (type == Column::Type::kDecimal) return ParseDecimal();
    Column column(type);
    if (type < Column::Type::kArray) return column;
    RETURN_IF_ERROR(Require("<"));
    if (type == Column::Type::kMap) {
      RETURN_IF_ERROR(Require("string"));
      RETURN_IF_ERROR(Require(","));
    }
    if (type == Column::Type::kStruct) {
      RETURN_IF_ERROR(ParseFields(depth, &column));
    } else {
      ASSIGN_OR_RETURN(Column element, ParseType(depth + 1));
      column = Column::Of(type, std::move(element));
    }
    RETURN_IF_ERROR(Require(">"));
    return column;
  }

  absl::string_view rest_;
  size_t count_ = 0;
};

std::string FieldList(const Column& parent, absl::string_view before_type,
                      absl::string_view separator) {
  std::vector<std::string> fields;
  for (const Column& column : parent.fields()) {
    const std::string& field = column.field();
    const std::string name =
        !field.empty() && absl::c_all_of(field, IsWordCharacter)
            ? field
            : absl::StrCat("`", absl::StrReplaceAll(field, {{"`", "``"}}), "`");
    fields.push_back(absl::StrCat(name, before_type, TypeText(column)));
  }
  return absl::StrJoin(fields, separator);
}

}  // namespace

absl::StatusOr<Column> ParseColumnList(absl::string_view text) {
  if (!IsUtf8(text))
    return absl::InvalidArgumentError(
        "invalid column list: it is not UTF-8 text");
  return ColumnListParser(text).ParseAll();
}

std::string ToColumnList(const Column& columns) {
  return FieldList(columns, " ", ", ");
}

std::string TypeText(const Column& column) {
  switch (column.type()) {
    case Column::Type::kDecimal:
      return absl::StrCat("decimal(", column.precision(), ",", column.scale(),
                          ")");
    case Column::Type::kArray:
      return absl::StrCat("array<", TypeText(column.element()), ">");
    case Column::Type::kMap:
      return absl::StrCat("map<string,", TypeText(column.element()), ">");
    case Column::Type::kStruct:
      return absl::StrCat("struct<", FieldList(column, ":", ","), ">");
    default:
      return std::string(kTypeNames[static_cast<size_t>(column.type())]);
  }
}

}  // namespace trireme
