#include "storage/objects/s3_client.h"

#include "storage/objects/s3_signature.h"
#include "tests/unit/storage/objects/scripted_s3.h"

namespace trireme {
namespace {

using ::absl::StatusCode;
using ::testing::Each;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::SizeIs;
using ::testing::StartsWith;

class S3ClientTest : public ScriptedS3Fixture {
 protected:
  S3ClientTest() { SetKey(); }

  // The next `count` requests are throttled.
  void Throttle(int count) {
    for (int i = 0; i < count; ++i) s3_.Add(503, S3Error("SlowDown"));
  }
};

TEST_F(S3ClientTest, SignsAndEncodesTheKey) {
  variables_["AWS_REGION"] = "here";
  s3_.AddStored();
  ASSERT_EQ(store().Replace("run/../ä b+", "", "123"), absl::OkStatus());
  EXPECT_THAT(s3_.calls(), ElementsAre("PUT /b/p/run/../%C3%A4%20b%2B"));
  const std::string authorization = s3_.header(0, "authorization");
  EXPECT_THAT(authorization, StartsWith("AWS4-HMAC-SHA256 Credential=id/"));
  EXPECT_THAT(authorization, HasSubstr("/here/s3/aws4_request"));
}

// These values are from the examples in AWS's documentation of S3.
TEST(S3SignatureTest, MatchesThePublishedExample) {
  CurlRequest request;
  request.url = "https://examplebucket.s3.amazonaws.com/test.txt";
  request.headers = {
      "x-amz-content-sha256: "
      "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855",
      "range:  bytes=0-9 "};
  SignForS3("us-east-1", "id", "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY",
            absl::FromUnixSeconds(1'369'353'600), &request);
  EXPECT_THAT(request.headers.back(),
              HasSubstr("=f0e8bdb87c964420e857bd35b5d6ed310bd44f0170aba48dd9103"
                        "9c6036bdb41"));
}

TEST_F(S3ClientTest, SendsAChecksumWithEachPut) {
  s3_.AddStored();
  s3_.AddStored();
  ASSERT_EQ(Put("123"), absl::OkStatus());
  ASSERT_EQ(Put(""), absl::OkStatus());
  EXPECT_EQ(s3_.header(0, "content-md5"), "ICy5YqxZB1uWSwcVLSNLcA==");
  EXPECT_EQ(s3_.header(1, "content-md5"), "1B2M2Y8AsgTpgAmY7PhCfg==");
}

TEST_F(S3ClientTest, RetriesAndReportsEachTransientFailure) {
  s3_.Add(500);
  s3_.Add(429);
  s3_.Add(400, S3Error("RequestTimeout"));
  s3_.Add(400, S3Error("BadDigest"));
  s3_.Add(409, S3Error("ConditionalRequestConflict"));
  s3_.Add(200, S3Error("InternalError"), {{"etag", "x"}});
  s3_.Add(200, "<html>Welcome</html>");
  s3_.AddStored();
  EXPECT_EQ(Put(), absl::OkStatus());
  const auto retried = [](const char* text) {
    return FailsWith(StatusCode::kUnavailable, text);
  };
  EXPECT_THAT(reported_,
              ElementsAre(retried("s3://b/p/one: HTTP status 500"),
                          retried("429"), retried("RequestTimeout"),
                          retried("BadDigest"), retried("Conflict"),
                          retried("InternalError"), retried("with ETag")));
  EXPECT_EQ(s3_.request(7).body, "123");
}

TEST_F(S3ClientTest, OutlastsMinutesOfThrottling) {
  Throttle(20);
  s3_.AddStored();
  EXPECT_EQ(Put(), absl::OkStatus());
  EXPECT_THAT(reported_, SizeIs(20));
  EXPECT_GT(clock_.Uptime(), absl::Minutes(2));
}

TEST_F(S3ClientTest, GivesUpAfterFiveMinutes) {
  Throttle(40);
  EXPECT_THAT(Put(), FailsWith(StatusCode::kUnavailable, "SlowDown"));
  EXPECT_EQ(absl::ToInt64Seconds(clock_.Uptime()), 300);
  EXPECT_THAT(reported_, SizeIs(s3_.calls().size() - 1));
}

TEST_F(S3ClientTest, WaitsAsLongAsRetryAfterSaysUpToAMinute) {
  s3_.Add(503, "", {{"retry-after", "7"}});
  s3_.Add(503, "", {{"retry-after", "86400"}});
  s3_.AddStored();
  EXPECT_EQ(Put(), absl::OkStatus());
  EXPECT_EQ(absl::ToInt64Seconds(clock_.Uptime()), 67);
}

TEST_F(S3ClientTest, GivesUpSoonerOnAnEndpointThatNeverResponded) {
  for (int i = 0; i < 20; ++i) s3_.AddDisconnect(/*after_head=*/false);
  EXPECT_THAT(Put(), FailsWith(StatusCode::kUnavailable,
                               s3_.url() + " from AWS_ENDPOINT_URL"));
  EXPECT_EQ(absl::ToInt64Seconds(clock_.Uptime()), 15);
}

TEST_F(S3ClientTest, RetriesARequestThatGetsNoResponse) {
  s3_.AddHold();
  s3_.AddStored();
  on_poll_ = [this] {
    if (s3_.held() && reported_.empty()) clock_.Sleep(absl::Seconds(20));
  };
  EXPECT_EQ(Put(), absl::OkStatus());
  EXPECT_THAT(reported_,
              ElementsAre(FailsWith(StatusCode::kUnavailable, "idle for 1m")));
}

TEST_F(S3ClientTest, CancellationEndsTheBackoff) {
  Throttle(10);
  on_poll_ = [this] { is_cancelled_ = reported_.size() == 3; };
  EXPECT_THAT(Put(), FailsWith(StatusCode::kCancelled, "s3://b/p/one"));
  EXPECT_THAT(s3_.calls(), SizeIs(3));
}

TEST_F(S3ClientTest, CancellationEndsARequestInFlight) {
  s3_.AddHold();
  on_poll_ = [this] { is_cancelled_ = s3_.held() != nullptr; };
  EXPECT_THAT(Put(), FailsWith(StatusCode::kCancelled, "s3://b/p/one"));
  EXPECT_THAT(reported_, IsEmpty());

  on_poll_ = nullptr;
  is_cancelled_ = false;
  s3_.AddStored();
  EXPECT_EQ(Put(), absl::OkStatus());
}

TEST_F(S3ClientTest, PermanentFailuresAreTypedAndNotRetried) {
  s3_.Add(403, S3Error("AccessDenied"));
  EXPECT_THAT(Put(), FailsWith(StatusCode::kPermissionDenied,
                               "s3://b/p/one: AccessDenied: it <says> "
                               "(credentials from AWS_ACCESS_KEY_ID)"));
  s3_.Add(400, S3Error("ExpiredToken"));
  EXPECT_THAT(Put(), FailsWith(StatusCode::kPermissionDenied, "ExpiredToken"));
  s3_.Add(404, S3Error("NoSuchBucket"));
  EXPECT_THAT(Put(),
              FailsWith(StatusCode::kFailedPrecondition, "NoSuchBucket"));
  EXPECT_THAT(s3_.calls(), SizeIs(3));
  EXPECT_THAT(reported_, IsEmpty());
}

TEST_F(S3ClientTest, FollowsTheBucketToItsRegionAndRemembersIt) {
  s3_.Add(301, S3Error("PermanentRedirect"),
          {{"x-amz-bucket-region", "eu-west-1"}});
  s3_.AddStored();
  s3_.Add(400, S3Error("AuthorizationHeaderMalformed",
                       "<Region>ap-south-1</Region>"));
  s3_.AddStored();
  EXPECT_EQ(Put(), absl::OkStatus());
  EXPECT_EQ(Put(), absl::OkStatus());
  EXPECT_THAT(s3_.header(0, "authorization"), HasSubstr("/us-east-1/"));
  EXPECT_THAT(s3_.header(1, "authorization"), HasSubstr("/eu-west-1/"));
  EXPECT_THAT(s3_.header(2, "authorization"), HasSubstr("/eu-west-1/"));
  EXPECT_THAT(s3_.header(3, "authorization"), HasSubstr("/ap-south-1/"));
}

// This service has our clock. In the torture test, the two are a day apart.
TEST_F(S3ClientTest, SignsOnceMoreIfTheServiceRejectsTheTime) {
  s3_.Add(403, S3Error("RequestTimeTooSkewed"));
  s3_.AddStored();
  EXPECT_EQ(Put(), absl::OkStatus());
  for (int i = 0; i < 2; ++i) s3_.Add(403, S3Error("RequestTimeTooSkewed"));
  EXPECT_THAT(Put(), FailsWith(StatusCode::kPermissionDenied, "TooSkewed"));
}

TEST_F(S3ClientTest, ExplainsARedirectThatItCannotFollow) {
  for (const char* region : {"one", "two"}) {
    s3_.Add(301, "", {{"x-amz-bucket-region", region}});
  }
  EXPECT_THAT(Put(), FailsWith(StatusCode::kFailedPrecondition,
                               "the region two, so set AWS_REGION"));
  const std::string elsewhere = s3_.url() + "/elsewhere";
  s3_.Add(307, "", {{"location", elsewhere}});
  EXPECT_THAT(Put(), FailsWith(StatusCode::kFailedPrecondition, elsewhere));
  EXPECT_THAT(s3_.calls(), Each("PUT /b/p/one"));
}

TEST_F(S3ClientTest, RejectsAKeyThatIsTooLong) {
  EXPECT_THAT(
      store().Remove(std::string(1023, 'x')),
      FailsWith(StatusCode::kInvalidArgument, "1025 bytes; the limit is 1024"));
}

}  // namespace
}  // namespace trireme
