// A backup of three real processes under load becomes another cluster, which
// goes on where the first one stood.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <string>
#include <vector>

#include "tests/cluster/cluster_test.h"

namespace trireme {
namespace {

using ::testing::HasSubstr;

class BackupTest : public ClusterTest {
 protected:
  int Run(const std::vector<std::string>& arguments) {
    const std::string output = cluster_.folder() + "/backup.log";
    std::vector<std::string> command = {"--endpoint", cluster_.addresses()[0]};
    command.insert(command.end(), arguments.begin(), arguments.end());
    const int code = RunTrireme(std::move(command), output);
    told_ = ReadFileText(output);
    return code;
  }
  int Backup(const char* what, const std::vector<std::string>& more = {}) {
    std::vector<std::string> command = {"backup", what, backup_};
    command.insert(command.end(), more.begin(), more.end());
    return Run(command);
  }

  // Of a file in the middle of which bytes are others.
  void ExpectDamageIsNamed() {
    for (const auto& file :
         std::filesystem::recursive_directory_iterator(backup_)) {
      const std::string path = file.path();
      if (!file.is_regular_file() || file.file_size() < 100'000) continue;
      const std::string whole = ReadFileText(path);
      std::string damaged = whole;
      damaged.replace(damaged.size() / 2, 16, 16, '!');
      WriteFileText(path, damaged);
      EXPECT_NE(Backup("verify"), 0);
      EXPECT_THAT(told_, HasSubstr("the backup is corrupt: " + path));
      EXPECT_NE(Backup("restore", {options_.stream, "--as", "again"}), 0);
      EXPECT_THAT(told_, HasSubstr("the backup is corrupt"));
      std::filesystem::remove(path);
      EXPECT_NE(Backup("create"), 0);
      EXPECT_THAT(told_, HasSubstr(path + " is missing"));
      WriteFileText(path, whole);
      return;
    }
    ADD_FAILURE() << "no file has 100 kB";
  }

  // Until nothing is left of a stream that was deleted.
  absl::Status WaitGone(const std::string& stream) {
    const absl::Time deadline = absl::Now() + absl::Seconds(30);
    while (absl::Now() < deadline) {
      const auto found = cluster_.ClientOf(0)->DescribeStream(stream);
      if (absl::IsNotFound(found.status())) return absl::OkStatus();
    }
    return absl::DeadlineExceededError(stream + " is still there");
  }

  // tests/cluster/object_store_backup names an object store.
  const char* const named_ = std::getenv("TRIREME_TEST_BACKUP");
  const std::string backup_ =
      named_ == nullptr ? cluster_.folder() + "/backup" : named_;
  std::string told_;
};

TEST_F(BackupTest, BecomesAClusterThatGoesOn) {
  {
    Load load(cluster_, options_, &history_);
    ExpectProgress("the start");
    // The first run, while records come; the second one has the rest.
    ASSERT_EQ(Backup("create"), 0) << told_;
    ExpectProgress("a backup");
    // What has moved comes back whole, and so do groups that the first run does
    // not have.
    ASSERT_EQ(Run({"cluster", "add-groups", "1"}), 0) << told_;
    cluster_.ExpectMoreGroups(1);
    ASSERT_EQ(
        Run({"cluster", "balance", "--move", "load:0:9", "--move", "load:1:8"}),
        0)
        << told_;
    ExpectProgress("shards moved");
    load.Stop();
  }
  ASSERT_EQ(Backup("create"), 0) << told_;
  EXPECT_THAT(told_, HasSubstr("(incremental)"));
  ASSERT_EQ(Backup("verify"), 0) << told_;
  ASSERT_EQ(Backup("prune", {"--keep", "1ms"}), 0) << told_;
  EXPECT_THAT(told_, HasSubstr("removed 1 run"));
  ExpectEverythingIsRead();

  // The stream alone, while the cluster serves: the same records, numbers and
  // times, and more can be put.
  ASSERT_OK(cluster_.ClientOf(0)->DeleteStream(options_.stream));
  ASSERT_OK(WaitGone(options_.stream));
  ASSERT_EQ(Backup("restore", {options_.stream}), 0) << told_;
  ASSERT_OK(CheckThroughEachNode(cluster_, options_.stream, history_).status());
  EXPECT_NE(Backup("restore", {options_.stream}), 0);
  EXPECT_THAT(told_, HasSubstr("already exists"));
  EXPECT_NE(Backup("restore", {"nobody"}), 0);
  EXPECT_THAT(told_, HasSubstr(options_.stream));
  if (named_ == nullptr) ExpectDamageIsNamed();
  ASSERT_OK(cluster_.CheckReplicas());
  ASSERT_OK(cluster_.TerminateAll());

  ClusterProcess restored;
  restored.FormWithGroups(9);
  restored.Restore(backup_);
  restored.StartAll();
  ASSERT_OK(restored.WaitReady());
  // With the numbers that the writers were told.
  ASSERT_OK(CheckThroughEachNode(restored, options_.stream, history_).status());
  {
    Load load(restored, options_, &history_);
    ExpectProgress("the restore");
    load.Stop();
  }
  ASSERT_OK(CheckThroughEachNode(restored, options_.stream, history_).status());
  // The same command line again, as containers have it.
  restored.Kill(1);
  restored.Start(1);
  ASSERT_OK(restored.WaitReady());
  ASSERT_OK(restored.CheckReplicas());
  if (HasFailure()) restored.KeepForInspection();
}

}  // namespace
}  // namespace trireme
