#include "storage/backup/backup_index.h"

#include "absl/strings/str_replace.h"
#include "gmock/gmock.h"

namespace trireme {
namespace {

BackupIndex MakeIndex() {
  BackupIndex index;
  index.cluster = "main";
  index.cluster_id = "77";
  BackupPart part;
  part.file = "group-0";
  part.bytes = 5'000'000'000;
  part.sha256 = "ab";
  part.index = 9;
  part.term = 2;
  part.stamp_ms = -1;
  part.held = std::string("\0\xFF", 2);
  BackupPart second = part;
  second.group = 1;
  second.directory = "other";
  index.runs = {{"first", {part, second}, {second}, {second}, part, true},
                {"second", {part, second}}};
  return index;
}

TEST(BackupIndexTest, IsReadAsItWasWritten) {
  const BackupIndex index = MakeIndex();
  const auto read = BackupIndex::Parse(index.Text());
  ASSERT_TRUE(read.ok()) << read.status();
  EXPECT_EQ(read->Text(), index.Text());
  EXPECT_EQ(read->runs[1].bytes(), 10'000'000'000u);
  EXPECT_EQ(read->runs[1].groups[0].held, std::string("\0\xFF", 2));
  EXPECT_EQ(read->runs[1].NameOf(read->runs[1].groups[0]), "second/group-0");
  EXPECT_TRUE(BackupIndex::Parse(BackupIndex().Text())->runs.empty());
}

TEST(BackupIndexTest, ARunsNameSaysWhenItBegan) {
  const absl::Time time = absl::FromUnixMillis(1'795'453'200'123);
  const std::string name = BackupRun::NewName(time);
  EXPECT_THAT(name, ::testing::StartsWith("20261123T170000.123Z-"));
  EXPECT_EQ(BackupRun::StartOf(name), time);
  for (const char* other : {"", "lost+found", "20261123T170000.123Z-0123abcx",
                            "20261323T170000.123Z-0123abcd"})
    EXPECT_EQ(BackupRun::StartOf(other), std::nullopt) << other;
}

TEST(BackupIndexTest, AStampFromTheFutureExpiresNothing) {
  const absl::Time start = absl::FromUnixMillis(1'795'453'200'000);
  BackupRun run = MakeIndex().runs[1];
  run.name = BackupRun::NewName(start);
  run.groups[0].stamp_ms = absl::ToUnixMillis(start - absl::Hours(1));
  EXPECT_EQ(run.expiry_time(), start - absl::Hours(1));
  run.groups[1].stamp_ms = absl::ToUnixMillis(start + absl::Hours(48));
  EXPECT_EQ(run.expiry_time(), start);
}

TEST(BackupIndexTest, TellsOtherFormatsFromDamage) {
  const std::string text = MakeIndex().Text();
  for (const char* other :
       {"", "[]", "{}", R"({"format": 4, "runs": []})", R"({"format": "1"})"}) {
    EXPECT_TRUE(absl::IsInvalidArgument(BackupIndex::Parse(other).status()))
        << other;
  }
  using Change = std::pair<const char*, const char*>;
  for (const auto& [from, to] :
       {Change{"\"runs\"", "\"run\""}, Change{"\"ab\"", "7"},
        Change{"\"term\": 2", "\"term\": \"2\""},
        Change{"\"cluster\"", "\"name\""}, Change{"\"group-0\"", "\"../x\""},
        Change{"\"second\"", "\"..\""}, Change{"\"other\"", "\"..\""},
        Change{"\"second\"", "\"a/b\""}}) {
    const std::string damaged = absl::StrReplaceAll(text, {{from, to}});
    ASSERT_NE(damaged, text) << from;
    EXPECT_TRUE(absl::IsDataLoss(BackupIndex::Parse(damaged).status())) << to;
  }
}

}  // namespace
}  // namespace trireme
