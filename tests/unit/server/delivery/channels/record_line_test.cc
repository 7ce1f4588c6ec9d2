#include "server/delivery/channels/record_line.h"

#include <string>

#include "absl/strings/escaping.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "server/delivery/channels/avro_decoder.h"
#include "server/delivery/channels/error_line.h"
#include "tests/unit/server/broker/encoded_headers.h"

namespace trireme {
namespace {

// {"a":1}{"a":2}, compressed with gzip.
const std::string& TwoEventsInGzip() {
  static const std::string bytes = absl::HexStringToBytes(
      "1f8b0800000000000203ab564a54b232acad065146b500937b5d5b0e000000");
  return bytes;
}

// The lines, or the reason for the rejection.
std::string TextOf(const std::string& data, RecordFormat format,
                   bool with_metadata = false,
                   Packing decompression = Packing::kNone,
                   const std::string& headers = "") {
  Channel channel;
  channel.row.set_format(static_cast<uint32_t>(format));
  channel.row.set_with_metadata(with_metadata);
  channel.row.set_decompression(static_cast<uint32_t>(decompression));
  GlueSchemas schemas(nullptr);
  MemoryBudget budget(1U << 30, SystemClock::Get());
  MemoryBudget::Share share(&budget, {});
  BatchMemory memory(&share, {}, /*may_restart=*/true);
  RecordLines lines(&channel, &schemas, &memory);
  const auto found = lines.Of({.partition_key = "a \"key\"",
                               .sequence_number = "49",
                               .arrival_ms = 1'700'000'000'007,
                               .data = data,
                               .headers = headers});
  if (!found.ok()) return std::string(found.status().message());
  std::string text;
  for (const RecordLine& line : *found) text += line.text;
  return text;
}

TEST(RecordLineTest, EachJsonEventIsOneLine) {
  const auto json = [](const std::string& data) {
    return TextOf(data, RecordFormat::kJson);
  };
  EXPECT_EQ(json("{\"a\":\r\n 1.10}\n"), "{\"a\":   1.10}\n");
  EXPECT_EQ(json("\xEF\xBB\xBF[]"), "[]\n");
  EXPECT_EQ(json(" 12 "), "12\n");
  EXPECT_EQ(json(R"("a\nb")"), "\"a\\nb\"\n");
  EXPECT_EQ(json("{\"a\":\"}{\"}{\"a\":2}\n[3]"),
            "{\"a\":\"}{\"}\n{\"a\":2}\n[3]\n");
  for (const std::string& bad :
       {std::string("{"), std::string(), std::string("1\0{", 3),
        std::string("{}\0", 3), std::string("1 2"), std::string("{}{"),
        std::string("{},{}"), std::string("\"\xFF\""),
        std::string(1 << 20, '[')})
    EXPECT_THAT(json(bad), ::testing::StartsWith("the record is not JSON: "))
        << bad.substr(0, 10);
  EXPECT_THAT(json("{\"a\":NaN}"), ::testing::HasSubstr("at byte 5: "));
}

TEST(RecordLineTest, TextMustBeText) {
  EXPECT_EQ(TextOf("größe", RecordFormat::kString), "größe\n");
  EXPECT_EQ(TextOf("a\nb\n", RecordFormat::kString), "a\nb\n");
  EXPECT_EQ(TextOf(std::string("a\0", 2), RecordFormat::kString),
            "the record is not UTF-8 text: it contains a NUL byte");
  EXPECT_THAT(TextOf(TwoEventsInGzip(), RecordFormat::kString),
              ::testing::HasSubstr("`--decompress gzip`"));
}

TEST(RecordLineTest, GzipIsDecompressedOnRequest) {
  const auto json = [](const std::string& data) {
    return TextOf(data, RecordFormat::kJson, false, Packing::kGzip);
  };
  EXPECT_EQ(json(TwoEventsInGzip()), "{\"a\":1}\n{\"a\":2}\n");
  EXPECT_EQ(json("{}"), "{}\n");
  EXPECT_EQ(json(TwoEventsInGzip().substr(0, 15)),
            "the record's compressed data is truncated");
  EXPECT_EQ(TextOf(TwoEventsInGzip(), RecordFormat::kByteArray),
            TwoEventsInGzip());
}

TEST(RecordLineTest, MetadataStandsBesideTheData) {
  const std::string head =
      R"({"partitionKey":"a \"key\"","sequenceNumber":"49",)"
      R"("approximateArrivalTimestamp":"2023-11-14T22:13:20.007Z","data":)";
  EXPECT_EQ(TextOf("{\"a\":1}", RecordFormat::kJson, true),
            head + "{\"a\":1}}\n");
  EXPECT_EQ(TextOf("a\nb", RecordFormat::kString, true), head + "\"a\\nb\"}\n");
  EXPECT_EQ(TextOf("\xFF", RecordFormat::kByteArray, true),
            head + "\"/w==\"}\n");
}

TEST(RecordLineTest, OnlyLinesWithMetadataHaveHeaders) {
  const auto text = [](const std::string& data, bool with_metadata,
                       const std::string& headers) {
    return TextOf(data, RecordFormat::kJson, with_metadata, Packing::kNone,
                  headers);
  };
  const std::string two = EncodedHeaderList({{"a\n", "\xFF"}, {"b", ""}});
  EXPECT_EQ(text("1", false, two), "1\n");
  EXPECT_THAT(
      text("1", true, two),
      ::testing::EndsWith(R"(Z","headers":[{"name":"a\n","value":"/w=="},)"
                          R"({"name":"b","value":""}],"data":1})"
                          "\n"));
  std::string events;
  for (int i = 0; i < 2'000; ++i) events += "{}";
  const std::string large =
      EncodedHeaderList({{"a", std::string(32'000, 'v')}});
  EXPECT_THAT(text(events, true, large),
              ::testing::HasSubstr("bytes of headers; the limit is 67108864"));
  EXPECT_EQ(text(events, false, large).size(), 6'000U);
}

TEST(ErrorLineTest, ItKeepsTheHeaders) {
  const std::string headers = EncodedHeaderList({{"\"", "\xFF"}, {"\"", ""}});
  std::string line = ErrorLineOf({.data = "1", .headers = headers}, "why");
  const auto parsed = ParseErrorLine(line);
  ASSERT_TRUE(parsed.ok()) << parsed.status();
  EXPECT_EQ(parsed->headers, headers);
  line.replace(line.find("/w=="), 1, "?");
  EXPECT_TRUE(absl::IsDataLoss(ParseErrorLine(line).status()));
}

TEST(ErrorLineTest, ItKeepsTheWholeRecord) {
  const auto parsed = ParseErrorLine(ErrorLineOf(
      {"k\"", "49", 3, 1'700'000'000'007, "\xFF\n"}, "a \xFF reason"));
  ASSERT_TRUE(parsed.ok()) << parsed.status();
  EXPECT_EQ(parsed->partition_key, "k\"");
  EXPECT_EQ(parsed->sequence_number, "49");
  EXPECT_EQ(parsed->sub_sequence_number, 3U);
  EXPECT_EQ(parsed->arrival_ms, 1'700'000'000'007);
  EXPECT_EQ(parsed->data, "\xFF\n");
  EXPECT_FALSE(parsed->is_transformed);
  EXPECT_TRUE(absl::IsDataLoss(ParseErrorLine("{\"data\":1}").status()));
}

std::string AvroText(const char* schema, absl::string_view hex) {
  const auto parsed = AvroSchema::Parse(nlohmann::json::parse(schema));
  const auto json = AvroToJson(parsed->root(), absl::HexStringToBytes(hex));
  return json.ok() ? *json : std::string(json.status().message());
}

TEST(AvroDecoderTest, ValuesKeepTheirMeaning) {
  EXPECT_EQ(AvroText(R"("long")", "ffffffffffffffffff01"),
            "-9223372036854775808");
  EXPECT_EQ(AvroText(R"("float")", "cdcccc3d"), "0.1");
  EXPECT_EQ(AvroText(R"("double")", "0000000000002840"), "12.0");
  EXPECT_EQ(AvroText(R"(["null","string"])", "02026e"), R"("n")");
  EXPECT_EQ(AvroText(R"("bytes")", "02ff"), R"("/w==")");
  // The second block has a negative count and a size.
  EXPECT_EQ(AvroText(R"({"type":"array","items":"int"})", "020601023600"),
            "[3,27]");
  EXPECT_EQ(AvroText(R"({"type":"map","values":"boolean"})", "0202610100"),
            R"({"a":true})");
  const char* const price =
      R"({"type":"bytes","logicalType":"decimal","precision":9,"scale":2})";
  EXPECT_EQ(AvroText(price, "0407cf"), "19.99");
  EXPECT_EQ(AvroText(price, "02fb"), "-0.05");
  EXPECT_EQ(AvroText(price, "04ff00"), "-2.56");
  EXPECT_EQ(AvroText(R"({"type":"int","logicalType":"date"})", "01"),
            R"("1969-12-31")");
  EXPECT_EQ(
      AvroText(R"({"type":"long","logicalType":"timestamp-micros"})", "02"),
      R"("1970-01-01T00:00:00.000001Z")");
}

TEST(AvroDecoderTest, BadDataIsRejectedWithItsField) {
  const char* const order = R"({"type":"record","name":"O","fields":[
      {"name":"id","type":"int"},{"name":"note","type":"string"}]})";
  EXPECT_EQ(AvroText(order, "02026e"), R"({"id":1,"note":"n"})");
  EXPECT_EQ(AvroText(order, "02046e"),
            "the Avro value of field note is truncated");
  EXPECT_EQ(AvroText(order, "02026e00"),
            "the Avro value is followed by extra bytes");
  EXPECT_EQ(AvroText(R"({"type":"array","items":"null"})", "feffffffffffff7f"),
            "the Avro value exceeds 16777216 bytes of JSON");
  EXPECT_EQ(AvroText(R"({"type":"record","name":"R","fields":[
      {"name":"r","type":"R"}]})",
                     ""),
            "the Avro value of field r is nested too deeply");
}

}  // namespace
}  // namespace trireme
