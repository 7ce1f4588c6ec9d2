// S3Store against a service that answers as the test says; a real one is asked
// by tests/cluster/backup_in_s3.
#include "storage/objects/s3_store.h"

#include <deque>
#include <utility>
#include <vector>

#include "gmock/gmock.h"
#include "server/http/http_server.h"

namespace trireme {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::StartsWith;

// Gives its answers in their order, then 200 without a body.
class ScriptedS3 : public HttpService {
 public:
  void Serve(std::shared_ptr<HttpExchange> exchange) override {
    const HttpRequest& request = exchange->request();
    asked.push_back(absl::StrCat(request.method, " ", request.target, " ",
                                 request.body.size()));
    authorization = std::string(request.Header("authorization"));
    condition = absl::StrCat(request.Header("if-match"),
                             request.Header("if-none-match"));
    HttpResponse response;
    if (!answers.empty()) {
      response.status = answers.front().first;
      response.body = absl::Cord(answers.front().second);
      answers.pop_front();
    }
    response.headers = {{"ETag", "\"tag\""}};
    exchange->Respond(std::move(response));
  }

  // The test reads them when nothing is asked.
  std::deque<std::pair<int, std::string>> answers;
  std::vector<std::string> asked;
  std::string authorization;
  std::string condition;
};

std::string Error(const std::string& code) {
  return absl::StrCat("<?xml version=\"1.0\"?><Error><Code>", code,
                      "</Code><Message>it &lt;says&gt;</Message></Error>");
}

class S3StoreTest : public ::testing::Test {
 protected:
  void SetUp() override {
    HttpServerOptions options;
    options.address = "127.0.0.1:0";
    options.threads = 1;
    auto server = HttpServer::Start(options, &service_);
    ASSERT_TRUE(server.ok()) << server.status();
    server_ = *std::move(server);
    S3Place place;
    place.name = "s3://b/p";
    place.url = absl::StrCat("http://127.0.0.1:", server_->port(), "/b");
    place.prefix = "p/";
    place.region = "here";
    place.key = {"id", "secret", "", "the test"};
    store_ = std::make_unique<S3Store>(place);
  }

  ScriptedS3 service_;
  std::unique_ptr<HttpServer> server_;
  std::unique_ptr<S3Store> store_;
};

TEST_F(S3StoreTest, SignsAndEncodes) {
  ASSERT_TRUE(store_->Replace("run/ä b", "", "123").ok());
  EXPECT_THAT(service_.asked, ElementsAre("PUT /b/p/run/%C3%A4%20b 3"));
  EXPECT_THAT(service_.authorization,
              StartsWith("AWS4-HMAC-SHA256 Credential=id/"));
  EXPECT_THAT(service_.authorization, HasSubstr("/here/s3/aws4_request"));
}

TEST_F(S3StoreTest, AsksAgainWhenTheServiceIsBusy) {
  service_.answers = {{503, Error("SlowDown")}, {500, ""}};
  EXPECT_TRUE(store_->Replace("one", "", "1").ok());
  EXPECT_EQ(service_.asked.size(), 3u);
}

TEST_F(S3StoreTest, RefusalsAreTypedAndToldAtOnce) {
  const auto put = [this](int http_status, const std::string& body) {
    service_.asked.clear();
    service_.answers = {{http_status, body}};
    absl::Status status = store_->Replace("one", "", "1");
    EXPECT_EQ(service_.asked.size(), 1u) << status;
    return status;
  };
  const absl::Status denied = put(403, Error("AccessDenied"));
  EXPECT_TRUE(absl::IsPermissionDenied(denied)) << denied;
  EXPECT_THAT(std::string(denied.message()),
              HasSubstr("s3://b/p/one: AccessDenied: it <says>"));
  EXPECT_THAT(std::string(denied.message()), HasSubstr("the test"));
  EXPECT_TRUE(absl::IsFailedPrecondition(put(404, Error("NoSuchBucket"))));
  EXPECT_TRUE(absl::IsFailedPrecondition(put(301, "")));
}

TEST_F(S3StoreTest, ReplacesWhatItHasRead) {
  service_.answers = {{404, Error("NoSuchKey")}};
  EXPECT_EQ(store_->Get("one")->version, "");
  EXPECT_TRUE(store_->Replace("one", "", "1").ok());
  EXPECT_EQ(service_.condition, "*");
  service_.answers = {{206, "bytes"}};
  const auto object = store_->Get("one");
  ASSERT_TRUE(object.ok()) << object.status();
  EXPECT_EQ(object->bytes, "bytes");
  service_.answers = {{412, Error("PreconditionFailed")}};
  EXPECT_TRUE(absl::IsAborted(store_->Replace("one", object->version, "2")));
  EXPECT_EQ(service_.condition, "\"tag\"");
  // A service that knows no conditions.
  service_.answers = {{501, Error("NotImplemented")}};
  EXPECT_TRUE(store_->Replace("one", object->version, "2").ok());
  EXPECT_EQ(service_.condition, "");
}

TEST_F(S3StoreTest, TellsTheSizeWithoutTheBytes) {
  service_.answers = {{200, "12345"}, {404, ""}};
  const auto size = store_->SizeOf("one");
  ASSERT_TRUE(size.ok()) << size.status();
  EXPECT_EQ(*size, 5u);
  EXPECT_THAT(service_.asked, ElementsAre("HEAD /b/p/one 0"));
  EXPECT_TRUE(absl::IsNotFound(store_->SizeOf("one").status()));
}

TEST_F(S3StoreTest, ListsEveryPage) {
  service_.answers = {
      {200,
       "<ListBucketResult><Prefix>p/</Prefix>"
       "<NextContinuationToken>a+b=</NextContinuationToken>"
       "<Contents><Key>p/x&amp;y</Key></Contents></ListBucketResult>"},
      {200,
       "<ListBucketResult><Prefix>p/</Prefix><CommonPrefixes>"
       "<Prefix>p/run/</Prefix></CommonPrefixes></ListBucketResult>"}};
  const auto names = store_->List("");
  ASSERT_TRUE(names.ok()) << names.status();
  EXPECT_THAT(*names, ElementsAre("run/", "x&y"));
  EXPECT_THAT(service_.asked,
              ElementsAre("GET /b/?delimiter=%2F&list-type=2&prefix=p%2F 0",
                          StartsWith("GET /b/?continuation-token=a%2Bb%3D&")));
}

TEST_F(S3StoreTest, ReadsInRanges) {
  service_.answers = {{206, std::string(16u << 20, 'x')}, {206, "rest"}};
  size_t bytes = 0;
  const auto take = [&bytes](absl::string_view piece) {
    bytes += piece.size();
    return absl::OkStatus();
  };
  ASSERT_TRUE(store_->Read("one", take).ok());
  EXPECT_EQ(bytes, (16u << 20) + 4);
  service_.answers = {{404, Error("NoSuchKey")}};
  EXPECT_TRUE(absl::IsNotFound(store_->Read("one", take)));
  service_.answers = {{416, Error("InvalidRange")}};
  EXPECT_TRUE(store_->Read("empty", take).ok());
  EXPECT_EQ(bytes, (16u << 20) + 4);
}

TEST_F(S3StoreTest, LargeObjectsGoInPartsAndHalfOnesAreDropped) {
  const std::string begun = "<UploadId>u&amp;1</UploadId>";
  service_.answers = {{200, begun}};
  const std::string large((16u << 20) + 1, 'x');
  {
    auto writer = store_->Create("one");
    ASSERT_TRUE(writer.ok() && (*writer)->Write(large).ok());
    ASSERT_TRUE((*writer)->Finish().ok());
  }
  EXPECT_THAT(service_.asked,
              ElementsAre("POST /b/p/one?uploads= 0",
                          "PUT /b/p/one?partNumber=1&uploadId=u%261 16777216",
                          "PUT /b/p/one?partNumber=2&uploadId=u%261 1",
                          StartsWith("POST /b/p/one?uploadId=u%261 ")));

  service_.asked.clear();
  service_.answers = {{200, begun}, {200, ""}, {200, ""}, {200, Error("Oops")}};
  {
    auto writer = store_->Create("two");
    ASSERT_TRUE(writer.ok() && (*writer)->Write(large).ok());
    const absl::Status finished = (*writer)->Finish();
    EXPECT_THAT(std::string(finished.message()), HasSubstr("Oops"));
  }
  EXPECT_EQ(service_.asked.back(), "DELETE /b/p/two?uploadId=u%261 0");
}

}  // namespace
}  // namespace trireme
