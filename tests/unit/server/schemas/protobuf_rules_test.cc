// The rules of docs/guides/schemas.md#protobuf.
#include <string>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "server/schemas/schema_compatibility.h"
#include "tests/unit/server/schemas/format_checks.h"

namespace trireme {
namespace {

using ::testing::HasSubstr;

class ProtobufRulesTest : public FormatTest {
 protected:
  ProtobufRulesTest() : FormatTest("PROTOBUF") {}

  static std::string Proto3(const std::string& body,
                            const std::string& before = "") {
    return absl::StrCat("syntax = \"proto3\"; ", before, " message Order { ",
                        body, " }");
  }
  static std::string Proto2(const std::string& body,
                            const std::string& after = "") {
    return absl::StrCat("syntax = \"proto2\"; message Order { ", body, " } ",
                        after);
  }
};

TEST_F(ProtobufRulesTest, FieldsThatMayBothBeSetCannotShareAOneof) {
  const std::string apart = Proto3("string card = 1; string iban = 2;");
  const std::string shared =
      Proto3("oneof payment { string card = 1; string iban = 2; }");
  ExpectWidens(shared, apart,
               "Order.card (field 1) and Order.iban (field 2) may both be set, "
               "but the reader's oneof payment keeps only one of them");
  EXPECT_THAT(
      Upgrade(Proto3("oneof a { string card = 1; } string iban = 2;"), shared),
      HasSubstr("may both be set"));
  ExpectEquivalent(apart,
                   Proto3("oneof a { string card = 1; } string iban = 2;"));
  ExpectEquivalent(apart, Proto3("optional string card = 1; string iban = 2;"));
  ExpectWidens(Proto3("oneof payment { string card = 1; }"), shared,
               "would appear to be unset");
}

TEST_F(ProtobufRulesTest, AMapMayBeRemovedOrRenamed) {
  const std::string tags = Proto3("int32 id = 1; map<string, int32> tags = 2;");
  ExpectEquivalent(tags, Proto3("int32 id = 1;"));
  ExpectEquivalent(tags, Proto3("map<string, int32> labels = 2;"));
  ExpectWidens(tags, Proto3("map<string, int64> labels = 2;"),
               "is written as map<string, int64>");
  EXPECT_THAT(Upgrade(tags, Proto3("map<int32, int32> labels = 2;")),
              HasSubstr("cannot be read as map<int32, int32>"));
}

TEST_F(ProtobufRulesTest, FilesThatProtocRejectsAreInvalid) {
  EXPECT_THAT(Invalidity(Proto3("int32 a = 1; string b = 1;")),
              HasSubstr("Order.b: Field number 1 has already been used"));
  for (const char* const body :
       {"int32 a = 1; int32 a = 2;", "int32 a = 0;", "int32 a = 19000;",
        "Money a = 1;", "reserved 1; int32 a = 1;", "required int32 a = 1;",
        "enum State { PAID = 1; }", "map<float, int32> a = 1;"}) {
    EXPECT_THAT(Invalidity(Proto3(body)), HasSubstr("not a valid .proto file"))
        << body;
  }
}

TEST_F(ProtobufRulesTest, ValidityDoesNotDependOnTheVersionOfProtobuf) {
  for (const std::string& stored :
       {Proto3(R"(int32 a = 1 [json_name = "b"]; int32 b = 2;)"),
        Proto3(R"(message Line { int32 a = 1 [json_name = "[a]"]; })"),
        Proto3("", "option php_generic_services = true;"),
        Proto3("string card = 1 [debug_redact = true, deprecated = true];"),
        Proto3("enum State { PAID = 0 [debug_redact = true]; }"),
        Proto3("reserved 5 to 2;"),
        Proto2("", "enum State { STATE_PAID = 0; PAID = 1; }")}) {
    EXPECT_EQ(Invalidity(stored), "") << stored;
  }
  EXPECT_THAT(Invalidity(R"(edition = "2023"; message Order {})"),
              HasSubstr("not a valid .proto file"));
}

TEST_F(ProtobufRulesTest, AMapMayBeWrittenAsItsEntryMessage) {
  const std::string entries = Proto3(R"(
      repeated TagsEntry tags = 1;
      message TagsEntry {
        option /* generated */ map_entry = true;
        string key = 1;
        int32 value = 2;
      })");
  ExpectEquivalent(entries, Proto3("map<string, int32> tags = 1;"));
  EXPECT_THAT(Upgrade(entries, Proto3("map<int32, int32> tags = 1;")),
              HasSubstr("cannot be read as map<int32, int32>"));
}

TEST_F(ProtobufRulesTest, AScalarMayChangeOnlyWithoutLoss) {
  const auto field = [](const char* type) {
    return Proto3(absl::StrCat(type, " a = 1;"));
  };
  ExpectWidens(field("int32"), field("int64"), "without loss");
  ExpectWidens(field("uint32"), field("int64"), "without loss");
  ExpectWidens(field("sint32"), field("sint64"), "without loss");
  ExpectWidens(field("bool"), field("uint32"), "without loss");
  ExpectWidens(field("string"), field("bytes"), "without loss");
  ExpectWidens(field("string"), field("repeated string"), "without loss");
  EXPECT_NE(Upgrade(field("int32"), field("uint32")), "");
  EXPECT_NE(Upgrade(field("fixed32"), field("sfixed32")), "");
  EXPECT_NE(Upgrade(field("float"), field("double")), "");
}

TEST_F(ProtobufRulesTest, NamesKeepTheirNumbers) {
  EXPECT_THAT(Upgrade(Proto3("int32 a = 1; int32 b = 2;"),
                      Proto3("int32 a = 2; int32 b = 1;")),
              HasSubstr("Order.a is written as field 1, but read as field 2"));
  ExpectEquivalent(Proto3("int32 a = 1;"), Proto3("reserved 1; string a = 2;"));
  EXPECT_THAT(
      Upgrade(Proto3("S s = 1;", "enum S { NEW = 0; PAID = 1; SENT = 2; }"),
              Proto3("S s = 1;", "enum S { NEW = 0; SENT = 1; PAID = 2; }")),
      HasSubstr("PAID, which is 1 for the writer, but 2 for the reader"));
}

TEST_F(ProtobufRulesTest, TypesAreComparedByTheirFullNames) {
  const char* const types =
      "message A { message Id { int32 n = 1; } }"
      "message B { message Id { string n = 1; } }";
  EXPECT_THAT(
      Upgrade(Proto3("A.Id a = 1;", types), Proto3("B.Id a = 1;", types)),
      HasSubstr("written as A.Id, which cannot be read as B.Id"));
  ExpectEquivalent(Proto3("A.Id a = 1;", types), Proto3(".A.Id a = 1;", types));
  ExpectWidens(Proto3(""), Proto3("", types), "does not have the message A");
  EXPECT_THAT(Upgrade(Proto3("", "package a;"), Proto3("", "package b;")),
              HasSubstr("package"));
}

TEST_F(ProtobufRulesTest, Proto2LabelsDefaultsAndExtensionsCount) {
  ExpectWidens(Proto2("required int32 a = 1;"), Proto2("optional int32 a = 1;"),
               "may be missing, but is required");
  EXPECT_THAT(Upgrade(Proto2("optional int32 a = 1 [default = 5];"),
                      Proto2("optional int32 a = 1;")),
              HasSubstr("defaults to 5 for the writer, but to 0"));
  ExpectWidens(
      Proto2("extensions 9;", "extend Order { optional int32 x = 9; }"),
      Proto2("extensions 9;", "extend Order { optional int64 x = 9; }"),
      "x (field 9) is written as int64");
}

TEST_F(ProtobufRulesTest, ImportedTypesAreKnownByName) {
  const char* const time = "import \"google/protobuf/timestamp.proto\";";
  EXPECT_EQ(Invalidity(Proto3("google.protobuf.Timestamp a = 1;", time)), "");
  EXPECT_THAT(Invalidity(Proto3("google.protobuf.Timestmp a = 1;", time)),
              HasSubstr("is not defined"));
  const char* const shop = "import \"shop/types.proto\";";
  ExpectEquivalent(Proto3("shop.Money a = 1;", shop),
                   Proto3("shop.Money a = 1; int32 b = 2;", shop));
  EXPECT_THAT(Upgrade(Proto3("shop.Money a = 1;", shop),
                      Proto3("shop.Weight a = 1;", shop)),
              HasSubstr("cannot be read as shop.Weight"));
}

TEST_F(ProtobufRulesTest, NestingIsLimitedWhateverTheCommentsSay) {
  std::string deep;
  for (int i = 0; i < 1000; ++i) deep += "message A { /* } */ ";
  EXPECT_THAT(Invalidity(deep), HasSubstr("nested more than 32 levels deep"));
  EXPECT_THAT(Invalidity(Proto3("option (a) = { b: " + std::string(1000, '['))),
              HasSubstr("nested more than 32 levels deep"));
  EXPECT_EQ(Invalidity(Proto3("/* " + std::string(40, '<') + " */")), "");
}

// Stored keys are hashes of these bytes.
TEST_F(ProtobufRulesTest, TheNormalFormIsThatOfRelease02) {
  const auto normal = format_.Normalize(Proto3("Money a = 1;"));
  ASSERT_TRUE(normal.ok());
  EXPECT_EQ(absl::BytesToHexString(*normal),
            "22170a054f72646572120e0a01611801200132054d6f6e6579620670726f746f"
            "33");
}

TEST_F(ProtobufRulesTest, AnInvalidStoredVersionExplainsHowToContinue) {
  const absl::Status status =
      CheckMayFollow(format_, "BACKWARD", Proto3("int32 a = 1;"),
                     {{1, Proto3("int32 a = 1; string b = 1;")}});
  EXPECT_TRUE(absl::IsInvalidArgument(status));
  EXPECT_THAT(status.message(), HasSubstr("version 1 is invalid"));
  EXPECT_THAT(status.message(), HasSubstr("set the compatibility to NONE"));
}

}  // namespace
}  // namespace trireme
