// Glue types and Firehose records of any bytes. A type survives being printed
// and parsed, an error appends nothing, and converting rows again leaves them
// unchanged. The first line of an input is the type of the column v, and the
// rest is the record. The same bytes also choose a valid type and a record.
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "proto/common/check.h"
#include "proto/common/text/utf8.h"
#include "server/delivery/parquet/column_list.h"
#include "server/delivery/parquet/row_encoding.h"
#include "tests/fuzz/fuzz_targets.h"
#include "tests/fuzz/input.h"

namespace trireme::hive_rows_fuzz {
namespace {

// Each simple type, with a value at one of its limits.
constexpr std::pair<const char*, const char*> kHiveSamples[] = {
    {"boolean", "True"},
    {"tinyint", "-128"},
    {"smallint", "+32767"},
    {"int", "2.147483647e9"},
    {"bigint", "9223372036854775807"},
    {"float", "3.4028235e38"},
    {"double", "-4.9e-324"},
    {"decimal(38,19)", "9999999999999999999.9999999999999999999"},
    {"string", "\\u0000é\\n"},
    {"varchar(3)", "Abc"},
    {"char(2)", "é "},
    {"binary", "AP9BXA=="},
    {"date", "0001-1-01"},
    {"date", "2932896"},
    {"timestamp", "9999-12-31T23:59:59.999999999+00:00"},
    {"timestamp", "1518033528123"},
    {"timestamp", "-62135596799.5"}};

std::string MutatedSample(std::string text, Input* input) {
  constexpr absl::string_view kAlphabet = "0123456789-+.:eETZ =";
  while (!input->Mostly(2)) {
    const size_t at = input->Below(text.size() + 1);
    const size_t removed = input->Below(3);
    const size_t added = input->Below(3);
    text.replace(at, removed, added, kAlphabet[input->Below(kAlphabet.size())]);
  }
  return text;
}

// A type and a value that nearly fits it.
std::pair<std::string, std::string> TypeAndValue(Input* input, int depth) {
  const auto& [simple, sample] =
      kHiveSamples[input->Below(std::size(kHiveSamples))];
  const std::string text = MutatedSample(sample, input);
  const uint64_t shape = depth == 0 ? 0 : input->Below(5);
  if (shape < 2)
    return {simple, input->Mostly(4) ? absl::StrCat("\"", text, "\"") : text};
  const auto [type, value] = TypeAndValue(input, depth - 1);
  if (shape == 2)
    return {absl::StrCat("array<", type, ">"),
            absl::StrCat("[null,", value, "]")};
  if (shape == 3) {
    return {absl::StrCat("struct<a_b:", type, ">"),
            absl::StrCat(R"({"x":1,"A.b":)", value, "}")};
  }
  return {absl::StrCat("map<", simple, ",", type, ">"),
          absl::StrCat("{\"", text, "\":", value, ",\"",
                       MutatedSample(sample, input), "\":null}")};
}

void CheckConversion(const std::string& type, const std::string& record) {
  absl::StatusOr<RowEncoder> table =
      RowEncoder::ForGlueTable({{"v", type}}, {.dots_to_underscores = true});
  if (!table.ok()) {
    CHECK(absl::IsInvalidArgument(table.status()));
    CHECK(IsUtf8(table.status().message()));
    return;
  }
  const std::string printed = TypeText(table->columns().fields().front());
  const absl::StatusOr<Column> parsed = ParseGlueType(printed);
  CHECK(parsed.ok() && TypeText(*parsed) == printed, printed);

  std::string rows;
  const absl::Status status = table->Append(record, &rows);
  if (!status.ok()) {
    CHECK(absl::IsDataLoss(status) || absl::IsInvalidArgument(status));
    CHECK(rows.empty() && IsUtf8(status.message()));
    return;
  }
  CHECK(absl::EndsWith(rows, "\n"));
  JsonTree tree;
  for (const absl::string_view row :
       absl::StrSplit(rows, '\n', absl::SkipEmpty()))
    CHECK(tree.Parse(row).ok(), rows);
  // Rows have binary values in DuckDB's form, which is not base64, and two
  // fields can match one key if a name has a dot.
  if (absl::StrContains(printed, "binary") || absl::StrContains(printed, "."))
    return;
  std::string again;
  CHECK(table->Append(rows, &again).ok() && again == rows, rows);
}

void Fuzz(const uint8_t* data, size_t size) {
  const std::pair<std::string, std::string> given =
      absl::StrSplit(Input(data, size).Rest(), absl::MaxSplits('\n', 1));
  CheckConversion(given.first, given.second);
  for (Input input(data, size); !input.empty();) {
    const auto [type, value] = TypeAndValue(&input, 3);
    CheckConversion(type, absl::StrCat(R"({"V":)", value, "}{}"));
  }
}

const FuzzTarget kTarget("hive_rows_fuzz", Fuzz);

}  // namespace
}  // namespace trireme::hive_rows_fuzz
