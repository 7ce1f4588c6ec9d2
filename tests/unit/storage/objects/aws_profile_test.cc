#include "storage/objects/aws_profile.h"

#include "gmock/gmock.h"

namespace trireme {
namespace {

using ::testing::IsEmpty;
using ::testing::Pair;
using ::testing::UnorderedElementsAre;

constexpr char kText[] =
    "# written by hand\n"
    "[default]\n"
    "aws_access_key_id = first\n"
    "\n"
    "[ profile other ]\n"
    "region=eu-west-1\n"
    "S3 =\n"
    "  addressing_style = path\n"
    "; a remark = no value\n"
    "aws_access_key_id = an=other  \n"
    "no setting at all\n";

TEST(AwsProfileTest, ReadsOneSection) {
  EXPECT_THAT(ReadAwsProfile(kText, "default"),
              UnorderedElementsAre(Pair("aws_access_key_id", "first")));
  EXPECT_THAT(ReadAwsProfile(kText, "profile other"),
              UnorderedElementsAre(Pair("region", "eu-west-1"), Pair("s3", ""),
                                   Pair("s3.addressing_style", "path"),
                                   Pair("aws_access_key_id", "an=other"),
                                   Pair("no setting at all", "")));
  EXPECT_THAT(ReadAwsProfile(kText, "none"), IsEmpty());
}

TEST(AwsProfileTest, ReadsWhatWindowsSaves) {
  EXPECT_THAT(
      ReadAwsProfile("\xEF\xBB\xBF[default]\r\nregion = here\r\n", "default"),
      UnorderedElementsAre(Pair("region", "here")));
}

}  // namespace
}  // namespace trireme
