#include "storage/objects/s3_traces.h"

#include <set>
#include <string>

#include "tests/unit/storage/objects/scripted_s3.h"

namespace trireme {
namespace {

using ::absl::StatusCode;
using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::SizeIs;

class S3TracesTest : public ScriptedS3Fixture {
 protected:
  static constexpr char kListOne[] =
      "GET /b/?delimiter=%2F&prefix=p%2Fone&versions=";
  static constexpr char kWhole[] = "<IsTruncated>false</IsTruncated>";

  S3TracesTest() { SetKey(); }

  static std::string Entry(const char* element, const char* name,
                           const char* id, bool is_latest = false) {
    return absl::StrCat("<", element, "><Key>p/", name, "</Key><VersionId>", id,
                        "</VersionId><IsLatest>", is_latest ? "true" : "false",
                        "</IsLatest></", element, ">");
  }
  void AddVersions(const std::string& entries, const char* end = kWhole) {
    s3_.Add(200,
            "<ListVersionsResult>" + entries + end + "</ListVersionsResult>");
  }
  void AddUploads(const std::string& entries = "") {
    s3_.Add(200, "<ListMultipartUploadsResult>" + entries + kWhole +
                     "</ListMultipartUploadsResult>");
  }
  void AddMarked() { s3_.Add(204, "", {{"x-amz-delete-marker", "true"}}); }
  void AddDenied() { s3_.Add(403, S3Error("AccessDenied")); }
  void ReadVersionedObject() {
    s3_.Add(200, "x", {{"etag", "e"}, {"x-amz-version-id", "7"}});
    ASSERT_EQ(store().Get("marker").status(), absl::OkStatus());
  }
  absl::Status List() { return store().ListTraces("", &names_); }

  std::set<std::string> names_;
};

TEST_F(S3TracesTest, RemovesTheVersionsOfEveryPageAndThenTheMarkers) {
  AddMarked();
  AddVersions(
      Entry("DeleteMarker", "one", "m", true) + Entry("Version", "one", "a+"),
      "<IsTruncated>true</IsTruncated><NextKeyMarker>p/one"
      "</NextKeyMarker><NextVersionIdMarker>a+</NextVersionIdMarker>");
  AddVersions(Entry("Version", "one", "null") + Entry("Version", "one2", "x"));
  s3_.Add(204);
  s3_.Add(404, S3Error("NoSuchVersion"));
  s3_.Add(204);
  EXPECT_EQ(store().Remove("one"), absl::OkStatus());
  EXPECT_THAT(s3_.calls(),
              ElementsAre("DELETE /b/p/one", kListOne,
                          "GET /b/?delimiter=%2F&key-marker=p%2Fone&prefix=p%"
                          "2Fone&version-id-marker=a%2B&versions=",
                          "DELETE /b/p/one?versionId=a%2B",
                          "DELETE /b/p/one?versionId=null",
                          "DELETE /b/p/one?versionId=m"));
}

TEST_F(S3TracesTest, ALockedVersionIsHiddenBehindOneMarker) {
  AddVersions(Entry("Version", "one", "a", true));
  AddUploads();
  EXPECT_EQ(List(), absl::OkStatus());
  AddVersions(Entry("Version", "one", "a", true));
  AddDenied();
  AddMarked();
  EXPECT_TRUE(TracesRemain(store().Remove("one")));
  EXPECT_EQ(s3_.calls().back(), "DELETE /b/p/one");

  AddVersions(Entry("DeleteMarker", "one", "m", true) +
              Entry("Version", "one", "a"));
  AddDenied();
  EXPECT_THAT(store().Remove("one"),
              FailsWith(StatusCode::kFailedPrecondition, "Object Lock"));
  EXPECT_EQ(s3_.calls().back(), "DELETE /b/p/one?versionId=a");
}

TEST_F(S3TracesTest, AListingShowsVersionsThatNoHeaderDoes) {
  AddVersions(Entry("Version", "one", "a") +
              "<CommonPrefixes><Prefix>p/run/</Prefix></CommonPrefixes>");
  AddUploads();
  EXPECT_EQ(List(), absl::OkStatus());
  EXPECT_THAT(names_, ElementsAre("one", "run/"));
  AddVersions(Entry("Version", "one", "a"));
  s3_.Add(204);
  EXPECT_EQ(store().Remove("one"), absl::OkStatus());
  EXPECT_EQ(s3_.calls().back(), "DELETE /b/p/one?versionId=a");
}

TEST_F(S3TracesTest, ABucketWithoutVersioningNeedsOneRequestForADeletion) {
  AddVersions(Entry("Version", "one", "null", true));
  AddUploads();
  EXPECT_EQ(List(), absl::OkStatus());
  s3_.Add(204);
  EXPECT_EQ(store().Remove("one"), absl::OkStatus());
  EXPECT_THAT(s3_.calls(), SizeIs(3));
}

TEST_F(S3TracesTest, ADeniedListingIsAnErrorOnlyOnceTheBucketShowsVersions) {
  AddDenied();
  AddDenied();
  EXPECT_EQ(List(), absl::OkStatus());
  EXPECT_EQ(List(), absl::OkStatus());
  EXPECT_THAT(s3_.calls(), SizeIs(2));

  ReadVersionedObject();
  AddDenied();
  EXPECT_THAT(List(), FailsWith(StatusCode::kFailedPrecondition,
                                "allow s3:ListBucketVersions"));
  AddMarked();
  AddDenied();
  EXPECT_TRUE(TracesRemain(store().Remove("one")));
  EXPECT_EQ(s3_.calls().back(), kListOne);
  AddDenied();
  AddMarked();
  EXPECT_TRUE(TracesRemain(store().Remove("two")));
  EXPECT_EQ(s3_.calls().back(), "DELETE /b/p/two");
}

TEST_F(S3TracesTest, AServiceMayHaveVersionIdsButNoVersions) {
  ReadVersionedObject();
  s3_.Add(501, S3Error("NotImplemented"));
  s3_.Add(200,
          absl::StrCat("<ListBucketResult>", kWhole, "</ListBucketResult>"));
  EXPECT_EQ(List(), absl::OkStatus());
  EXPECT_THAT(names_, IsEmpty());
  s3_.Add(204);
  EXPECT_EQ(store().Remove("one"), absl::OkStatus());
  EXPECT_EQ(s3_.calls().back(), "DELETE /b/p/one");
  EXPECT_THAT(s3_.calls(), SizeIs(4));
}

TEST_F(S3TracesTest, AnEmptyListingDoesNotKeepAnObject) {
  ReadVersionedObject();
  s3_.Add(204);
  AddVersions("");
  EXPECT_EQ(store().Remove("one"), absl::OkStatus());
  EXPECT_THAT(s3_.calls(),
              ElementsAre("GET /b/p/marker", "DELETE /b/p/one", kListOne));
}

TEST_F(S3TracesTest, AnIncompleteListingOfVersionsIsAnError) {
  AddMarked();
  AddVersions(Entry("Version", "one", ""));
  EXPECT_TRUE(TracesRemain(store().Remove("one")));
  AddVersions("", "<IsTruncated>true</IsTruncated>");
  AddUploads();
  EXPECT_THAT(List(), FailsWith(StatusCode::kFailedPrecondition, "truncated"));
}

TEST_F(S3TracesTest, AbortsTheUnfinishedUploadsOfThatNameOnly) {
  const std::string uploads =
      "<Upload><Key>p/one</Key><UploadId>u</UploadId></Upload>"
      "<Upload><Key>p/one2</Key><UploadId>v</UploadId></Upload>";
  AddVersions("");
  AddUploads(uploads);
  EXPECT_EQ(List(), absl::OkStatus());
  EXPECT_THAT(names_, ElementsAre("one", "one2"));
  s3_.Add(204);
  AddUploads(uploads);
  s3_.Add(204);
  EXPECT_EQ(store().Remove("one"), absl::OkStatus());
  EXPECT_EQ(s3_.calls().back(), "DELETE /b/p/one?uploadId=u");
}

}  // namespace
}  // namespace trireme
