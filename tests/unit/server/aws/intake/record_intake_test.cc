#include "server/aws/intake/record_intake.h"

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "server/aws/intake/intake_body.h"
#include "tests/unit/proto/common/text/pack.h"
#include "tests/unit/server/aws/kinesis/kinesis_fixture.h"
#include "tests/unit/server/broker/encoded_headers.h"

namespace trireme {
namespace {

using nlohmann::json;
using testing::ElementsAre;
using namespace std::string_literals;  // For zeros in them.

class RecordIntakeTest : public KinesisTest {
 protected:
  RecordIntakeTest()
      : intake_(&served_, [this](const HttpRequest&) { return caller_; }) {}

  static HttpRequest Post(const std::string& target, const std::string& body,
                          const std::string& type = "text/plain") {
    HttpRequest request;
    request.method = "POST";
    request.target = target;
    request.headers = {{"content-type", type}};
    request.body = body;
    return request;
  }
  std::pair<int, json> Take(HttpRequest request) {
    auto exchange = std::make_shared<FakeExchange>(std::move(request));
    intake_.Serve(exchange);
    Settle(*exchange);
    EXPECT_TRUE(exchange->answered());
    return {exchange->response().status, json::parse(exchange->body())};
  }
  struct Kept {
    std::vector<std::string> data, keys;
  };
  Kept Records() {
    Kept kept;
    const json read = Ok(
        "GetRecords", {{"ShardIterator", Iterator("s", "0", "TRIM_HORIZON")}});
    for (const json& record : read["Records"]) {
      std::string data;
      absl::Base64Unescape(record["Data"].get<std::string>(), &data);
      kept.data.push_back(data);
      kept.keys.push_back(record["PartitionKey"]);
    }
    return kept;
  }
  // The encoded headers of each record.
  std::vector<std::string> StoredHeaders() {
    const auto read = node_.Get(*node_.Iterator("s", "0", kTrimHorizon));
    const std::string bytes = BytesOf(read->records);
    std::vector<std::string> headers;
    for (absl::string_view rest = bytes; !rest.empty();)
      headers.push_back(TakeRecord(&rest).Headers());
    return headers;
  }
  std::pair<int, json> PostLines(const std::string& body,
                                 const std::vector<HttpHeader>& headers) {
    HttpRequest request = Post("/streams/s/records?partition_key=k", body,
                               "application/x-ndjson");
    for (const HttpHeader& header : headers) request.headers.push_back(header);
    return Take(std::move(request));
  }
  static std::string ShortLines(size_t count) {
    std::string lines;
    for (size_t i = 0; i < count; ++i) lines += "1\n";
    return lines;
  }

  Caller caller_;
  RecordIntake intake_;
};

TEST_F(RecordIntakeTest, TakesItsPathsOnly) {
  EXPECT_TRUE(RecordIntake::Takes(Post("/streams/s/records", "")));
  EXPECT_TRUE(RecordIntake::Takes(Post("/streams/s/records?x=1", "")));
  EXPECT_FALSE(RecordIntake::Takes(Post("/streams//records", "")));
  EXPECT_FALSE(RecordIntake::Takes(Post("/", "")));
  EXPECT_FALSE(RecordIntake::Takes(Post("/streams/s", "")));
}

TEST_F(RecordIntakeTest, ABodyOfAnyTypeIsOneRecord) {
  node_.CreateActive("s", 1);
  const std::string binary("\0\xff[", 3);
  const auto [status, answer] =
      Take(Post("/streams/s/records?partition_key=a%20b+c", binary));
  EXPECT_EQ(status, 200);
  EXPECT_EQ(answer["ShardId"], "shardId-000000000000");
  EXPECT_EQ(answer["SequenceNumber"].get<std::string>().size(), 56u);
  EXPECT_THAT(Records().data, ElementsAre(binary));
  EXPECT_THAT(Records().keys, ElementsAre("a b c"));
}

TEST_F(RecordIntakeTest, ABodyOfNoTypeIsOneRecord) {
  node_.CreateActive("s", 1);
  HttpRequest request = Post("/streams/s/records", "[1]");
  request.headers.clear();
  EXPECT_EQ(Take(std::move(request)).first, 200);
  EXPECT_THAT(Records().data, ElementsAre("[1]"));
}

TEST_F(RecordIntakeTest, AJsonArrayIsABatchOfItsElementsAsSent) {
  node_.CreateActive("s", 1);
  const auto [status, answer] =
      Take(Post("/streams/s/records?partition_key_field=who.id",
                "[ {\"who\":{\"id\":7}, \"n\":1.0e3},\n"
                "{\"z\":12345678901234567890123,\"who\":{\"id\":\"x\"}} ]",
                "application/json; charset=utf-8"));
  EXPECT_EQ(status, 200) << answer;
  EXPECT_EQ(answer["FailedRecordCount"], 0);
  EXPECT_EQ(answer["Records"].size(), 2u);
  EXPECT_THAT(
      Records().data,
      ElementsAre("{\"who\":{\"id\":7}, \"n\":1.0e3}",
                  "{\"z\":12345678901234567890123,\"who\":{\"id\":\"x\"}}"));
  EXPECT_THAT(Records().keys, ElementsAre("7", "x"));
}

TEST_F(RecordIntakeTest, TheKeyFieldIsAFieldPath) {
  node_.CreateActive("s", 1);
  for (const std::string path : {"a.b", "k8s.pod", "n.1", "$.n[0]", "$.id"}) {
    const auto [status, answer] = Take(Post(
        "/streams/s/records?partition_key_field=" + path,
        R"({"a":{"b":1},"a.b":0,"k8s.pod":2,"n":[4,3],"$":{"id":5},"id":0})"));
    EXPECT_EQ(status, 200) << answer;
  }
  EXPECT_THAT(Records().keys, ElementsAre("1", "2", "3", "4", "5"));
}

TEST_F(RecordIntakeTest, LinesOfNdjsonAreABatch) {
  node_.CreateActive("s", 1);
  HttpRequest request = Post("/streams/s/records", "{\"a\":1}\r\n\n{\"a\":2}",
                             "application/x-ndjson");
  request.headers.push_back({"x-partition-key", "k"});
  EXPECT_EQ(Take(request).first, 200);
  EXPECT_THAT(Records().data, ElementsAre("{\"a\":1}", "{\"a\":2}"));
  EXPECT_THAT(Records().keys, ElementsAre("k", "k"));
}

TEST_F(RecordIntakeTest, ContentTypesOfJsonLinesAreOne) {
  node_.CreateActive("s", 1);
  std::vector<std::string> expected;
  for (const std::string type :
       {"application/x-ndjson", "application/ndjson", "application/jsonl",
        "application/x-jsonlines", "application/json-lines",
        "Application/X-JSONL; charset=utf-8", "application/stream+json",
        "text/x-ndjson"}) {
    const auto [status, answer] = Take(Post(
        "/streams/s/records", "{\"a\":1}\n{\"type\":\"" + type + "\"}", type));
    EXPECT_EQ(status, 200) << type << answer;
    EXPECT_EQ(answer["Records"].size(), 2u) << type;
    expected.push_back("{\"a\":1}");
    expected.push_back("{\"type\":\"" + type + "\"}");
  }
  EXPECT_EQ(Records().data, expected);
}

TEST_F(RecordIntakeTest, JsonDocumentsThatFollowEachOtherAreABatch) {
  node_.CreateActive("s", 1);
  for (const std::string type : {"application/json", "application/x-ndjson"}) {
    // The last is as jq prints it.
    const auto [status, answer] =
        Take(Post("/streams/s/records?partition_key_field=a",
                  "{\"a\":1}{\"a\":2}\n{\n  \"a\": 3\n}\n", type));
    EXPECT_EQ(status, 200) << answer;
    EXPECT_EQ(answer["Records"].size(), 3u);
  }
  EXPECT_THAT(Records().data,
              ElementsAre("{\"a\":1}", "{\"a\":2}", "{\n  \"a\": 3\n}",
                          "{\"a\":1}", "{\"a\":2}", "{\n  \"a\": 3\n}"));
  EXPECT_THAT(Records().keys, ElementsAre("1", "2", "3", "1", "2", "3"));
}

TEST_F(RecordIntakeTest, OneJsonDocumentIsOneRecordAsItWasSent) {
  node_.CreateActive("s", 1);
  for (const std::string body : {"{\"a\": 1}\n", "hello", "\xEF\xBB\xBF{}"}) {
    const auto [status, answer] =
        Take(Post("/streams/s/records", body, "application/json"));
    EXPECT_EQ(status, 200) << answer;
    EXPECT_TRUE(answer.contains("SequenceNumber")) << answer;
  }
  EXPECT_THAT(Records().data, ElementsAre("{\"a\": 1}\n", "hello", "{}"));
}

TEST_F(RecordIntakeTest, Utf16BecomesUtf8) {
  node_.CreateActive("s", 1);
  // "[1,2]" and "\u20ac\r\n", as Windows saves them.
  EXPECT_EQ(Take(Post("/streams/s/records",
                      "\xFF\xFE[\0"
                      "1\0,\0"
                      "2\0]\0"s,
                      "application/json"))
                .first,
            200);
  EXPECT_EQ(Take(Post("/streams/s/records", "\xFF\xFE\xAC\x20\r\0\n\0"s,
                      "application/x-ndjson"))
                .first,
            200);
  EXPECT_THAT(Records().data, ElementsAre("1", "2", "\u20ac"));
  const auto [status, answer] = Take(Post("/streams/s/records",
                                          "\xFF\xFE"
                                          "1\0\n\0"
                                          "2"s,
                                          "application/x-ndjson"));
  EXPECT_EQ(status, 400);
  EXPECT_EQ(answer["message"],
            "the body is not valid UTF-16LE: it ends in the middle of a "
            "character; export it again (line 2, byte 1)");
}

TEST_F(RecordIntakeTest, ZeroBytesAreRejectedAndOtherLinesStayAsTheyAre) {
  node_.CreateActive("s", 1);
  for (const std::string type : {"application/json", "application/x-ndjson"}) {
    const auto [status, answer] =
        Take(Post("/streams/s/records", "{}\nb\0\x02"s, type));
    EXPECT_EQ(status, 400);
    EXPECT_TRUE(absl::StrContains(answer["message"].get<std::string>(),
                                  "at line 2, byte 2; save it as UTF-8"))
        << answer;
  }
  // A terminal's colors, and an old code page.
  const std::string line = "\x1B[31mred\x1B[0m Jos\xE9";
  Take(Post("/streams/s/records", line, "application/x-ndjson"));
  EXPECT_THAT(Records().data, ElementsAre(line));
}

TEST_F(RecordIntakeTest, WhatIsPackedIsUnpacked) {
  node_.CreateActive("s", 1);
  const auto put = [&](const std::string& encoding, const std::string& body,
                       const std::string& type) {
    HttpRequest request = Post("/streams/s/records", body, type);
    request.headers.push_back({"content-encoding", encoding});
    return Take(request);
  };
  const std::string lines = "{\"a\":1}\n{\"a\":2}\n";
  EXPECT_EQ(put("gzip", Gzip(lines), "application/x-ndjson").first, 200);
  EXPECT_EQ(put("zstd", Zstd("[3,4]"), "application/json").first, 200);
  EXPECT_EQ(put("deflate", Deflate("any\nbytes"), "text/plain").first, 200);
  EXPECT_THAT(Records().data,
              ElementsAre("{\"a\":1}", "{\"a\":2}", "3", "4", "any\nbytes"));

  const auto [bomb_status, bomb] =
      put("gzip", Gzip(std::string((20 << 20) + 1, '\n')), "application/jsonl");
  EXPECT_EQ(bomb_status, 413);
  EXPECT_TRUE(absl::StrContains(bomb["message"].get<std::string>(),
                                "exceeds the limit of 20971520 bytes"));
  const auto [other_status, other] = put("br", "x", "text/plain");
  EXPECT_EQ(other_status, 415);
  EXPECT_TRUE(absl::StrContains(other["message"].get<std::string>(),
                                "Content-Encoding 'br'"));
  EXPECT_EQ(put("gzip", "{}", "application/json").first, 400);
  EXPECT_EQ(Records().data.size(), 5u);
}

TEST_F(RecordIntakeTest, PackedBytesThatAreSaidToBeTextAreRefused) {
  node_.CreateActive("s", 1);
  const std::string packed = Gzip("{\"a\":1}\n{\"a\":2}\n");
  // The last is what curl says of any body unless it is told otherwise.
  for (const std::string type :
       {"application/x-ndjson", "application/json", "text/plain",
        "application/x-www-form-urlencoded"}) {
    const auto [status, answer] =
        Take(Post("/streams/s/records", packed, type));
    EXPECT_EQ(status, 415) << type;
    EXPECT_EQ(
        answer["message"],
        absl::StrCat(
            "the body is compressed with gzip, but its Content-Type is ", type,
            "; send the header 'Content-Encoding: gzip' to decompress it, or "
            "'Content-Type: application/octet-stream' to store it unchanged"));
  }
  EXPECT_EQ(Take(Post("/streams/s/records", packed, "application/octet-stream"))
                .first,
            200);
  EXPECT_THAT(Records().data, ElementsAre(packed));
}

TEST_F(RecordIntakeTest, AsManyRecordsAsFitAreTakenInTheirOrder) {
  node_.CreateActive("s", 1);
  std::string body;
  std::vector<std::string> expected;
  for (int i = 0; i < 1234; ++i) {
    expected.push_back(absl::StrCat("{\"n\":", i, "}"));
    absl::StrAppend(&body, expected.back(), "\n");
  }
  const auto [status, answer] =
      Take(Post("/streams/s/records", body, "application/x-ndjson"));
  EXPECT_EQ(status, 200);
  EXPECT_EQ(answer["FailedRecordCount"], 0);
  EXPECT_EQ(answer["Records"].size(), expected.size());
  EXPECT_EQ(Records().data, expected);
  std::string one_too_many;
  for (size_t i = 0; i <= IntakeBody::kRecordsMax; ++i) one_too_many += "1\n";
  const auto [refused, error] =
      Take(Post("/streams/s/records", one_too_many, "application/x-ndjson"));
  EXPECT_EQ(refused, 413);
  EXPECT_EQ(error["message"],
            "the body has 200001 records, which exceeds the limit of 200000; "
            "split it into smaller requests");
}

TEST_F(RecordIntakeTest, ARecordThatIsTooLargeIsFoundBeforeAnyIsWritten) {
  node_.CreateActive("s", 1);
  std::string body;
  for (int i = 0; i < 600; ++i) body += "{}\n";
  absl::StrAppend(&body, "{\"a\":\"", std::string(1 << 20, 'x'), "\"}");
  const auto [status, answer] = Take(
      Post("/streams/s/records?partition_key=k", body, "application/x-ndjson"));
  EXPECT_EQ(status, 400);
  EXPECT_EQ(answer["message"],
            "nothing was written: record 601 of 601: record is 1048585 bytes "
            "including its partition key, which exceeds the limit of 1048576 "
            "bytes for stream 's'; send a smaller record, or raise the limit "
            "(up to 10 MiB) with UpdateMaxRecordSize");
  EXPECT_THAT(Records().data, ElementsAre());
}

TEST_F(RecordIntakeTest, WithoutAKeyEachRecordGetsARandomOne) {
  node_.CreateActive("s", 1);
  Take(Post("/streams/s/records", "[1,2]", "application/json"));
  const std::vector<std::string> keys = Records().keys;
  ASSERT_EQ(keys.size(), 2u);
  EXPECT_NE(keys[0], keys[1]);
}

TEST_F(RecordIntakeTest, WhatIsWrongIsSaid) {
  node_.CreateActive("s", 1);
  const auto message = [&](HttpRequest request, int status) {
    const auto [got, answer] = Take(std::move(request));
    EXPECT_EQ(got, status) << answer;
    return answer.value("message", "");
  };
  const std::string path = "/streams/s/records";
  EXPECT_EQ(message(Post("/streams/none/records", "x"), 404),
            "Stream none under account 000000000000 not found.");
  EXPECT_TRUE(
      absl::StrContains(message(Post(path, "[1,", "application/json"), 400),
                        "not a valid JSON array"));
  EXPECT_TRUE(
      absl::StrContains(message(Post(path, "[]", "application/json"), 400),
                        "contains no records"));
  EXPECT_TRUE(absl::StrContains(message(Post(path + "?key=1", "x"), 400),
                                "unknown query parameter 'key'"));
  for (const std::string bad : {"%zz", "%+1", "% 1", "%1", "%"}) {
    EXPECT_TRUE(absl::StrContains(
        message(Post(absl::StrCat(path, "?partition_key=", bad), "x"), 400),
        "URL-encoded"))
        << bad;
  }
  const auto field = [&](const std::string& record) {
    return message(Post(path + "?partition_key_field=a.b", record), 400);
  };
  EXPECT_TRUE(absl::StrContains(field("x"), "record 1 is not a JSON object"));
  EXPECT_TRUE(absl::StrContains(field("{\"a\":1}"), "has no field 'a.b'"));
  for (const std::string key :
       {"1.5", "12345678901234567890123", "null", "\"\"", "{}", "[]"}) {
    EXPECT_TRUE(
        absl::StrContains(field("{\"a\":{\"b\":" + key + "}}"),
                          "field 'a.b' of record 1 cannot be a partition key"))
        << key;
  }
  EXPECT_EQ(message(Post(path + "?partition_key=", "x"), 400),
            "query parameter 'partition_key' must not be empty");
  EXPECT_TRUE(absl::StrContains(
      message(Post(path + "?partition_key_field=a&partition_key=b", "x"), 400),
      "specify only one of them"));
  EXPECT_EQ(message(Post(path + "?partition_key=%ff", "x"), 400),
            "the partition key is not valid UTF-8");
  HttpRequest get = Post(path, "");
  get.method = "GET";
  EXPECT_EQ(message(get, 405), "method not allowed; use POST to put records");
  EXPECT_THAT(Records().data, ElementsAre());
}

TEST_F(RecordIntakeTest, AStrangerGets401AndWhoMayNotPut403) {
  node_.CreateActive("s", 1);
  caller_.access_key_id = MakeKeyOfAnn(
      R"({"Statement": {"Effect": "Allow", "Action": "kinesis:Get*",
          "Resource": "*"}})");
  const auto [status, answer] = Take(Post("/streams/s/records", "x"));
  EXPECT_EQ(status, 403);
  EXPECT_EQ(answer["__type"], "AccessDeniedException");
  caller_.access_key_id = "none-that-is-known";
  caller_.port = Port::kAws;
  node_.access.ReplaceFileKeys(*AccessKeys::Make({{"ROOT", "root-secret"}}));
  EXPECT_EQ(Take(Post("/streams/s/records", "x")).first, 401);
  EXPECT_THAT(Records().data, ElementsAre());
}

TEST_F(RecordIntakeTest, AnythingNotCommittedIsNot200) {
  node_.CreateActive("s", 1);
  node_.replicas.refuse_with.assign(
      64, MakeError(ErrorReason::kNoLeader, "no leader"));
  const auto [status, answer] =
      Take(Post("/streams/s/records", "[1,2]", "application/json"));
  EXPECT_EQ(status, 503) << answer;
  EXPECT_EQ(answer["FailedRecordCount"], 2);
  EXPECT_EQ(answer["Records"][0]["ErrorCode"],
            "ProvisionedThroughputExceededException");
}

TEST_F(RecordIntakeTest, BehindAFailureNothingIsTried) {
  node_.CreateActive("s", 1);
  std::string body;
  for (int i = 0; i < 1200; ++i) absl::StrAppend(&body, i, "\n");
  // The second of the three requests that these take.
  node_.replicas.commit_first = 1;
  node_.replicas.refuse_with = {MakeError(ErrorReason::kNoLeader, "no leader")};
  const auto [status, answer] =
      Take(Post("/streams/s/records", body, "application/x-ndjson"));
  EXPECT_EQ(status, 503);
  EXPECT_EQ(answer["FailedRecordCount"], 700);
  ASSERT_EQ(answer["Records"].size(), 1200u);
  EXPECT_TRUE(answer["Records"][499].contains("SequenceNumber"));
  EXPECT_EQ(answer["Records"][500]["ErrorMessage"], "no leader");
  EXPECT_EQ(answer["Records"][1000]["ErrorCode"],
            "ProvisionedThroughputExceededException");
  EXPECT_EQ(answer["Records"][1000]["ErrorMessage"],
            "not attempted, because an earlier record of the request failed; "
            "send it again");
  EXPECT_EQ(Records().data.size(), 500u);
}

TEST_F(RecordIntakeTest, ABodyIsUnpackedOnlyWhereThereIsRoomForIt) {
  node_.CreateActive("s", 1);
  HttpRequest request =
      Post("/streams/s/records", Gzip(std::string(5000, 'a')), "text/plain");
  request.headers.push_back({"content-encoding", "gzip"});
  auto exchange = std::make_shared<FakeExchange>(std::move(request));
  exchange->SetRoom(4999);
  intake_.Serve(exchange);
  EXPECT_EQ(exchange->response().status, 503);
  EXPECT_THAT(Records().data, ElementsAre());
}

TEST_F(RecordIntakeTest, OnlyPrefixedHeadersAreStored) {
  node_.CreateActive("s", 1);
  EXPECT_EQ(PostLines("1\n2", {{"x-record-header-b", "1"},
                               {"authorization", "Basic secret"},
                               {"cookie", "secret"},
                               {"x-record-header-a", ""},
                               {"x-record-header-b", "\xFF"}})
                .first,
            200);
  PostLines("3", {{"traceparent", "p"}});
  node_.replicas.known.at(0).report.format_level = kFormatLevelFloor;
  EXPECT_EQ(PostLines("4", {{"x-record-header-a", "1"}}).second["__type"],
            "ResourceInUseException");
  const std::string all =
      EncodedHeaderList({{"b", "1"}, {"a", ""}, {"b", "\xFF"}});
  EXPECT_THAT(StoredHeaders(), ElementsAre(all, all, ""));
  EXPECT_THAT(Records().data, ElementsAre("1", "2", "3"));
}

TEST_F(RecordIntakeTest, HeadersCountTowardEveryLimit) {
  node_.CreateActive("s", 1);
  const HttpHeader large{"x-record-header-a", std::string(32'000, 'v')};
  const auto rejection = [&](const std::string& body,
                             const std::vector<HttpHeader>& headers) {
    const auto [status, answer] = PostLines(body, headers);
    EXPECT_EQ(status, 400);
    return answer.value("message", "");
  };
  EXPECT_THAT(rejection("1", {{"x-record-header-", "v"}}),
              testing::HasSubstr("the name of header 1 has 0 bytes"));
  EXPECT_THAT(rejection("1", {large, large}),
              testing::HasSubstr("limit of 32768"));
  EXPECT_THAT(rejection(ShortLines(3'000), {large}),
              testing::HasSubstr("limit of 67108864 bytes per request"));
  EXPECT_THAT(rejection(ShortLines(600) + std::string(1'020'000, 'x'), {large}),
              testing::HasSubstr("nothing was written: record 601 of 601"));
  EXPECT_THAT(StoredHeaders(), ElementsAre());
  // They exceed the size of one PutRecords request.
  EXPECT_EQ(PostLines(ShortLines(400), {large}).first, 200);
}

}  // namespace
}  // namespace trireme
