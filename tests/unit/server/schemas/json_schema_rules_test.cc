// The rules of docs/guides/schemas.md#json-schema.
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "tests/unit/server/schemas/format_checks.h"

namespace trireme {
namespace {

using ::testing::HasSubstr;

class JsonSchemaRulesTest : public FormatTest {
 protected:
  JsonSchemaRulesTest() : FormatTest("JSON") {}

  static std::string Closed(const std::string& properties,
                            const std::string& more = "") {
    return absl::StrCat(
        R"({"type": "object", "additionalProperties": false, "properties": {)",
        properties, "}", more, "}");
  }
  // Replaces each % in `schema`.
  static std::string With(const char* schema, const std::string& part) {
    return absl::StrReplaceAll(schema, {{"%", part}});
  }
};

TEST_F(JsonSchemaRulesTest, AClosedObjectCanGetNewVersions) {
  const std::string id = R"("id": {"type": "integer"})";
  ExpectEquivalent(Closed(id), Closed(id, R"(, "description": "An order.")"));
  ExpectWidens(Closed(id), Closed(id + R"(, "note": {"type": "string"})"),
               "$.note may be present, but the reader forbids it");
  ExpectWidens(Closed(id), Closed(R"("id": {"type": ["integer", "null"]})"),
               "$.id may be null");
  ExpectWidens(Closed(id), R"({"type": "object"})", "$.id may be an object");
  ExpectWidens(Closed("\"a\": " + Closed(id)),
               Closed("\"a\": " + Closed(id + R"(, "b": {})")), "$.a.b ");
}

TEST_F(JsonSchemaRulesTest, AChangeBehindAReferenceIsFound) {
  for (const char* const use :
       {R"("allOf": [{"$ref": "#/definitions/id"}])",
        R"("anyOf": [{"$ref": "#/definitions/id"}, {"type": "null"}])",
        R"("patternProperties": {"^a": {"$ref": "#/definitions/id"}})",
        R"("items": [{"$ref": "#/definitions/id"}])",
        R"("contains": {"$ref": "#/definitions/id"})",
        R"("not": {"$ref": "#/definitions/id"})",
        R"("if": {"minimum": 1}, "then": {"$ref": "#/definitions/id"})",
        R"("dependencies": {"a": {"additionalProperties":
                                   {"$ref": "#/definitions/id"}}})"}) {
    const auto schema = [use](const char* id) {
      return absl::StrCat("{", use, R"(, "definitions": {"id": )", id, "}}");
    };
    const std::string integer = schema(R"({"type": "integer"})");
    EXPECT_NE(Upgrade(integer, schema(R"({"type": "string"})")), "") << use;
    ExpectEquivalent(integer, schema(R"({"type": "integer", "title": "ID"})"));
  }
}

TEST_F(JsonSchemaRulesTest, AllFormsOfLocalReferencesAreResolved) {
  for (const char* const schema :
       {R"({"$ref": "#/$defs/a~1b", "$defs": {"a/b": {"type": "%"}}})",
        R"({"$ref": "#id", "$defs": {"a": {"$anchor": "id", "type": "%"}}})",
        R"({"$id": "https://shop.test/a/order", "$ref": "../id",
            "$defs": {"a": {"$id": "/id", "type": "%"}}})"}) {
    ExpectWidens(With(schema, "integer"), With(schema, "number"),
                 "$ may be a fractional number");
  }
}

TEST_F(JsonSchemaRulesTest, AnExternalReferenceMustStayTheSame) {
  const char* const schema = R"({"properties": {"a": {"$ref": "%.json"}}})";
  EXPECT_EQ(Upgrade(With(schema, "money"), With(schema, "money")), "");
  EXPECT_THAT(Upgrade(With(schema, "money"), With(schema, "price")),
              HasSubstr("the reader uses a reference to price.json"));
}

TEST_F(JsonSchemaRulesTest, ADynamicReferenceWithTwoTargetsIsNotGuessed) {
  const char* const schema = R"({"$id": "https://shop.test/a", "$ref": "list",
      "$defs": {"item": {"$dynamicAnchor": "T", "type": "%"},
                "list": {"$id": "list", "items": {"$dynamicRef": "#T"},
                         "$defs": {"any": {"$dynamicAnchor": "T"}}}}})";
  EXPECT_THAT(Upgrade(With(schema, "string"), With(schema, "integer")),
              HasSubstr("a dynamic reference"));
}

TEST_F(JsonSchemaRulesTest, KeywordsNextToAReferenceCountFromDraft2019) {
  const char* const schema = R"({"$schema": "http://json-schema.org/%/schema",
      "$ref": "#/definitions/a", "maximum": 5, "definitions": {"a": {}}})";
  EXPECT_THAT(Upgrade(With(schema, "draft-07"), R"({"maximum": 5})"),
              HasSubstr("maximum of 5"));
  EXPECT_EQ(Upgrade(With(schema, "draft/2019-09"), R"({"maximum": 5})"), "");
}

TEST_F(JsonSchemaRulesTest, NumbersAndStringsMayOnlyWiden) {
  ExpectWidens(R"({"exclusiveMinimum": 0})", R"({"minimum": 0})",
               "exclusiveMinimum of 0");
  ExpectWidens(R"({"maximum": 3, "exclusiveMaximum": true})",
               R"({"maximum": 3})", "exclusiveMaximum of 3");
  ExpectWidens(R"({"maximum": 9007199254740992})",
               R"({"maximum": 9007199254740993})", "of 9007199254740992");
  ExpectEquivalent(R"({"type": "integer", "exclusiveMinimum": 0})",
                   R"({"type": "integer", "minimum": 1})");
  ExpectWidens(R"({"multipleOf": 0.1})", R"({"multipleOf": 0.01})",
               "multipleOf of 0.1");
  ExpectWidens(R"({"maxLength": 3})", R"({"maxLength": 4})", "maxLength of 3");
  ExpectWidens(R"({"pattern": "^a"})", "{}", "pattern \"^a\"");
  ExpectWidens(R"({"format": "email"})", "{}", "format \"email\"");
}

TEST_F(JsonSchemaRulesTest, ListedValuesAreCheckedOneByOne) {
  EXPECT_EQ(Upgrade(R"({"enum": ["ab", "ac"]})",
                    R"({"type": "string", "pattern": "^a", "maxLength": 2})"),
            "");
  EXPECT_EQ(Upgrade(R"({"enum": ["a", 1]})", R"({"type": "string"})"),
            "$ may be 1, which the reader does not allow");
  ExpectEquivalent(R"({"const": 1.0})", R"({"enum": [1]})");
}

TEST_F(JsonSchemaRulesTest, ArraysAreComparedByPosition) {
  ExpectWidens(R"({"items": [{"type": "string"}], "additionalItems": false})",
               R"({"items": [{"type": "string"}, {"type": "null"}],
                   "additionalItems": false})",
               "$[1] may be null");
  ExpectWidens(R"({"prefixItems": [{}, {"type": "null"}]})",
               R"({"prefixItems": [{}]})", "$[1] may be an object");
  ExpectWidens(R"({"uniqueItems": true})", R"({"uniqueItems": false})",
               "uniqueItems");
}

TEST_F(JsonSchemaRulesTest, ANewBranchOfOneOfMustNotOverlap) {
  const char* const schema = R"({"oneOf": [{"type": "integer"}, %]})";
  ExpectWidens(With(schema, R"({"type": "null"})"),
               With(schema, R"({"type": "null"}, {"type": "string"})"),
               "$ may be a string");
  EXPECT_THAT(Upgrade(With(schema, R"({"type": "null"})"),
                      With(schema, R"({"type": "null"}, {"type": "number"})")),
              HasSubstr("may match both branch 0 and branch 2"));
  const auto event = [](const char* kind) {
    return With(R"({"type": "object", "required": ["kind"],
                    "properties": {"kind": {"const": "%"}}})",
                kind);
  };
  EXPECT_EQ(Upgrade(With(schema, event("paid")),
                    With(schema, event("paid") + "," + event("sent"))),
            "");
}

TEST_F(JsonSchemaRulesTest, NegationsAndDependenciesAreCompared) {
  ExpectWidens(R"({"not": {"type": "number"}})",
               R"({"not": {"type": "integer"}})", "`not`");
  ExpectWidens(R"({"dependentRequired": {"card": ["name", "zip"]}})",
               R"({"dependencies": {"card": ["name"]}})",
               "$.zip may be missing, but is required (when card is present)");
}

TEST_F(JsonSchemaRulesTest, UnevaluatedPropertiesCloseAnObject) {
  const char* const schema =
      R"({"allOf": [{"properties": {%}}], "unevaluatedProperties": false})";
  ExpectWidens(With(schema, R"("a": {})"), With(schema, R"("a": {}, "b": {})"),
               "$.b may be present");
}

TEST_F(JsonSchemaRulesTest, ANewPropertyIsAssumedAbsentOnlyIfNothingAllowsIt) {
  const std::string after =
      R"({"properties": {"id": {}, "note": {"type": "string"}}})";
  const char* const before = R"({"properties": {"id": {}}%})";
  EXPECT_EQ(Upgrade(With(before, ""), after), "");
  for (const char* const allows :
       {R"(, "additionalProperties": true)", R"(, "required": ["note"])",
        R"(, "patternProperties": {"^n": {"type": "integer"}})",
        R"(, "anyOf": [{"properties": {"note": {"type": "null"}}}, {}])"}) {
    EXPECT_THAT(Upgrade(With(before, allows), after), HasSubstr("$.note may"))
        << allows;
  }
  EXPECT_THAT(Upgrade(R"({"type": "object"})", after), HasSubstr("$.note may"));
}

TEST_F(JsonSchemaRulesTest, InvalidKeywordsAreNamedWithTheirLocation) {
  EXPECT_EQ(
      Invalidity(R"({"properties": {"a": {"minLength": "3"}}})"),
      "the definition is not a valid JSON Schema: #/properties/a/minLength "
      "must be an integer of at least 0, not \"3\"");
  EXPECT_THAT(Invalidity(R"({"items": {"type": "text"}})"),
              HasSubstr("#/items/type must be object, array"));
  EXPECT_THAT(Invalidity("[]"), HasSubstr("# must be an object"));
  EXPECT_THAT(Invalidity(R"({"$ref": "#/definitions/a"})"),
              HasSubstr("#/definitions/a is the target of a reference"));
  EXPECT_THAT(Invalidity(R"({"allOf": [{"$ref": "#"}]})"), HasSubstr("cycle"));
}

TEST_F(JsonSchemaRulesTest, AStoredVersionWithInvalidKeywordsCanBeCorrected) {
  const char* const schema = R"({"properties": {"a": {%}}})";
  const std::string stored =
      With(schema, R"("type": "string", "required": true, "anyOf": 1)");
  const std::string corrected = With(schema, R"("type": "string")");
  EXPECT_NE(Invalidity(stored), "");
  EXPECT_EQ(Upgrade(stored, corrected), "");
  EXPECT_TRUE(format_.CheckReads(stored, corrected).ok());
  EXPECT_THAT(Upgrade(stored, With(schema, R"("type": "null")")),
              HasSubstr("$.a may be a string"));
}

TEST_F(JsonSchemaRulesTest, AComparisonThatWouldNotEndIsRejected) {
  // The reader is satisfied only after all 2^40 cases are taken apart.
  std::string choices;
  for (int i = 0; i < 40; ++i) {
    absl::StrAppend(&choices, R"({"anyOf": [{"required": ["a)", i,
                    R"("]}, {"required": ["b)", i, R"("]}]},)");
  }
  const std::string writer = absl::StrCat(
      R"({"type": "object", "allOf": [)", choices,
      R"({"anyOf": [{"required": ["x", "y"]}, {"required": ["x", "z"]}]}]})");
  EXPECT_THAT(
      Upgrade(writer, R"({"required": ["x"]})"),
      HasSubstr("too complex to compare within 5000000 steps and 500 "
                "levels; it remains unclear whether $.x may be missing"));
}

TEST_F(JsonSchemaRulesTest, BracketsInStringsDoNotCountAsNesting) {
  const auto nested = [](size_t depth, const std::string& inner) {
    return absl::StrCat(R"({"default": )", std::string(depth - 1, '['), inner,
                        std::string(depth - 1, ']'), "}");
  };
  EXPECT_EQ(Invalidity(nested(200, R"("\"[[[")")), "");
  EXPECT_THAT(Invalidity(nested(200, R"("]]]\\", [1])")),
              HasSubstr("nested more than 200 levels deep"));
}

}  // namespace
}  // namespace trireme
