// Which schemas read what others wrote.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "absl/strings/str_cat.h"
#include "server/schemas/schema_compatibility.h"
#include "server/schemas/schema_format.h"

namespace trireme {
namespace {

using ::testing::HasSubstr;

// "" or what is in the way.
std::string Problem(const char* format, const std::string& reader,
                    const std::string& writer) {
  return std::string(
      SchemaFormatNamed(format)->CheckReads(reader, writer).message());
}
std::string NormalOf(const char* format, const std::string& definition) {
  const absl::Status valid = SchemaFormatNamed(format)->Validate(definition);
  if (!valid.ok()) return std::string(valid.message());
  return SchemaFormatNamed(format)->Normalize(definition).value();
}

std::string Avro(const std::string& fields) {
  return absl::StrCat(R"({"type": "record", "name": "shop.Order", "fields": [)",
                      fields, "]}");
}
constexpr char kIdField[] = R"({"name": "id", "type": "int"})";

TEST(AvroFormatTest, FieldsComeAndGoWithDefaults) {
  const std::string with_default = absl::StrCat(
      kIdField, R"(, {"name": "note", "type": "string", "default": ""})");
  const std::string without =
      absl::StrCat(kIdField, R"(, {"name": "note", "type": "string"})");
  EXPECT_EQ(Problem("AVRO", Avro(with_default), Avro(kIdField)), "");
  EXPECT_EQ(Problem("AVRO", Avro(kIdField), Avro(without)), "");
  EXPECT_EQ(Problem("AVRO", Avro(without), Avro(kIdField)),
            "Order.note is missing from the writer's schema, and has no "
            "default in the reader's");
  EXPECT_EQ(
      Problem("AVRO",
              Avro(R"({"name": "key", "aliases": ["id"], "type": "int"})"),
              Avro(kIdField)),
      "");
}

TEST(AvroFormatTest, TypesAreWidenedNotNarrowed) {
  const auto field = [](const std::string& type) {
    return Avro(absl::StrCat(R"({"name": "id", "type": )", type, "}"));
  };
  EXPECT_EQ(Problem("AVRO", field(R"("long")"), field(R"("int")")), "");
  EXPECT_EQ(Problem("AVRO", field(R"("int")"), field(R"("long")")),
            "Order.id was written as long, which cannot be read as int");
  EXPECT_EQ(Problem("AVRO", field(R"(["null", "long"])"), field(R"("int")")),
            "");
  EXPECT_THAT(Problem("AVRO", field(R"("int")"), field(R"(["null", "int"])")),
              HasSubstr("was written as null"));
  const auto list = [&](const std::string& items) {
    return field(absl::StrCat(R"({"type": "array", "items": )", items, "}"));
  };
  EXPECT_EQ(Problem("AVRO", list(R"("string")"), list(R"("bytes")")), "");
  EXPECT_THAT(Problem("AVRO", list(R"("string")"), list(R"("int")")),
              HasSubstr("Order.id[] was written as int"));
  const auto one_of = [&](const std::string& symbols) {
    return field(absl::StrCat(
        R"({"type": "enum", "name": "State", "symbols": [)", symbols, "]}"));
  };
  EXPECT_EQ(Problem("AVRO", one_of(R"("A", "B")"), one_of(R"("A")")), "");
  EXPECT_THAT(Problem("AVRO", one_of(R"("A")"), one_of(R"("A", "B")")),
              HasSubstr("may have been written as B"));
}

TEST(AvroFormatTest, RecordsMayHoldThemselves) {
  const auto list = [](const std::string& value) {
    return absl::StrCat(
        R"({"type": "record", "name": "Node", "fields": [{"name": "value",
            "type": ")",
        value, R"("}, {"name": "next", "type": ["null", "Node"]}]})");
  };
  EXPECT_EQ(Problem("AVRO", list("long"), list("int")), "");
  EXPECT_THAT(Problem("AVRO", list("int"), list("long")),
              HasSubstr("Node.value was written as long"));
}

TEST(AvroFormatTest, WhatIsNoSchemaSaysWhy) {
  EXPECT_EQ(NormalOf("AVRO", R"({"type":   "int"})"), R"({"type":"int"})");
  EXPECT_EQ(NormalOf("AVRO", "{"),
            "the definition is not a valid Avro schema: it is not valid JSON");
  EXPECT_THAT(NormalOf("AVRO", R"("money")"),
              HasSubstr("the type 'money' is not defined"));
  EXPECT_THAT(NormalOf("AVRO", Avro(absl::StrCat(kIdField, ",", kIdField))),
              HasSubstr("shop.Order has the field id twice"));
  std::string deep = R"("int")";
  for (int i = 0; i < 100; ++i)
    deep = absl::StrCat(R"({"type": "array", "items": )", deep, "}");
  EXPECT_THAT(NormalOf("AVRO", deep), HasSubstr("more than 64 levels deep"));
  EXPECT_THAT(NormalOf("AVRO", std::string(100'000, '[')),
              HasSubstr("is nested more than 200 levels deep"));
}

TEST(JsonSchemaFormatTest, MembersComeAndGo) {
  const std::string one = R"({"type": "object",
      "properties": {"id": {"type": "integer"}}, "required": ["id"]})";
  const std::string optional = R"({"type": "object",
      "properties": {"id": {"type": "integer"}, "note": {"type": "string"}},
      "required": ["id"]})";
  const std::string required = R"({"type": "object",
      "properties": {"id": {"type": "integer"}, "note": {"type": "string"}},
      "required": ["id", "note"]})";
  EXPECT_EQ(Problem("JSON", optional, one), "");
  EXPECT_EQ(Problem("JSON", one, optional), "");
  EXPECT_EQ(Problem("JSON", required, one),
            "$.note may be missing, but is required");
  EXPECT_EQ(Problem("JSON", one, required), "");
  const std::string closed = R"({"type": "object", "properties": {"id": {}},
      "additionalProperties": false})";
  EXPECT_EQ(Problem("JSON", closed, optional),
            "$.note may be present, but the reader forbids it");
}

TEST(JsonSchemaFormatTest, ValuesMayBecomeMoreNotFewer) {
  EXPECT_EQ(Problem("JSON", R"({"type": "number"})", R"({"type": "integer"})"),
            "");
  EXPECT_EQ(Problem("JSON", R"({"type": "integer"})", R"({"type": "number"})"),
            "$ may be a fractional number, which the reader does not allow");
  EXPECT_EQ(Problem("JSON", R"({"maximum": 10})", R"({"maximum": 5})"), "");
  EXPECT_EQ(Problem("JSON", R"({"maximum": 5})", R"({"maximum": 10})"),
            "$ may violate the reader's maximum of 5");
  EXPECT_EQ(Problem("JSON", R"({"enum": ["a", "b"]})", R"({"enum": ["a"]})"),
            "");
  EXPECT_THAT(Problem("JSON", R"({"enum": ["a"]})", R"({"enum": ["a", "b"]})"),
              HasSubstr(R"(may be "b")"));
  EXPECT_EQ(Problem("JSON", R"({"anyOf": [{"type": "string"},
                                          {"type": "null"}]})",
                    R"({"type": "string"})"),
            "");
  EXPECT_THAT(Problem("JSON", R"({"type": "string"})",
                      R"({"anyOf": [{"type": "string"}, {"type": "null"}]})"),
              HasSubstr("may be null"));
}

TEST(JsonSchemaFormatTest, ReferencesAreFollowed) {
  const auto tree = [](const std::string& type) {
    return absl::StrCat(R"({"$ref": "#/definitions/node", "definitions": {
        "node": {"properties": {"value": {"type": ")",
                        type,
                        R"("}, "next": {"$ref": "#/definitions/node"}}}}})");
  };
  EXPECT_EQ(Problem("JSON", tree("number"), tree("integer")), "");
  EXPECT_THAT(Problem("JSON", tree("integer"), tree("number")),
              HasSubstr(".value may be a fractional number"));
}

TEST(ProtobufFormatTest, FieldsAreTheirNumbers) {
  const auto file = [](const std::string& fields) {
    return absl::StrCat("syntax = \"proto3\";\nmessage Order {\n", fields,
                        "\n}\n");
  };
  const std::string one = file("int32 id = 1;");
  EXPECT_EQ(
      Problem("PROTOBUF", file("int64 number = 1; string note = 2;"), one), "");
  EXPECT_EQ(Problem("PROTOBUF", file("string id = 1;"), one),
            "Order.id (field 1) is written as int32, which cannot be read as "
            "string without loss");
  EXPECT_THAT(Problem("PROTOBUF", file("repeated int32 id = 1;"), one),
              HasSubstr("cannot be read as repeated int32"));
  EXPECT_THAT(
      Problem("PROTOBUF", "message Other { optional int32 id = 1; }", one),
      HasSubstr("does not have the message Order"));
  EXPECT_EQ(NormalOf("PROTOBUF", one),
            NormalOf("PROTOBUF", file("// A note.\n  int32 id=1;")));
  EXPECT_THAT(NormalOf("PROTOBUF", "message Order { int32 id }"),
              HasSubstr("line 1, column"));
  EXPECT_THAT(NormalOf("PROTOBUF", std::string(1'000, '{')),
              HasSubstr("nested more than"));
}

TEST(SchemaCompatibilityTest, ModesSayWhoReadsWhom) {
  const std::string one = Avro(kIdField);
  const std::string two = Avro(absl::StrCat(
      kIdField, R"(, {"name": "note", "type": "string", "default": ""})"));
  const std::string three =
      Avro(absl::StrCat(kIdField, R"(, {"name": "note", "type": "string"})"));
  const auto check = [&](const char* mode) {
    return std::string(CheckMayFollow(*SchemaFormatNamed("AVRO"), mode, three,
                                      {{1, one}, {2, two}})
                           .message());
  };
  EXPECT_EQ(check("NONE"), "");
  EXPECT_EQ(check("BACKWARD"), "");
  EXPECT_THAT(check("BACKWARD_ALL"),
              HasSubstr("this version cannot read what version 1 wrote: "
                        "Order.note is missing from the writer's schema"));
  EXPECT_EQ(check("FORWARD_ALL"), "");
  EXPECT_EQ(check("FULL"), "");
  EXPECT_THAT(check("FULL_ALL"), HasSubstr("cannot read what version 1 wrote"));
  EXPECT_THAT(check("DISABLED"), HasSubstr("cannot register a new version"));
}

}  // namespace
}  // namespace trireme
