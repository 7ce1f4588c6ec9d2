#include "server/base/config/user_path.h"

#include <pwd.h>
#include <unistd.h>

#include <filesystem>
#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/unit/server/base/config/scratch_home.h"

namespace trireme {
namespace {

using ::testing::HasSubstr;

class UserPathTest : public ::testing::Test {
 protected:
  // The resolved path, or the error.
  static std::string Resolved(const std::string& text,
                              PathResolver resolve = ResolvePath) {
    const absl::StatusOr<UserPath> resolved = resolve(text);
    return resolved.ok() ? resolved->path : resolved.status().ToString();
  }

  const ScratchHome home_;
};

TEST_F(UserPathTest, ALeadingTildeIsTheHomeDirectory) {
  EXPECT_EQ(Resolved("~"), home_.path());
  EXPECT_EQ(Resolved("~/a/b"), home_.path() + "/a/b");
  EXPECT_EQ(ResolvePath("~/a/b")->warning, "");
}

TEST_F(UserPathTest, OtherPathsAndUrlsAreUnchanged) {
  for (const char* text : {"", "data", "/data", "./~/data", "a/~", "a$", "a$1",
                           "s3://bucket/$prefix"}) {
    EXPECT_EQ(Resolved(text), text);
  }
}

TEST_F(UserPathTest, AUserNameIsLookedUp) {
  const passwd* const root = ::getpwnam("root");
  ASSERT_NE(root, nullptr);
  EXPECT_EQ(Resolved("~root/a"), std::string(root->pw_dir) + "/a");
  EXPECT_THAT(Resolved("~no-such-user/a"),
              HasSubstr("there is no user 'no-such-user'"));
}

TEST_F(UserPathTest, WithoutHomeTheUsersEntryIsUsed) {
  ::unsetenv("HOME");
  const passwd* const self = ::getpwuid(::geteuid());
  EXPECT_THAT(Resolved("~/a"),
              HasSubstr(self == nullptr ? std::string("HOME is not set")
                                        : std::string(self->pw_dir) + "/a"));
}

TEST_F(UserPathTest, VariablesAreRejected) {
  for (const char* text :
       {"$HOME/a", "${HOME}/a", "/data/$NODE", "/data/$(NODE)", "~/$USER"}) {
    EXPECT_THAT(Resolved(text), HasSubstr("variables are not expanded"));
  }
}

TEST_F(UserPathTest, APathThatExistsLiterallyIsKeptWithAWarning) {
  // The literal path wins even if the expanded one exists too.
  std::filesystem::create_directories(home_.path() + "/data");
  for (const char* text : {"~/data", "$HOME/data", "~no-such-user/data"}) {
    std::filesystem::create_directories(text);
    const absl::StatusOr<UserPath> resolved = ResolveDataDirectory(text);
    ASSERT_TRUE(resolved.ok()) << resolved.status();
    EXPECT_EQ(resolved->path, text);
    EXPECT_THAT(resolved->warning,
                HasSubstr(std::filesystem::absolute(text).string()));
  }
  EXPECT_EQ(Resolved("~", ResolveDataDirectory), "~");
}

TEST_F(UserPathTest, AStrayTildeDirectoryDoesNotCaptureOtherPaths) {
  std::filesystem::create_directories("~/other");
  EXPECT_EQ(Resolved("~/data"), home_.path() + "/data");
}

TEST_F(UserPathTest, ALinkToAMissingDiskIsNotBypassed) {
  std::filesystem::create_symlink("not-mounted", "~");
  EXPECT_EQ(Resolved("~/data"), "~/data");
}

TEST_F(UserPathTest, AHomeDirectoryIsNotADataDirectory) {
  for (const char* text : {"~", "~/", "~/.", "~root"}) {
    EXPECT_THAT(Resolved(text, ResolveDataDirectory),
                HasSubstr("use a subdirectory"));
  }
  EXPECT_EQ(Resolved("~/.data", ResolveDataDirectory), home_.path() + "/.data");
}

}  // namespace
}  // namespace trireme
