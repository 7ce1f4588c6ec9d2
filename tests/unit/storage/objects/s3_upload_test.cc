#include "storage/objects/s3_upload.h"

#include "tests/unit/server/base/http/http_services.h"
#include "tests/unit/storage/objects/scripted_s3.h"

namespace trireme {
namespace {

using ::absl::StatusCode;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::SizeIs;

constexpr char kUploadBegun[] =
    "<InitiateMultipartUploadResult><UploadId>u&amp;1</UploadId>"
    "</InitiateMultipartUploadResult>";
constexpr char kUploadCompleted[] =
    "<?xml version=\"1.0\"?>\n<CompleteMultipartUploadResult xmlns=\"x\">"
    "<ETag>&quot;all-2&quot;</ETag></CompleteMultipartUploadResult>";
constexpr char kAbortCall[] = "DELETE /b/p/one?uploadId=u%261";

// Each test scripts what follows the upload of two parts.
class S3UploadTest : public ScriptedS3Fixture {
 protected:
  S3UploadTest() {
    SetKey();
    s3_.Add(200, kUploadBegun);
    s3_.Add(200, "", {{"etag", "\"a\""}});
    s3_.Add(200, "", {{"etag", "\"b\""}});
  }

  const std::string two_parts_ = std::string(16u << 20, 'x') + "123";
};

TEST_F(S3UploadTest, SendsALargeObjectInPartsWithChecksums) {
  s3_.Add(200, kUploadCompleted);
  ASSERT_EQ(Put(two_parts_), absl::OkStatus());
  EXPECT_THAT(s3_.calls(),
              ElementsAre("POST /b/p/one?uploads=",
                          "PUT /b/p/one?partNumber=1&uploadId=u%261",
                          "PUT /b/p/one?partNumber=2&uploadId=u%261",
                          "POST /b/p/one?uploadId=u%261"));
  EXPECT_TRUE(s3_.request(1).body + s3_.request(2).body == two_parts_);
  EXPECT_EQ(s3_.header(2, "content-md5"), "ICy5YqxZB1uWSwcVLSNLcA==");
  EXPECT_THAT(s3_.request(3).body,
              HasSubstr("<PartNumber>1</PartNumber><ETag>\"a\"</ETag></Part>"
                        "<Part><PartNumber>2</PartNumber><ETag>\"b\"</ETag>"));
}

TEST_F(S3UploadTest, AllOfThousandsOfPartsButTheLastHaveOneSize) {
  constexpr size_t kParts = 2010;
  for (size_t i = 2; i < kParts; ++i) s3_.Add(200, "", {{"etag", "\"c\""}});
  s3_.Add(200, kUploadCompleted);
  store_ = Open(/*part_bytes=*/10);
  ASSERT_EQ(Put(std::string(10 * kParts - 3, 'x')), absl::OkStatus());
  for (size_t i = 1; i < kParts; ++i)
    ASSERT_THAT(s3_.request(i).body, SizeIs(10)) << i;
  EXPECT_THAT(s3_.request(kParts).body, SizeIs(7));
}

TEST_F(S3UploadTest, ACompletionWithoutAResultIsNoSuccess) {
  for (int i = 0; i < 40; ++i) s3_.Add(200, "  \n");
  EXPECT_THAT(Put(two_parts_),
              FailsWith(StatusCode::kUnavailable, "no complete result"));
  EXPECT_EQ(s3_.calls().back(), kAbortCall);
}

TEST_F(S3UploadTest, RetriesEveryKindOfFailureInsideA200) {
  const std::string completed = kUploadCompleted;
  s3_.Add(200, "");
  s3_.Add(200, "<?xml version=\"1.0\"?>\n   ");
  s3_.Add(200, completed.substr(0, completed.size() - 5));
  s3_.Add(200, "<html>Welcome</html>");
  s3_.Add(200, "   " + S3Error("InternalError"));
  s3_.Add(200, S3Error("SomethingNew"));
  s3_.AddDisconnect(/*after_head=*/true);
  s3_.Add(200, "  \n" + completed);
  EXPECT_EQ(Put(two_parts_), absl::OkStatus());
  EXPECT_THAT(reported_, SizeIs(7));
  EXPECT_THAT(s3_.calls(), SizeIs(11));
}

TEST_F(S3UploadTest, APermanentErrorInsideA200AbortsTheUpload) {
  s3_.Add(200, S3Error("InvalidPart"));
  EXPECT_THAT(Put(two_parts_),
              FailsWith(StatusCode::kFailedPrecondition, "InvalidPart"));
  EXPECT_THAT(reported_, IsEmpty());
  EXPECT_EQ(s3_.calls().back(), kAbortCall);
}

TEST_F(S3UploadTest, ACompletionMayBeSilentForMinutes) {
  s3_.AddHold();
  int minutes = 0;
  on_poll_ = [&] {
    if (s3_.held() == nullptr || minutes == 14) return;
    clock_.Sleep(absl::Minutes(1));
    if (++minutes < 14) return;
    s3_.held()->Respond({.body = absl::Cord(kUploadCompleted)});
  };
  EXPECT_EQ(Put(two_parts_), absl::OkStatus());
  EXPECT_THAT(reported_, IsEmpty());
}

TEST_F(S3UploadTest, WhitespaceKeepsACompletionAlive) {
  s3_.AddHold();
  const auto writer = std::make_shared<NotingWriter>();
  int minutes = 0;
  on_poll_ = [&] {
    const auto exchange = s3_.held();
    if (exchange == nullptr || minutes == 60) return;
    if (minutes == 0) exchange->BeginStream({}, writer);
    minutes += 5;
    clock_.Sleep(absl::Minutes(5));
    exchange->Write(absl::Cord(minutes < 60 ? " " : kUploadCompleted));
    EXPECT_EQ(writer->AwaitWritten(), true);
    if (minutes == 60) exchange->End();
  };
  EXPECT_EQ(Put(two_parts_), absl::OkStatus());
  EXPECT_THAT(reported_, IsEmpty());
}

TEST_F(S3UploadTest, RecognizesItsObjectAfterALostResponse) {
  s3_.AddDisconnect(/*after_head=*/false);
  s3_.Add(404, S3Error("NoSuchUpload"));
  s3_.Add([this](const auto& exchange) {
    const std::string name = "x-amz-meta-trireme-upload";
    exchange->Respond({.headers = {{name, s3_.header(0, name)}}});
  });
  EXPECT_EQ(Put(two_parts_), absl::OkStatus());
  EXPECT_EQ(s3_.calls().back(), "HEAD /b/p/one");
}

TEST_F(S3UploadTest, AnOlderObjectWithTheSameKeyIsNoSuccess) {
  s3_.Add(404, S3Error("NoSuchUpload"));
  s3_.Add(200, "", {{"x-amz-meta-trireme-upload", "another"}});
  EXPECT_THAT(Put(two_parts_),
              FailsWith(StatusCode::kUnavailable, "must be written again"));
}

TEST_F(S3UploadTest, ACancelledUploadIsAborted) {
  s3_.AddHold();
  s3_.Add(204);
  on_poll_ = [this] { is_cancelled_ = s3_.held() != nullptr; };
  EXPECT_THAT(Put(two_parts_), FailsWith(StatusCode::kCancelled, "one"));
  EXPECT_EQ(s3_.calls().back(), kAbortCall);
}

TEST_F(S3UploadTest, CannotBeFinishedAfterAFailedWrite) {
  store_ = Open(/*part_bytes=*/16U << 20);
  const auto writer = store().Create("one").value();
  is_cancelled_ = true;
  const absl::Status failure = writer->Write(two_parts_);
  ASSERT_FALSE(failure.ok());
  is_cancelled_ = false;
  EXPECT_EQ(writer->Write("more"), failure);
  EXPECT_EQ(writer->Finish(), failure);
  EXPECT_THAT(s3_.calls(), IsEmpty());
}

}  // namespace
}  // namespace trireme
