// Disks that are full to the last byte: the cluster writes on without one, and
// without all it refuses writes, reads on, and recovers by itself.
#include <array>
#include <filesystem>
#include <memory>
#include <utility>
#include <vector>

#include "client/error.h"
#include "tests/cluster/cluster_test.h"
#include "tests/cluster/small_disk.h"

namespace trireme {
namespace {

// While one disk is full, the others take about 700 MB, until its node needs a
// snapshot transfer. They must not become nearly full themselves.
constexpr uint64_t kDiskBytes = 3000u << 20;

class FullDiskTest : public ClusterTest {
 protected:
  void SetUp() override {
    for (int node = 0; node < ClusterProcess::kNodes; ++node) {
      auto disk = SmallDisk::Mount(cluster_.data_dir(node), kDiskBytes);
      if (!disk.ok()) GTEST_SKIP() << disk.status().message();
      disks_[node] = *std::move(disk);
    }
    options_.data_bytes = 8000;
    ClusterTest::SetUp();
  }

  bool LeadsNothing(int node, int asked) {
    for (uint32_t group = 0; group < 9; ++group) {
      const absl::StatusOr<int> leader = cluster_.LeaderOf(group, asked);
      if (!leader.ok() || *leader == node) return false;
    }
    return true;
  }
  bool HasSpareSegment(int node) {
    for (const auto& file : std::filesystem::directory_iterator(
             cluster_.data_dir(node) + "/log")) {
      if (file.path().filename().string().starts_with("spare-")) return true;
    }
    return false;
  }
  void ExpectAllRun() { EXPECT_TRUE(cluster_.Ended().empty()); }

  std::array<std::unique_ptr<SmallDisk>, ClusterProcess::kNodes> disks_;
};

TEST_F(FullDiskTest, OneFullZoneStopsNobody) {
  // More than half of what is flushed at a time: what the log still has room
  // for makes up the rest, so that a flush meets the full disk.
  Load first(cluster_, options_, &history_);
  ASSERT_TRUE(Await([&] {
    return history_.acked_count() * options_.data_bytes > 90'000'000;
  }));
  // That room includes the next segment, which a busy log does not prepare.
  first.Stop();
  ASSERT_OK(cluster_.CheckReplicas());
  ASSERT_TRUE(Await([&] { return HasSpareSegment(0); }));
  Load load(cluster_, options_, &history_);
  disks_[0]->Fill();
  ExpectProgress("a disk was full");
  EXPECT_TRUE(Await([&] { return LeadsNothing(0, 1); }));
  EXPECT_TRUE(AwaitLogged(0, "store: waiting for disk space"));
  disks_[0]->Fill();  // What was deleted since.
  ExpectProgress("a flush had found no space");
  ExpectAllRun();
  disks_[0]->Empty();
  EXPECT_TRUE(AwaitLogged(0, "store: disk space is available again"));
  CheckAll(&load);
  // It is half of every majority again.
  cluster_.Kill(1);
  const Load again(cluster_, options_, &history_);
  ExpectProgress("another zone had failed");
}

TEST_F(FullDiskTest, AStartThatWaitsForSpaceCanBeEnded) {
  ASSERT_EQ(cluster_.Terminate(0).value_or(-1), 0);
  ASSERT_TRUE(std::filesystem::remove(cluster_.data_dir(0) + "/store/reserve"));
  disks_[0]->Fill();
  cluster_.Start(0);
  EXPECT_TRUE(AwaitLogged(0, "store: waiting for disk space"));
  EXPECT_EQ(cluster_.Terminate(0).value_or(-1), 0);
  disks_[0]->Empty();
  cluster_.Start(0);
  ASSERT_OK(cluster_.WaitReady());
}

TEST_F(FullDiskTest, FullDisksEverywhereRefuseWritesReadOnAndRecover) {
  Load load(cluster_, options_, &history_);
  ExpectProgress("the start");
  for (auto& disk : disks_) disk->Fill();
  EXPECT_TRUE(Await([&] { return history_.refused_count() > 100; }));
  load.Stop();
  for (int node = 0; node < ClusterProcess::kNodes; ++node) {
    const absl::Status refused = PutOne(node);
    EXPECT_EQ(refused.code(), absl::StatusCode::kResourceExhausted) << refused;
    EXPECT_EQ(client::Reason(refused), "DiskFull") << refused;
    EXPECT_TRUE(client::RetryDelay(refused).has_value()) << refused;
  }
  ExpectEverythingIsRead();

  // Starting needs no space: after a crash, a planned stop, a crash of all.
  for (auto& disk : disks_) disk->Fill();
  cluster_.Kill(0);
  cluster_.Start(0);
  ExpectEverythingIsRead();
  const absl::StatusOr<int> code = cluster_.Terminate(1);
  ASSERT_TRUE(code.ok()) << code.status().ToString();
  EXPECT_EQ(*code, 0);
  disks_[1]->Fill();  // What the table it could not finish had taken.
  EXPECT_EQ(disks_[1]->free_bytes(), 0u);
  cluster_.Start(1);
  ExpectEverythingIsRead();
  for (int node = 0; node < ClusterProcess::kNodes; ++node) cluster_.Kill(node);
  cluster_.StartAll();
  ExpectEverythingIsRead();
  EXPECT_EQ(client::Reason(PutOne(0)), "DiskFull");
  ExpectAllRun();

  for (auto& disk : disks_) disk->Empty();
  EXPECT_TRUE(Await([&] { return PutOne(0).ok(); }));
  ExpectEverythingIsRead();
  ExpectAllRun();
}

}  // namespace
}  // namespace trireme
