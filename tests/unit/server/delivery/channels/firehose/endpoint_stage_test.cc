#include "server/delivery/channels/firehose/endpoint_stage.h"

#include <optional>
#include <string>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace trireme {
namespace {

std::string VerdictOn(int status, const std::string& body) {
  const std::optional<RecordFailure> failure =
      FailureOfResponse({status, {}, body}, "17");
  return failure ? absl::StrCat(failure->code, ": ", failure->summary,
                                failure->detail.empty() ? "" : ": ",
                                failure->detail)
                 : "delivered";
}

TEST(EndpointStageTest, OnlyStatus200WithTheRequestsIdAcknowledges) {
  const std::string body = R"({"timestamp": 1, "requestId": "17"})";
  EXPECT_EQ(VerdictOn(200, body), "delivered");
  for (const int status : {201, 204, 301, 400, 500}) {
    EXPECT_EQ(VerdictOn(status, body),
              absl::StrCat("HttpEndpoint.DestinationException: the endpoint "
                           "responded with status ",
                           status));
  }
  for (const char* const other :
       {"", "17", R"("17")", "{}", R"({"requestId": "18"})",
        R"({"requestId": ["17"]})", R"([{"requestId": "17"}])",
        R"({"requestId": "17")"}) {
    EXPECT_THAT(VerdictOn(200, other),
                testing::StartsWith("HttpEndpoint.InvalidResponse"))
        << other;
  }
}

TEST(EndpointStageTest, TheEndpointsMessageIsKeptOnOneLine) {
  EXPECT_THAT(
      VerdictOn(413, R"({"errorMessage": "too\nlarge"})"),
      testing::MatchesRegex(
          "HttpEndpoint.RequestEntityTooLarge: .* 413: too[^\n]*large"));
}

}  // namespace
}  // namespace trireme
