#include "storage/objects/s3_credentials.h"

#include <thread>

#include "absl/synchronization/blocking_counter.h"
#include "tests/unit/storage/objects/scripted_s3.h"

namespace trireme {
namespace {

using ::absl::StatusCode;
using ::testing::Each;
using ::testing::ElementsAre;
using ::testing::EndsWith;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;
using ::testing::SizeIs;

class S3CredentialsTest : public ScriptedS3Fixture {
 protected:
  void UseWebIdentity() {
    variables_["AWS_ENDPOINT_URL_STS"] = issuer_.url();
    variables_["AWS_ROLE_ARN"] = "arn:aws:iam::1:role/lake";
    variables_["AWS_WEB_IDENTITY_TOKEN_FILE"] = WriteFile("token", "first\n");
  }
  void UseContainer() {
    variables_["AWS_CONTAINER_CREDENTIALS_FULL_URI"] = issuer_.url() + "/key";
    variables_["AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"] =
        WriteFile("token", "first\n");
  }
  void UseProcess(const std::string& script) {
    WriteFile(".aws/config", "[default]\ncredential_process = sh " +
                                 WriteFile("script", script));
  }

  std::string InAnHour() {
    return absl::FormatTime(clock_.Now() + absl::Hours(1), absl::UTCTimeZone());
  }
  std::string StsKey(const std::string& id) {
    return absl::StrCat("<Response><Credentials><AccessKeyId>", id,
                        "</AccessKeyId><SecretAccessKey>s</SecretAccessKey>"
                        "<SessionToken>token-",
                        id, "</SessionToken><Expiration>", InAnHour(),
                        "</Expiration></Credentials></Response>");
  }
  std::string JsonKey(const std::string& id, const std::string& token_field) {
    return absl::StrCat(R"({"Version": 1, "AccessKeyId": ")", id,
                        R"(", "SecretAccessKey": "s", ")", token_field,
                        R"(": "token-)", id, R"(", "Expiration": ")",
                        InAnHour(), "\"}");
  }

  // Writes an object, and returns the id of the key that signed the request.
  std::string KeyInUse() {
    s3_.AddStored();
    EXPECT_EQ(Put(), absl::OkStatus());
    const size_t last = s3_.calls().size() - 1;
    std::string id = s3_.header(last, "authorization");
    id = id.substr(id.find('=') + 1, id.find('/') - id.find('=') - 1);
    EXPECT_EQ(s3_.header(last, "x-amz-security-token"), "token-" + id);
    return id;
  }

  ScriptedS3 issuer_;
};

TEST_F(S3CredentialsTest, RenewsARoleFiveMinutesEarlyWithTheNewToken) {
  UseWebIdentity();
  issuer_.Add(200, StsKey("a"));
  EXPECT_EQ(KeyInUse(), "a");
  EXPECT_EQ(issuer_.request(0).body,
            "Action=AssumeRoleWithWebIdentity&Version=2011-06-15"
            "&RoleArn=arn%3Aaws%3Aiam%3A%3A1%3Arole%2Flake"
            "&RoleSessionName=trireme&WebIdentityToken=first");
  EXPECT_EQ(issuer_.header(0, "authorization"), "");

  WriteFile("token", "second");
  clock_.Sleep(absl::Minutes(54));
  issuer_.Add(200, StsKey("b"));
  EXPECT_EQ(KeyInUse(), "a");
  clock_.Sleep(absl::Minutes(1));
  EXPECT_EQ(KeyInUse(), "b");
  EXPECT_THAT(issuer_.request(1).body, EndsWith("WebIdentityToken=second"));
}

TEST_F(S3CredentialsTest, RenewsTheKeyOfAContainer) {
  UseContainer();
  issuer_.Add(200, JsonKey("a", "Token"));
  EXPECT_EQ(KeyInUse(), "a");
  WriteFile("token", "second");
  clock_.Sleep(absl::Hours(1));
  issuer_.Add(200, JsonKey("b", "Token"));
  EXPECT_EQ(KeyInUse(), "b");
  EXPECT_THAT(issuer_.calls(), ElementsAre("GET /key", "GET /key"));
  EXPECT_EQ(issuer_.header(0, "authorization"), "first");
  EXPECT_EQ(issuer_.header(1, "authorization"), "second");
}

TEST_F(S3CredentialsTest, RunsTheProcessAgainBeforeItsKeyExpires) {
  UseProcess("cat " + WriteFile("key", JsonKey("a", "SessionToken")));
  EXPECT_EQ(KeyInUse(), "a");
  clock_.Sleep(absl::Minutes(30));
  WriteFile("key", JsonKey("b", "SessionToken"));
  EXPECT_EQ(KeyInUse(), "a");
  clock_.Sleep(absl::Minutes(25));
  EXPECT_EQ(KeyInUse(), "b");
}

TEST_F(S3CredentialsTest, RereadsTheKeyOfTheSelectedProfile) {
  const auto write = [this](const std::string& id) {
    WriteFile(".aws/credentials",
              absl::StrCat("[default]\naws_access_key_id = other\n"
                           "[work]\naws_secret_access_key = s\n"
                           "aws_access_key_id = ",
                           id, "\naws_session_token = token-", id));
  };
  variables_["AWS_PROFILE"] = "work";
  WriteFile(".aws/config", "[default]\nregion=one\n[profile work]\nregion=two");
  write("a");
  EXPECT_EQ(KeyInUse(), "a");
  EXPECT_THAT(s3_.header(0, "authorization"), HasSubstr("/two/s3/"));
  write("b");
  clock_.Sleep(absl::Minutes(1));
  EXPECT_EQ(KeyInUse(), "b");
}

TEST_F(S3CredentialsTest, AnUploadOutlastsItsKey) {
  UseWebIdentity();
  issuer_.Add(200, StsKey("a"));
  s3_.Add(200, "<Result><UploadId>u</UploadId></Result>");
  s3_.AddStored();
  s3_.Add(200, "<Result><ETag>tag</ETag></Result>");
  constexpr size_t kPartBytes = 16u << 20;
  store_ = Open(kPartBytes);
  const auto writer = store().Create("one").value();
  ASSERT_EQ(writer->Write(std::string(kPartBytes, 'x')), absl::OkStatus());
  clock_.Sleep(absl::Hours(2));
  issuer_.Add(200, StsKey("b"));
  EXPECT_EQ(writer->Finish(), absl::OkStatus());
  EXPECT_EQ(s3_.header(1, "x-amz-security-token"), "token-a");
  EXPECT_EQ(s3_.header(2, "x-amz-security-token"), "token-b");
}

TEST_F(S3CredentialsTest, FetchesOnceForAllStoresAndThreads) {
  constexpr int kThreads = 4;
  UseWebIdentity();
  const S3Place place = Parse().value();
  absl::BlockingCounter waiting(kThreads);
  issuer_.Add([&](const auto& exchange) {
    waiting.Wait();
    exchange->Respond({.body = absl::Cord(StsKey("a"))});
  });
  std::vector<absl::Status> results(kThreads);
  std::vector<std::thread> threads;
  for (absl::Status& result : results) {
    s3_.Add(204);
    threads.emplace_back([&] {
      int polls = 0;
      // By its second poll, a thread is fetching or has waited for the key.
      const auto stops = [&] {
        if (++polls == 2) waiting.DecrementCount();
        return false;
      };
      result = S3Store(place, {.stops = stops, .clock = &clock_}).Remove("one");
    });
  }
  for (std::thread& thread : threads) thread.join();
  EXPECT_THAT(results, Each(absl::OkStatus()));
  EXPECT_THAT(issuer_.calls(), SizeIs(1));
}

TEST_F(S3CredentialsTest, AFailedRenewalIsReportedWhileTheKeyIsStillUsed) {
  UseWebIdentity();
  issuer_.Add(200, StsKey("a"));
  EXPECT_EQ(KeyInUse(), "a");
  clock_.Sleep(absl::Minutes(56));
  issuer_.Add(403, S3Error("AccessDenied"));
  EXPECT_EQ(KeyInUse(), "a");
  EXPECT_EQ(KeyInUse(), "a");
  const auto denied = FailsWith(StatusCode::kPermissionDenied, "role/lake");
  EXPECT_THAT(reported_, ElementsAre(denied));

  clock_.Sleep(absl::Minutes(4));
  issuer_.Add(403, S3Error("AccessDenied"));
  EXPECT_THAT(Put(), denied);
  EXPECT_THAT(s3_.calls(), SizeIs(3));
}

TEST_F(S3CredentialsTest, RetriesASourceThatIsUnavailable) {
  UseWebIdentity();
  issuer_.Add(400, S3Error("IDPCommunicationError"));
  issuer_.Add(503);
  issuer_.Add(200, StsKey("a"));
  EXPECT_EQ(KeyInUse(), "a");
  EXPECT_THAT(reported_, Not(IsEmpty()));
}

TEST_F(S3CredentialsTest, ReplacesAKeyThatS3RejectsOnce) {
  UseWebIdentity();
  for (const char* id : {"a", "b", "c"}) issuer_.Add(200, StsKey(id));
  s3_.Add(400, S3Error("ExpiredToken"));
  EXPECT_EQ(KeyInUse(), "b");
  clock_.Sleep(absl::Minutes(1));
  s3_.Add(400, S3Error("ExpiredToken"));
  s3_.Add(400, S3Error("ExpiredToken"));
  EXPECT_THAT(Put(), FailsWith(StatusCode::kPermissionDenied, "ExpiredToken"));
  EXPECT_THAT(issuer_.calls(), SizeIs(3));
}

TEST_F(S3CredentialsTest, ASourceThatFailsIsNotReplacedByTheNext) {
  UseWebIdentity();
  const auto fails = [this](const std::string& script, const char* reason) {
    UseProcess(script);
    clock_.Sleep(absl::Seconds(2));
    const absl::Status status = Put();
    EXPECT_THAT(status, FailsWith(StatusCode::kFailedPrecondition, reason));
    EXPECT_THAT(std::string(status.message()), Not(HasSubstr("hidden")));
  };
  const std::string key =
      R"(echo '{"AccessKeyId": "a", "SecretAccessKey": "hidden")";
  fails("exit 3", "exit code 3");
  fails(key + "'", "did not return a JSON object");
  fails(key + "}'", "Version must be 1");
  fails(key + R"(, "Version": 1, "Expiration": 5}')", "must be a string");
  fails(key + R"(, "Version": 1, "Expiration": "2020-01-01T00:00:00Z"}')",
        "expired at 2020-01-01");
  fails(key + R"(, "Version": 1, "SessionToken": "a\u000Ab"}')", "line break");
  fails("head -c 70000 /dev/zero", "more than 65536 bytes");
  EXPECT_THAT(issuer_.calls(), IsEmpty());
  EXPECT_THAT(s3_.calls(), IsEmpty());
}

TEST_F(S3CredentialsTest, AMissingKeyIsNotAMissingObject) {
  UseContainer();
  issuer_.Add(404, S3Error("NoSuchKey"));
  EXPECT_THAT(store().Get("one").status(),
              FailsWith(StatusCode::kFailedPrecondition, "credentials"));
}

TEST_F(S3CredentialsTest, AHangingProcessTimesOutAndCanBeCancelled) {
  UseProcess("exec tail -f /dev/null");
  on_poll_ = [this] {
    clock_.Sleep(absl::Seconds(20));
    is_cancelled_ = !reported_.empty();
  };
  EXPECT_THAT(Put(), FailsWith(StatusCode::kCancelled, "one"));
  EXPECT_THAT(reported_, ElementsAre(FailsWith(StatusCode::kUnavailable,
                                               "did not end within 1m")));
}

TEST_F(S3CredentialsTest, ACancelledFetchDoesNotFailTheNextCaller) {
  UseWebIdentity();
  issuer_.AddHold();
  on_poll_ = [this] { is_cancelled_ = issuer_.held() != nullptr; };
  EXPECT_THAT(Put(), FailsWith(StatusCode::kCancelled, "one"));
  on_poll_ = nullptr;
  is_cancelled_ = false;
  issuer_.Add(200, StsKey("a"));
  EXPECT_EQ(KeyInUse(), "a");
}

}  // namespace
}  // namespace trireme
