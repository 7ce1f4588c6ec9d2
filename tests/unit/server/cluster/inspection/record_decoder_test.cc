#include "server/cluster/inspection/record_decoder.h"

#include <string>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "client/internal/format/compression.h"
#include "gmock/gmock.h"
#include "google/protobuf/any.pb.h"
#include "google/protobuf/wrappers.pb.h"
#include "server/schemas/schema_registry.h"
#include "tests/unit/client/marked_frame.h"
#include "tests/unit/server/broker/broker_fixture.h"

namespace trireme {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

class RecordDecoderTest : public testing::Test {
 protected:
  void Register(const std::string& format, const std::string& definition) {
    v1::SchemaRow row;
    row.set_data_format(format);
    row.set_compatibility("NONE");
    const NewVersion version{"00112233-4455-6677-8899-aabbccddeeff", definition,
                             node_.clock.WallNow()};
    const auto create = [&](const SchemaTable& table) {
      return CreateSchema(table, {"shop", "order"}, row, version);
    };
    ASSERT_OK(node_.Run(registry_.Change(create, node_.Context())));
  }
  static std::string Glue(absl::string_view payload_hex) {
    return absl::HexStringToBytes(
        absl::StrCat("030000112233445566778899aabbccddeeff", payload_hex));
  }
  DecodedData Decode(absl::string_view data) {
    return RecordDecoder(registry_.Known(),
                         [this](const SchemaId&) { return may_read_; })
        .Decode(data);
  }

  TestNode node_;
  SchemaRegistry registry_{&node_.broker.tables()};
  bool may_read_ = true;
};

TEST_F(RecordDecoderTest, PlainDataIsLeftAlone) {
  const DecodedData decoded = Decode(R"({"price": 1.10})");
  EXPECT_FALSE(decoded.bytes.has_value());
  EXPECT_THAT(decoded.encodings, IsEmpty());
  EXPECT_EQ(decoded.error, "");
}

TEST_F(RecordDecoderTest, DamagedCompressionIsReported) {
  const std::string text(1000, 'x');
  const std::string frame = MarkedFrame(text);
  EXPECT_EQ(Decode(frame).bytes, text);
  EXPECT_THAT(Decode(frame).encodings, ElementsAre("zstd"));
  const DecodedData cut = Decode(frame.substr(0, frame.size() - 1));
  EXPECT_FALSE(cut.bytes.has_value());
  EXPECT_THAT(cut.error, HasSubstr("the zstd data is"));
  EXPECT_THAT(Decode("\x1F\x8Bnot gzip").error, HasSubstr("the gzip data is"));
}

TEST_F(RecordDecoderTest, AvroKeepsAllDigitsOfALong) {
  Register("AVRO", R"({"type":"record","name":"Order",
                       "fields":[{"name":"id","type":"long"}]})");
  const DecodedData decoded = Decode(Glue("8280808080808020"));
  EXPECT_EQ(decoded.bytes, R"({"id":9007199254740993})");
  EXPECT_THAT(decoded.encodings, ElementsAre("avro"));
  EXPECT_EQ(decoded.schema.value_or(SchemaVersionPlace()).id.name, "order");
}

TEST_F(RecordDecoderTest, ProtobufMessagesAreNumberedByTheirFullNames) {
  Register("PROTOBUF", R"(syntax = "proto3"; package shop;
      message Order { string sku_name = 1; message Line { int32 n = 1; } }
      message Address { string city = 1; })");
  EXPECT_EQ(Decode(Glue("000a0178")).bytes, R"({"city":"x"})");
  EXPECT_EQ(Decode(Glue("010a0178")).bytes, R"({"sku_name":"x"})");
  EXPECT_EQ(Decode(Glue("020807")).bytes, R"({"n":7})");
  EXPECT_THAT(Decode(Glue("030807")).error, HasSubstr("index of a message"));
  EXPECT_THAT(Decode(Glue("010a05")).error,
              HasSubstr("not a valid shop.Order"));
}

TEST_F(RecordDecoderTest, AProtobufMessageThatExpandsTooMuchIsReported) {
  std::string wide;
  for (int i = 1; i <= 200; ++i)
    absl::StrAppend(&wide, "string f", i, " = ", i, ";");
  Register("PROTOBUF", absl::StrCat(
                           R"(syntax = "proto3";
         message A { repeated B wide = 1; repeated C named = 2; }
         message B {)",
                           wide, "} message C { bool ", std::string(1'000, 'n'),
                           " = 1; }"));
  const auto decode_repeated = [this](absl::string_view hex, int count) {
    std::string payload = "00";
    for (int i = 0; i < count; ++i) absl::StrAppend(&payload, hex);
    return Decode(Glue(payload));
  };
  EXPECT_EQ(decode_repeated("0a00", 2).bytes, R"({"wide":[{},{}]})");
  EXPECT_THAT(decode_repeated("0a00", 500'000).error,
              HasSubstr("limit of 16777216 bytes for decoding in memory"));
  EXPECT_EQ(decode_repeated("12020801", 10'000).error, "");
  EXPECT_THAT(decode_repeated("12020801", 50'000).error,
              HasSubstr("limit of 16777216 bytes for decoding as JSON"));
}

TEST_F(RecordDecoderTest, TheValueOfAnAnyHasTheLimitsOfAMessage) {
  Register("PROTOBUF", R"(import "google/protobuf/any.proto";
      import "google/protobuf/struct.proto";
      message A { optional google.protobuf.Any any = 1;
                  optional int32 n = 2; })");
  const auto any = [](const std::string& type, const std::string& value) {
    google::protobuf::Any packed;
    if (!type.empty()) packed.set_type_url("type.googleapis.com/" + type);
    packed.set_value(value);
    return packed.SerializeAsString();
  };
  const auto field = [](const std::string& bytes) {
    google::protobuf::BytesValue first;
    first.set_value(bytes);
    return first.SerializeAsString();
  };
  const auto decode = [this](const std::string& message) {
    return Decode(Glue("00") + message);
  };
  EXPECT_EQ(decode(field(any("A", "\x10\x07"))).bytes,
            R"({"any":{"@type":"type.googleapis.com/A","n":7}})");

  std::string nested;
  for (int i = 0; i < 2'000; ++i) nested = any("google.protobuf.Any", nested);
  const std::string groups(500'000, '\x1b');
  for (const std::string& message :
       {field(nested), field(any("A", groups)),
        field(any("google.protobuf.Value", "")),
        field(any("google.protobuf.Value", "")) + field(any("", "\x78\x01"))}) {
    EXPECT_THAT(decode(message).error, HasSubstr("not a valid A"));
  }
}

TEST_F(RecordDecoderTest, OnlyAKeyAndAValueMakeAMapEntry) {
  Register("PROTOBUF", R"(syntax = "proto3";
      message A {
        B b = 1; C c = 2; repeated DEntry d = 3;
        message DEntry {
          option map_entry = true; string key = 1; int32 value = 2;
        }
      }
      message B { option map_entry = true; }
      message C {
        option map_entry = true;
        repeated string key = 1; repeated int32 value = 2;
      })");
  EXPECT_EQ(Decode(Glue("000a0012030a01611a050a01611001")).bytes,
            R"({"b":{},"c":{"key":["a"]},"d":{"a":1}})");
}

TEST_F(RecordDecoderTest, ASchemaThatRedefinesAWellKnownTypeIsNotUsed) {
  Register("PROTOBUF", "package google.protobuf; message Timestamp {}");
  EXPECT_THAT(Decode(Glue("00")).error, HasSubstr("reserved package"));
}

TEST_F(RecordDecoderTest, ASchemaThatIsUnknownOrForbiddenIsNotUsed) {
  EXPECT_THAT(Decode(Glue("7b7d")).error,
              HasSubstr("not in the schema registry"));
  Register("JSON", R"({"type":"object"})");
  EXPECT_EQ(Decode(Glue("7b7d")).bytes, "{}");
  may_read_ = false;
  const DecodedData denied = Decode(Glue("7b7d"));
  EXPECT_THAT(denied.error, HasSubstr("glue:GetSchemaVersion"));
  EXPECT_FALSE(denied.bytes.has_value());
  EXPECT_FALSE(denied.schema.has_value());
}

}  // namespace
}  // namespace trireme
