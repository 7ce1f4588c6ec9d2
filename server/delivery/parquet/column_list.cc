#include "server/delivery/parquet/column_list.h"

#include <cstddef>
#include <iterator>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/strip.h"
#include "proto/common/text/utf8.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

// In the order of Column::Type.
constexpr absl::string_view kTypeNames[] = {
    "boolean", "int",    "bigint",    "double",      "decimal",
    "string",  "date",   "timestamp", "timestamptz", "json",
    "array",   "map",    "struct",    "tinyint",     "smallint",
    "float",   "binary", "varchar",   "char"};
// Hive's limits and defaults.
constexpr int kVarcharLengthMax = 65'535;
constexpr int kCharLengthMax = 255;
constexpr int kDefaultDecimalDigits = 10;
constexpr size_t kQuotedBytesMax = 30;

bool IsWordCharacter(char c) {
  const auto byte = static_cast<unsigned char>(c);
  return absl::ascii_isalnum(byte) || c == '_' || !absl::ascii_isascii(byte);
}

bool IsNestedType(Column::Type type) {
  return type == Column::Type::kArray || type == Column::Type::kMap ||
         type == Column::Type::kStruct;
}

class ColumnListParser {
 public:
  enum class Dialect { kChannel, kGlue };

  ColumnListParser(absl::string_view text, Dialect dialect)
      : is_glue_(dialect == Dialect::kGlue), rest_(text) {}

  absl::StatusOr<Column> ParseAll() {
    Column columns;
    if (IsAtEnd()) return columns;
    RETURN_IF_ERROR(ParseFields(0, &columns));
    if (!IsAtEnd()) return Expected("a comma");
    return columns;
  }

  absl::StatusOr<Column> ParseOneType() {
    ASSIGN_OR_RETURN(Column column, ParseType(1));
    if (!IsAtEnd()) return Expected("the end of the type");
    return column;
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
        is_glue_ ? "" : "invalid column list: ", "expected ", what,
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
      // Glue's crawlers do not quote names such as detail-type.
      const absl::string_view word =
          is_glue_ ? absl::StripTrailingAsciiWhitespace(
                         rest_.substr(0, rest_.find_first_of(":,<>")))
                   : PeekWord();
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

  absl::Status ParseGlueFields(int depth, Column* parent) {
    do {
      ASSIGN_OR_RETURN(const std::string name, ParseName());
      RETURN_IF_ERROR(Require(":"));
      ASSIGN_OR_RETURN(Column column, ParseType(depth + 1));
      RETURN_IF_ERROR(AddGlueColumn(name, std::move(column), parent));
    } while (Take(","));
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
    if (is_glue_ && (IsAtEnd() || rest_.front() != '('))
      return Column::Decimal(kDefaultDecimalDigits, 0);
    RETURN_IF_ERROR(Require("("));
    ASSIGN_OR_RETURN(const int precision,
                     ParseNumber("a precision", 1, kDecimalDigitsMax));
    if (is_glue_ && Take(")")) return Column::Decimal(precision, 0);
    RETURN_IF_ERROR(Require(","));
    ASSIGN_OR_RETURN(const int scale, ParseNumber("a scale", 0, precision));
    RETURN_IF_ERROR(Require(")"));
    return Column::Decimal(precision, scale);
  }

  absl::StatusOr<Column> ParseLength(Column::Type type) {
    const int max =
        type == Column::Type::kChar ? kCharLengthMax : kVarcharLengthMax;
    RETURN_IF_ERROR(Require("("));
    ASSIGN_OR_RETURN(const int length, ParseNumber("a length", 1, max));
    RETURN_IF_ERROR(Require(")"));
    return Column::Text(type, length);
  }

  absl::StatusOr<Column> ParseMap(int depth) {
    Column key(Column::Type::kString);
    if (is_glue_) {
      ASSIGN_OR_RETURN(const Column::Type type, PeekType());
      if (IsNestedType(type)) return Expected("a simple type for the keys");
      ASSIGN_OR_RETURN(key, ParseType(depth + 1));
    } else {
      RETURN_IF_ERROR(Require("string"));
    }
    RETURN_IF_ERROR(Require(","));
    ASSIGN_OR_RETURN(Column element, ParseType(depth + 1));
    return Column::Map(std::move(key), std::move(element));
  }

  absl::StatusOr<Column::Type> PeekType() {
    const std::string word = absl::AsciiStrToLower(PeekWord());
    if (is_glue_ && word == "integer") return Column::Type::kInt;
    std::vector<absl::string_view> names;
    for (size_t i = 0; i < std::size(kTypeNames); ++i) {
      const auto type = static_cast<Column::Type>(i);
      const bool is_only_for_channels =
          type == Column::Type::kTimestampTz || type == Column::Type::kJson;
      if (is_glue_ ? is_only_for_channels : type > Column::Type::kStruct)
        continue;
      if (word == kTypeNames[i]) return type;
      names.push_back(kTypeNames[i]);
    }
    return Expected(
        absl::StrCat("one of the types ", absl::StrJoin(names, ", ")));
  }

  absl::StatusOr<Column> ParseType(int depth) {
    if (++count_ > kColumnsMax)
      return Expected(absl::StrCat("no more than ", kColumnsMax, " columns"));
    ASSIGN_OR_RETURN(const Column::Type type, PeekType());
    if (IsNestedType(type) && depth >= kColumnDepthMax) {
      return Expected(absl::StrCat("a simple type (the nesting limit is ",
                                   kColumnDepthMax, " levels)"));
    }
    rest_.remove_prefix(PeekWord().size());
    if (type == Column::Type::kDecimal) return ParseDecimal();
    if (type == Column::Type::kVarchar || type == Column::Type::kChar)
      return ParseLength(type);
    Column column(type);
    if (!IsNestedType(type)) return column;
    RETURN_IF_ERROR(Require("<"));
    if (type == Column::Type::kMap) {
      ASSIGN_OR_RETURN(column, ParseMap(depth));
    } else if (type == Column::Type::kStruct) {
      RETURN_IF_ERROR(is_glue_ ? ParseGlueFields(depth, &column)
                               : ParseFields(depth, &column));
    } else {
      ASSIGN_OR_RETURN(Column element, ParseType(depth + 1));
      column = Column::Of(type, std::move(element));
    }
    RETURN_IF_ERROR(Require(">"));
    return column;
  }

  const bool is_glue_;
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
  return ColumnListParser(text, ColumnListParser::Dialect::kChannel).ParseAll();
}

absl::StatusOr<Column> ParseGlueType(absl::string_view text) {
  if (!IsUtf8(text)) return absl::InvalidArgumentError("it is not UTF-8 text");
  return ColumnListParser(text, ColumnListParser::Dialect::kGlue)
      .ParseOneType();
}

absl::Status AddGlueColumn(absl::string_view name, Column column,
                           Column* parent) {
  if (name.empty() || !IsUtf8(name) ||
      absl::c_any_of(name, absl::ascii_iscntrl)) {
    return absl::InvalidArgumentError(absl::StrCat(
        "the name '", absl::CEscape(name.substr(0, kQuotedBytesMax)),
        "' is not valid; use nonempty UTF-8 text without control characters"));
  }
  if (parent->AddVerbatim(name, std::move(column))) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("the name '", name,
                   "' appears twice; names must differ in more than case"));
}

std::string ToColumnList(const Column& columns) {
  return FieldList(columns, " ", ", ");
}

std::string TypeText(const Column& column) {
  switch (column.type()) {
    case Column::Type::kDecimal:
      return absl::StrCat("decimal(", column.precision(), ",", column.scale(),
                          ")");
    case Column::Type::kVarchar:
      return absl::StrCat("varchar(", column.length(), ")");
    case Column::Type::kChar:
      return absl::StrCat("char(", column.length(), ")");
    case Column::Type::kArray:
      return absl::StrCat("array<", TypeText(column.element()), ">");
    case Column::Type::kMap:
      return absl::StrCat("map<", TypeText(column.key()), ",",
                          TypeText(column.element()), ">");
    case Column::Type::kStruct:
      return absl::StrCat("struct<", FieldList(column, ":", ","), ">");
    default:
      return std::string(kTypeNames[static_cast<size_t>(column.type())]);
  }
}

}  // namespace trireme
