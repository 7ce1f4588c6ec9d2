#include "storage/objects/s3_store.h"

#include "tests/unit/storage/objects/scripted_s3.h"

namespace trireme {
namespace {

using ::absl::StatusCode;
using ::testing::ElementsAre;
using ::testing::StartsWith;

class S3StoreTest : public ScriptedS3Fixture {
 protected:
  S3StoreTest() { SetKey(); }

  void AddRange(const std::string& range, const std::string& bytes,
                const std::string& etag = "\"tag\"") {
    s3_.Add(206, bytes, {{"content-range", "bytes " + range}, {"etag", etag}});
  }
  absl::StatusOr<std::string> Read() {
    std::string bytes;
    absl::Status read = store().Read("one", [&](absl::string_view piece) {
      absl::StrAppend(&bytes, piece);
      return absl::OkStatus();
    });
    if (!read.ok()) return read;
    return bytes;
  }
};

TEST_F(S3StoreTest, ReplacesWhatItHasRead) {
  s3_.Add(404, S3Error("NoSuchKey"));
  EXPECT_EQ(store().Get("one").value().version, "");
  s3_.AddStored();
  EXPECT_EQ(store().Replace("one", "", "1"), absl::OkStatus());
  EXPECT_EQ(s3_.header(1, "if-none-match"), "*");

  AddRange("0-4/5", "bytes");
  const SmallObject object = store().Get("one").value();
  EXPECT_EQ(object.bytes, "bytes");
  s3_.Add(412, S3Error("PreconditionFailed"));
  AddRange("0-4/5", "other", "\"newer\"");
  EXPECT_TRUE(absl::IsAborted(store().Replace("one", object.version, "2")));
  EXPECT_EQ(s3_.header(3, "if-match"), "\"tag\"");
  s3_.Add(404, S3Error("NoSuchKey"));
  s3_.Add(404, S3Error("NoSuchKey"));
  EXPECT_TRUE(absl::IsAborted(store().Replace("one", object.version, "2")));
}

TEST_F(S3StoreTest, DropsTheQuotesForAServiceThatRejectsAnUnchangedETag) {
  s3_.Add(412, S3Error("PreconditionFailed"));
  AddRange("0-2/3", "old");
  s3_.AddStored();
  EXPECT_EQ(store().Replace("one", "\"tag\"", "2"), absl::OkStatus());
  EXPECT_EQ(s3_.header(0, "if-match"), "\"tag\"");
  EXPECT_EQ(s3_.header(2, "if-match"), "tag");

  s3_.Add(412, S3Error("PreconditionFailed"));
  AddRange("0-4/5", "other", "\"newer\"");
  EXPECT_TRUE(absl::IsAborted(store().Replace("one", "\"next\"", "3")));
  EXPECT_EQ(s3_.header(3, "if-match"), "next");
}

TEST_F(S3StoreTest, AServiceThatRejectsBothFormsOfAnETagIsNoConflict) {
  for (int form = 0; form < 2; ++form) {
    s3_.Add(412, S3Error("PreconditionFailed"));
    AddRange("0-2/3", "old");
  }
  EXPECT_THAT(store().Replace("one", "\"tag\"", "2"),
              FailsWith(StatusCode::kFailedPrecondition, "If-Match"));
}

TEST_F(S3StoreTest, ReplacesUnconditionallyIfConditionsAreNotImplemented) {
  s3_.Add(501, S3Error("NotImplemented"));
  s3_.AddStored();
  EXPECT_EQ(store().Replace("one", "\"tag\"", "2"), absl::OkStatus());
  EXPECT_EQ(s3_.header(1, "if-match"), "");
}

TEST_F(S3StoreTest, ReadsExactlyARange) {
  const auto read = [this] { return store().ReadRange("one", 2, 3); };
  AddRange("2-4/9", "cde");
  EXPECT_EQ(read().value(), "cde");
  EXPECT_EQ(s3_.header(0, "range"), "bytes=2-4");
  s3_.Add(200, "abcdefghi");
  EXPECT_EQ(read().value(), "cde");
  AddRange("2-3/4", "cd");
  EXPECT_THAT(read().status(),
              FailsWith(StatusCode::kOutOfRange, "fewer than 5 bytes"));
  AddRange("0-2/9", "abc");
  EXPECT_THAT(read().status().message(), ::testing::HasSubstr("Content-Range"));
  s3_.Add(404, S3Error("NoSuchKey"));
  EXPECT_TRUE(absl::IsNotFound(read().status()));
}

TEST_F(S3StoreTest, ItsOwnEarlierAttemptIsNoConflict) {
  const auto replace_when_stored_is = [this](const std::string& stored) {
    s3_.AddDisconnect(/*after_head=*/false);
    s3_.Add(412, S3Error("PreconditionFailed"));
    AddRange("0-3/4", stored);
    return store().Replace("one", "", "ours");
  };
  EXPECT_TRUE(absl::IsAborted(replace_when_stored_is("else")));
  // The connection is now reused, so libcurl itself repeats the request.
  EXPECT_EQ(replace_when_stored_is("ours"), absl::OkStatus());
}

TEST_F(S3StoreTest, OnlyNoSuchKeyMeansThatAnObjectIsMissing) {
  s3_.Add(404);
  EXPECT_THAT(store().Get("one").status(),
              FailsWith(StatusCode::kFailedPrecondition, "404"));
  s3_.Add(404);
  s3_.Add(404, S3Error("NoSuchBucket"));
  EXPECT_THAT(store().SizeOf("one").status(),
              FailsWith(StatusCode::kFailedPrecondition, "NoSuchBucket"));
  s3_.Add(404);
  s3_.Add(404, S3Error("NoSuchKey"));
  EXPECT_TRUE(absl::IsNotFound(store().SizeOf("one").status()));
  s3_.Add(404, S3Error("NoSuchKey"));
  EXPECT_TRUE(absl::IsNotFound(Read().status()));
  s3_.Add(404, S3Error("NoSuchKey"));
  EXPECT_EQ(store().Remove("one"), absl::OkStatus());
}

TEST_F(S3StoreTest, TellsTheSizeWithoutTheBytes) {
  s3_.Add(200, "12345");
  EXPECT_EQ(store().SizeOf("one").value(), 5u);
  EXPECT_THAT(s3_.calls(), ElementsAre("HEAD /b/p/one"));
}

TEST_F(S3StoreTest, ListsEveryPage) {
  s3_.Add(200,
          "<ListBucketResult><Prefix>p/</Prefix><IsTruncated>true</IsTruncated>"
          "<NextContinuationToken>a+b=</NextContinuationToken>"
          "<Contents><Key>p/</Key></Contents>"
          "<Contents><Key>p/x&amp;y</Key></Contents></ListBucketResult>");
  s3_.Add(200,
          "<ListBucketResult><IsTruncated>false</IsTruncated><CommonPrefixes>"
          "<Prefix>p/run/</Prefix></CommonPrefixes></ListBucketResult>");
  EXPECT_THAT(store().List("").value(), ElementsAre("run/", "x&y"));
  EXPECT_THAT(s3_.calls(),
              ElementsAre("GET /b/?delimiter=%2F&list-type=2&prefix=p%2F",
                          StartsWith("GET /b/?continuation-token=a%2Bb%3D&")));
}

TEST_F(S3StoreTest, AnIncompleteListIsAnError) {
  s3_.Add(200, "");
  s3_.Add(200,
          "<ListBucketResult><IsTruncated>true</IsTruncated>"
          "</ListBucketResult>");
  EXPECT_THAT(store().List("").status(),
              FailsWith(StatusCode::kFailedPrecondition, "is truncated"));
}

TEST_F(S3StoreTest, ReadsRangesUntilTheObjectEnds) {
  AddRange("0-2/5", "abc");
  AddRange("3-4/5", "de");
  EXPECT_EQ(Read().value(), "abcde");
  EXPECT_EQ(s3_.header(0, "range"), "bytes=0-16777215");
  EXPECT_EQ(s3_.header(1, "range"), "bytes=3-16777218");

  s3_.Add(416, S3Error("InvalidRange"));
  s3_.Add(200, "", {{"etag", "\"empty\""}});
  EXPECT_EQ(store().Get("one").value().version, "\"empty\"");
}

TEST_F(S3StoreTest, NeverJoinsRangesThatDoNotBelongTogether) {
  AddRange("0-2/5", "abc");
  AddRange("3-4/5", "DE", "\"new\"");
  EXPECT_THAT(Read().status(), FailsWith(StatusCode::kAborted, "replaced"));
  AddRange("0-2/5", "abc");
  AddRange("0-2/5", "abc");
  EXPECT_THAT(Read().status(),
              FailsWith(StatusCode::kFailedPrecondition, "at offset 3"));
}

TEST_F(S3StoreTest, AnObjectMayLookLikeAnError) {
  s3_.Add(200, S3Error("InternalError"));
  EXPECT_EQ(Read().value(), S3Error("InternalError"));
}

TEST_F(S3StoreTest, EveryRequestHasTheExpectedOwner) {
  S3Place place = Parse().value();
  place.expected_owner = "111122223333";
  store_ = std::make_unique<S3Store>(place, S3Retries{.clock = &clock_});
  s3_.Add(204);
  EXPECT_EQ(store().Remove("one"), absl::OkStatus());
  s3_.Add(403, S3Error("AccessDenied"));
  EXPECT_THAT(Put(), FailsWith(StatusCode::kPermissionDenied,
                               "expected bucket owner 111122223333"));
  for (const size_t request : {0, 1}) {
    EXPECT_EQ(s3_.header(request, "x-amz-expected-bucket-owner"),
              "111122223333");
    EXPECT_THAT(s3_.header(request, "authorization"),
                ::testing::HasSubstr(";x-amz-expected-bucket-owner"));
  }
}

TEST_F(S3StoreTest, OpenPassesOnTheCallbacks) {
  const std::map<std::string, std::string> environment = {
      {"AWS_ENDPOINT_URL_S3", s3_.url()},
      {"AWS_IGNORE_CONFIGURED_ENDPOINT_URLS", "false"},
      {"AWS_CONFIG_FILE", "/dev/null"},
      {"TRIREME_S3_ACCESS_KEY_ID", "id"},
      {"TRIREME_S3_SECRET_ACCESS_KEY", "secret"}};
  for (const auto& [name, value] : environment) {
    setenv(name.c_str(), value.c_str(), 1);
  }
  const auto opened = ObjectStore::Open(
      "s3://b", {.stops = [this] { return !reported_.empty(); },
                 .on_retry =
                     [this](const absl::Status& failure) {
                       reported_.push_back(failure);
                     }});
  for (const auto& [name, value] : environment) unsetenv(name.c_str());
  ASSERT_EQ(opened.status(), absl::OkStatus());
  s3_.Add(503, S3Error("SlowDown"));
  EXPECT_TRUE(absl::IsCancelled((*opened)->Remove("one")));
  EXPECT_THAT(reported_,
              ElementsAre(FailsWith(StatusCode::kUnavailable, "SlowDown")));
}

}  // namespace
}  // namespace trireme
