// The Avro rules of docs/guides/schemas.md#avro that go beyond the underlying
// types.
#include <string>

#include "absl/strings/str_cat.h"
#include "tests/unit/server/schemas/format_checks.h"

namespace trireme {
namespace {

using ::testing::HasSubstr;

class AvroRulesTest : public FormatTest {
 protected:
  AvroRulesTest() : FormatTest("AVRO") {}

  static std::string Record(const std::string& fields) {
    return absl::StrCat(R"({"type": "record", "name": "Order", "fields": [)",
                        fields, "]}");
  }
  static std::string WithDefault(const std::string& type,
                                 const std::string& value) {
    return Record(absl::StrCat(R"({"name": "note", "type": )", type,
                               R"(, "default": )", value, "}"));
  }
  static std::string Decimal(int precision, int scale) {
    return absl::StrCat(
        R"({"type": "bytes", "logicalType": "decimal", "precision": )",
        precision, R"(, "scale": )", scale, "}");
  }
  static std::string Logical(const char* type, const char* name) {
    return absl::StrCat(R"({"type": ")", type, R"(", "logicalType": ")", name,
                        "\"}");
  }
};

TEST_F(AvroRulesTest, ADecimalKeepsItsScale) {
  const auto order = [](const std::string& type) {
    return Record(absl::StrCat(R"({"name": "price", "type": )", type, "}"));
  };
  EXPECT_EQ(Upgrade(order(Decimal(9, 2)), order(Decimal(9, 4))),
            "Order.price was written as decimal(9, 2), and would be misread "
            "as decimal(9, 4)");
  EXPECT_THAT(Upgrade(order(Decimal(9, 2)),
                      order(absl::StrCat("[\"null\", ", Decimal(9, 4), "]"))),
              HasSubstr("misread as decimal(9, 4)"));
  ExpectWidens(Decimal(9, 2), Decimal(12, 2), "misread as decimal(9, 2)");
  EXPECT_THAT(Upgrade(Decimal(9, 2), R"("string")"),
              HasSubstr("misread as string"));
  EXPECT_THAT(Upgrade(R"("bytes")", Decimal(9, 2)),
              HasSubstr("written as bytes"));
}

TEST_F(AvroRulesTest, ATimeKeepsItsUnitAndZone) {
  const std::string millis = Logical("long", "timestamp-millis");
  for (const char* const other :
       {"timestamp-micros", "local-timestamp-millis", "time-micros"}) {
    EXPECT_THAT(Upgrade(millis, Logical("long", other)),
                HasSubstr(absl::StrCat("misread as ", other)));
  }
  EXPECT_THAT(Upgrade(Logical("int", "date"), millis),
              HasSubstr("written as date"));
  ExpectWidens(Logical("string", "uuid"), R"("string")", "misread as uuid");
}

TEST_F(AvroRulesTest, UnknownAndInvalidLogicalTypesAreIgnored) {
  ExpectEquivalent(Logical("long", "order-number"), R"("long")");
  ExpectEquivalent(Logical("string", "date"), R"("string")");
  ExpectEquivalent(Decimal(2, 3), R"("bytes")");
}

TEST_F(AvroRulesTest, ADefaultMustFitItsType) {
  EXPECT_EQ(Invalidity(WithDefault(R"("string")", "null")),
            "the definition is not a valid Avro schema: the default of "
            "Order.note is null, which does not fit its type, string");
  const struct {
    const char* type;
    const char* fits;
    const char* misfits;
  } cases[] = {{R"("int")", "-2147483648", "2147483648"},
               {R"("long")", "9223372036854775807", "1.5"},
               {R"("double")", R"("NaN")", R"("1.5")"},
               {R"("boolean")", "false", "0"},
               {R"(["null", "string"])", "null", "7"},
               {R"({"type": "array", "items": "int"})", "[1]", R"([1, "2"])"},
               {R"({"type": "map", "values": "int"})", "{}", "[]"},
               {R"({"type": "enum", "name": "E", "symbols": ["A"]})", R"("A")",
                R"("B")"},
               {R"({"type": "fixed", "name": "F", "size": 2})",
                R"("\u00ff\u0000")", R"("abc")"},
               {R"({"type": "record", "name": "R",
           "fields": [{"name": "a", "type": "int"}]})",
                R"({"a": 1})", "{}"}};
  for (const auto& one : cases) {
    EXPECT_EQ(Invalidity(WithDefault(one.type, one.fits)), "") << one.type;
    EXPECT_THAT(Invalidity(WithDefault(one.type, one.misfits)),
                HasSubstr("does not fit"))
        << one.type;
  }
}

TEST_F(AvroRulesTest, EnumSymbolsAndDefaultsAreChecked) {
  const auto state = [](const char* rest) {
    return absl::StrCat(R"({"type": "enum", "name": "State", "symbols": )",
                        rest, "}");
  };
  EXPECT_THAT(Invalidity(state(R"(["A", "A"])")), HasSubstr("listed twice"));
  EXPECT_THAT(Invalidity(state(R"(["a-b"])")), HasSubstr("not a valid name"));
  EXPECT_THAT(Invalidity(state(R"(["A"], "default": "B")")),
              HasSubstr("not one of its symbols"));
  EXPECT_EQ(Upgrade(state(R"(["A", "B"])"), state(R"(["A"], "default": "A")")),
            "");
}

TEST_F(AvroRulesTest, AUnionIsReadWithTheBranchThatADecoderPicks) {
  EXPECT_THAT(
      Upgrade(Logical("long", "timestamp-millis"),
              absl::StrCat(R"(["null", )", Logical("long", "timestamp-micros"),
                           R"(, "double"])")),
      HasSubstr("misread as timestamp-micros"));
  EXPECT_EQ(Upgrade(R"("int")", R"(["null", "double"])"), "");
}

TEST_F(AvroRulesTest, AStoredVersionWithAnInvalidDefaultCanBeCorrected) {
  const std::string stored = WithDefault(R"("string")", "null");
  EXPECT_EQ(Upgrade(stored, WithDefault(R"(["null", "string"])", "null")), "");
  // The invalid default cannot stand in for a missing field.
  EXPECT_THAT(format_.CheckReads(stored, Record("")).message(),
              HasSubstr("has no default"));
}

}  // namespace
}  // namespace trireme
