#include "server/delivery/channels/firehose/function_messages.h"

#include <string>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace trireme {
namespace {

// For the IDs "a" and "b": the data, "dropped", or the error code.
std::vector<std::string> ResultsOf(const std::string& records) {
  const std::vector<std::string> ids = {"a", "b"};
  const std::vector<Transformation> results =
      ParseTransformations(R"({"records": [)" + records + "]}", ids).value();
  std::vector<std::string> texts;
  for (const Transformation& one : results) {
    if (one.result == Transformation::Result::kFailed) {
      texts.emplace_back(one.error_code);
    } else {
      texts.push_back(one.result == Transformation::Result::kOk ? one.text
                                                                : "dropped");
    }
  }
  return texts;
}

TEST(FunctionMessagesTest, ResultsFollowTheOrderOfTheEvent) {
  EXPECT_THAT(ResultsOf(R"({"recordId": "b", "result": "Ok", "data": ""},
                           {"recordId": "c", "result": "Ok", "data": "eA=="},
                           {"recordId": "a", "result": "Ok", "data": "\/\/8=",
                            "metadata": {"partitionKeys": {}}})"),
              testing::ElementsAre("\xff\xff", ""));
}

TEST(FunctionMessagesTest, OnlyOkNeedsData) {
  EXPECT_THAT(ResultsOf(R"({"recordId": "a", "result": "Dropped"},
                           {"recordId": "b", "result": "ProcessingFailed"})"),
              testing::ElementsAre("dropped", "Lambda.ProcessingFailedStatus"));
}

TEST(FunctionMessagesTest, AMissingOrRepeatedIdFailsItsRecord) {
  const std::string dropped = R"({"recordId": "a", "result": "Dropped"},)";
  EXPECT_THAT(ResultsOf(dropped + dropped + dropped + R"(null, "b", {})"),
              testing::ElementsAre("Lambda.DuplicatedRecordId",
                                   "Lambda.MissingRecordId"));
}

TEST(FunctionMessagesTest, AnInvalidResultFailsOnlyItsRecord) {
  for (const std::string fields :
       {R"("data": "")", R"("result": "ok", "data": "")", R"("result": "Ok")",
        R"("result": "Ok", "data": null)", R"("result": "Ok", "data": 1234)",
        R"("result": "Ok", "data": "{not base64}")"}) {
    EXPECT_THAT(ResultsOf(R"({"recordId": "b", "result": "Dropped"},
                             {"recordId": "a", )" +
                          fields + "}"),
                testing::ElementsAre("Lambda.InvalidReturnFormat", "dropped"))
        << fields;
  }
}

TEST(FunctionMessagesTest, AResponseWithoutAListOfRecordsIsInvalid) {
  for (const char* const response :
       {"", "null", "[]", "{}", R"({"records": {}})", R"({"Records": []})",
        R"({"records": [)"}) {
    EXPECT_TRUE(
        absl::IsInvalidArgument(ParseTransformations(response, {}).status()))
        << response;
  }
}

TEST(FunctionMessagesTest, OnlyARecordOfAStreamHasMetadata) {
  const ChannelRecord record{.partition_key = "a\"b",
                             .sequence_number = "49",
                             .sub_sequence_number = 2,
                             .arrival_ms = 1'000,
                             .data = "x"};
  const std::string head =
      R"({"recordId":"49000002","approximateArrivalTimestamp":1000,)"
      R"("data":"eA==")";
  EXPECT_EQ(TransformationRecord(record, false), head + "}");
  EXPECT_EQ(
      TransformationRecord(record, true),
      head + R"(,"kinesisRecordMetadata":{"shardId":"shardId-000000000000",)"
             R"("sequenceNumber":"49","subsequenceNumber":2,)"
             R"("approximateArrivalTimestamp":1000,"partitionKey":"a\"b"}})");
}

}  // namespace
}  // namespace trireme
