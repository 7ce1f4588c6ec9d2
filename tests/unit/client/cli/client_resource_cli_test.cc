#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/unit/client/cli/cli_fixture.h"

namespace trireme::cli {
namespace {

using ::testing::HasSubstr;

constexpr char kStreamArn[] = "arn:aws:kinesis:us-east-1:000000000000:stream/s";

TEST_F(CliTest, ResourcesAreTaggedByArn) {
  MakeStream();
  ASSERT_EQ(Run({"resource", "tag-resource", kStreamArn, "team=a", "env="}),
            kExitOk);
  EXPECT_THAT(out_, HasSubstr("set 2 tags on arn:"));
  ASSERT_EQ(Run({"resource", "untag-resource", kStreamArn, "team"}), kExitOk);
  ASSERT_EQ(Run({"resource", "list-tags-for-resource", kStreamArn, "--output",
                 "json"}),
            kExitOk);
  EXPECT_EQ(Json::parse(out_),
            Json::parse(R"({"Tags": [{"Key": "env", "Value": ""}]})"));
  EXPECT_EQ(Run({"resource", "tag-resource", "arn:none", "k=v"}),
            kExitNotFound);
}

TEST_F(CliTest, PoliciesArePutShownAndDeleted) {
  MakeStream();
  ASSERT_EQ(Run({"resource", "get-resource-policy", kStreamArn}), kExitOk);
  EXPECT_EQ(out_, "{}\n");
  ASSERT_EQ(Run({"resource", "put-resource-policy", kStreamArn, "--policy",
                 "{\"a\": 1}"}),
            kExitOk);
  ASSERT_EQ(
      Run({"resource", "get-resource-policy", kStreamArn, "--output", "json"}),
      kExitOk);
  EXPECT_EQ(Json::parse(out_), (Json{{"Policy", "{\"a\": 1}"}}));
  ASSERT_EQ(Run({"resource", "delete-resource-policy", kStreamArn}), kExitOk);
  EXPECT_EQ(fake_.calls("DeleteResourcePolicy"), 1);
}

TEST_F(CliTest, APolicyIsReadFromAFile) {
  MakeStream();
  // As Notepad saves it.
  const std::string path = TemporaryFile("\uFEFF{\n \"a\": 1\n}\n");
  ASSERT_EQ(Run({"resource", "put-resource-policy", kStreamArn, "--policy",
                 "file://" + path}),
            kExitOk)
      << err_;
  ASSERT_EQ(Run({"resource", "get-resource-policy", kStreamArn}), kExitOk);
  EXPECT_EQ(out_, "{\n \"a\": 1\n}\n\n");
  EXPECT_NE(Run({"resource", "put-resource-policy", kStreamArn, "--policy",
                 "file:///nowhere"}),
            kExitOk);
  EXPECT_THAT(err_, HasSubstr("cannot read /nowhere"));
}

}  // namespace
}  // namespace trireme::cli
