#include "server/delivery/channels/firehose/firehose_keys.h"

#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "storage/base/errors.h"

namespace trireme {
namespace {

v1::FirehoseBucket BucketWith(const std::string& prefix,
                              const std::string& error_prefix = "") {
  v1::FirehoseBucket bucket;
  bucket.set_prefix(prefix);
  bucket.set_error_prefix(error_prefix);
  return bucket;
}

// A key of 2023-11-14 22:13:20 UTC, with "*" in place of its UUID.
std::string FirehoseKeyIn(const v1::FirehoseBucket& bucket,
                          absl::string_view error_type = "") {
  absl::StatusOr<std::string> key = NewFirehoseKey(
      bucket,
      {"clicks", 7, absl::FromUnixSeconds(1'700'000'000), ".gz", error_type});
  if (!key.ok()) return key.status().ToString();
  const size_t uuid =
      key->find("clicks-7-") + sizeof("clicks-7-2023-11-14-22-13-20");
  return key->replace(uuid, 36, "*");
}

std::string ProblemOfKeys(const v1::FirehoseBucket& bucket) {
  const absl::Status checked = CheckFirehoseKeys(bucket, "clicks");
  if (checked.ok()) return "none";
  EXPECT_EQ(ReasonOf(checked), ErrorReason::kInvalidArgument);
  return std::string(checked.message());
}

TEST(FirehoseKeysTest, TheHourIsAppendedUnlessThePrefixHasATimestamp) {
  const std::string name = "clicks-7-2023-11-14-22-13-20-*.gz";
  EXPECT_EQ(FirehoseKeyIn(BucketWith("")), "2023/11/14/22/" + name);
  EXPECT_EQ(FirehoseKeyIn(BucketWith("a!")), "a!2023/11/14/22/" + name);
  EXPECT_EQ(FirehoseKeyIn(BucketWith("y=!{timestamp:yy}/!{timestamp:MM}-")),
            "y=23/11-" + name);
  EXPECT_THAT(FirehoseKeyIn(BucketWith("!{firehose:random-string}/")),
              testing::MatchesRegex("[-0-9a-f]{11}/2023/11/14/22/clicks.*"));
}

TEST(FirehoseKeysTest, FailedRecordsGoBelowTheirErrorType) {
  const std::string name = "clicks-7-2023-11-14-22-13-20-*.gz";
  EXPECT_EQ(FirehoseKeyIn(BucketWith("a/"), "failed"),
            "a/failed/2023/11/14/22/" + name);
  EXPECT_EQ(FirehoseKeyIn(BucketWith("a/", "e/"), "failed"),
            "e/failed/2023/11/14/22/" + name);
  EXPECT_EQ(
      FirehoseKeyIn(BucketWith("a/", "e/!{firehose:error-output-type}/"), "x"),
      "e/x/" + name);
}

TEST(FirehoseKeysTest, TheTimeZoneAndTheExtensionApply) {
  v1::FirehoseBucket bucket;
  bucket.set_time_zone("Asia/Kathmandu");
  bucket.set_extension(".log");
  EXPECT_EQ(FirehoseKeyIn(bucket),
            "2023/11/15/03/clicks-7-2023-11-15-03-58-20-*.log");
}

TEST(FirehoseKeysTest, KeysOfTheSameSecondDiffer) {
  const FirehoseKey key{"clicks", 1, absl::UnixEpoch()};
  EXPECT_NE(NewFirehoseKey({}, key).value(), NewFirehoseKey({}, key).value());
}

TEST(FirehoseKeysTest, AnInvalidPrefixIsNamed) {
  for (const char* const prefix :
       {"/a", "a//b", "../a", "a/./b", "!{timestamp:'..'}/", "a\nb", "!{",
        "!{}", "!{timestamp:}", "!{timestamp:Q}",
        "!{firehose:error-output-type}", "!{partitionKeyFromLambda:id}"}) {
    EXPECT_THAT(ProblemOfKeys(BucketWith(prefix, "e/")),
                testing::HasSubstr(std::string("Prefix '") + prefix + "'"));
  }
  EXPECT_THAT(ProblemOfKeys(BucketWith("!{timestamp:yyyy}/")),
              testing::HasSubstr("needs ErrorOutputPrefix"));
  for (const char* const errors : {"../", "!{timestamp:yyyy}/"}) {
    EXPECT_THAT(ProblemOfKeys(BucketWith("", errors)),
                testing::HasSubstr("ErrorOutputPrefix '"));
  }
}

TEST(FirehoseKeysTest, APrefixAndItsSegmentsHaveLimits) {
  const std::string segment = std::string(240, 'a') + "/";
  EXPECT_EQ(ProblemOfKeys(BucketWith(segment + segment, "e/")), "none");
  EXPECT_THAT(ProblemOfKeys(BucketWith("a" + segment)),
              testing::HasSubstr("the limit is 240"));
  EXPECT_THAT(ProblemOfKeys(BucketWith(segment + segment + segment)),
              testing::HasSubstr("the limit is 512"));
}

TEST(FirehoseKeysTest, ATimeZoneOrAnExtensionCannotBeAPath) {
  for (const char* const zone :
       {"/etc/localtime", "localtime", "Europe/../UTC", "Mars/Olympus"}) {
    v1::FirehoseBucket bucket;
    bucket.set_time_zone(zone);
    EXPECT_THAT(ProblemOfKeys(bucket), testing::StartsWith("CustomTimeZone"));
  }
  for (const char* const extension : {"json", ".JSON", ".a/b"}) {
    v1::FirehoseBucket bucket;
    bucket.set_extension(extension);
    EXPECT_THAT(ProblemOfKeys(bucket), testing::StartsWith("FileExtension"));
  }
}

TEST(FirehoseKeysTest, ErrorKeysAreRecognizedByTheirWholePrefix) {
  v1::FirehoseBucket bucket =
      BucketWith("",
                 "e/!{firehose:error-output-type}/!{timestamp:yyyy/HH-SSS}/"
                 "!{firehose:random-string}");
  bucket.set_time_zone("Asia/Kolkata");
  const absl::string_view type = "processing-failed";
  const std::string key =
      NewFirehoseKey(
          bucket,
          {"clicks", 12, absl::FromUnixMillis(1'700'000'000'123), ".gz", type})
          .value();
  EXPECT_EQ(FirehoseErrorDirectory(bucket, type).value(),
            "e/processing-failed/");
  EXPECT_TRUE(IsFirehoseErrorKey(bucket, "clicks", type, key));
  EXPECT_FALSE(IsFirehoseErrorKey(bucket, "licks", type, key));
  EXPECT_FALSE(
      IsFirehoseErrorKey(bucket, "clicks", "http-endpoint-failed", key));
  EXPECT_FALSE(IsFirehoseErrorKey(bucket, "clicks", type, key + ".part"));
  for (const char letter : absl::string_view("yuYwMdDEHhamsS")) {
    bucket.set_error_prefix(
        absl::StrCat("e/!{timestamp:", std::string(1, letter),
                     "}/!{firehose:error-output-type}/"));
    EXPECT_EQ(FirehoseErrorDirectory(bucket, type).value(), "e/") << letter;
  }
}

}  // namespace
}  // namespace trireme
