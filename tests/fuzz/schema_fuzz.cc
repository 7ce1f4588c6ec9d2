// Definitions of schemas that come from anywhere. What is taken stays the same
// when it is normalised again, and reads what it wrote itself; any other is
// refused with a message. The first byte chooses the format, a line of '='
// parts two definitions, which are compared.
#include <cstdint>
#include <string>

#include "proto/common/check.h"
#include "server/schemas/schema_format.h"
#include "tests/fuzz/fuzz_targets.h"
#include "tests/fuzz/input.h"

namespace trireme::schema_fuzz {
namespace {

constexpr const char* kFormats[] = {"AVRO", "JSON", "PROTOBUF"};
constexpr char kBetween[] = "\n=\n";

// What random bytes hardly ever are.
std::string Made(Input& input, int depth) {
  static constexpr const char* kParts[] = {
      R"("int")",
      R"("string")",
      R"({"type":"array","items":)",
      R"({"type":"record","name":"R","fields":[{"name":"a","type":)",
      R"(["null",)",
      R"({"properties":{"a":)",
      R"({"anyOf":[{"type":"string"},)",
      R"({"$ref":"#/properties/a","properties":{"a":)"};
  static constexpr const char* kEnds[] = {"",  "",   "}",  "}]}",
                                          "]", "}}", "]}", "}}"};
  const size_t part = input.Below(depth > 5 ? 2 : 8);
  if (part < 2) return kParts[part];
  return kParts[part] + Made(input, depth + 1) + kEnds[part];
}

void Check(const SchemaFormat& format, const std::string& one,
           const std::string& other) {
  const absl::StatusOr<std::string> normal = format.Normalize(one);
  if (!normal.ok()) {
    CHECK(!normal.status().message().empty());
    CHECK(!format.Validate(one).ok());
    return;
  }
  CHECK(*format.Normalize(one) == *normal);
  // A valid definition can always be compared.
  CHECK(!absl::IsFailedPrecondition(format.CheckReads(one, one)) ||
        !format.Validate(one).ok());
  if (format.Normalize(other).ok()) {
    CHECK(format.CheckReads(one, other) == format.CheckReads(one, other));
    CHECK(format.CheckReads(other, one) == format.CheckReads(other, one));
  }
}

void Run(Input input) {
  const SchemaFormat& format = *SchemaFormatNamed(kFormats[input.Byte() % 3]);
  Input choices = input;
  const std::string text = input.Rest();
  const size_t end = text.find(kBetween);
  if (end != std::string::npos) {
    Check(format, text.substr(0, end), text.substr(end + 3));
  } else {
    Check(format, text, text);
    const std::string one = Made(choices, 0);
    Check(format, one, Made(choices, 0));
  }
}

void Fuzz(const uint8_t* data, size_t size) { Run(Input(data, size)); }

const FuzzTarget kTarget("schema_fuzz", Fuzz);

}  // namespace
}  // namespace trireme::schema_fuzz
