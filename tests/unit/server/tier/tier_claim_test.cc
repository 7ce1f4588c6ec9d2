#include "server/tier/tier_claim.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <string>

#include "tests/unit/storage/state/state_fixture.h"

namespace trireme {
namespace {

namespace fs = std::filesystem;

class TierClaimTest : public testing::Test {
 protected:
  TierClaimTest() {
    options_.cluster_id = "cluster";
    fs::create_directories(top_ / "tier");
    EXPECT_TRUE(store_.CreateMarker("0123456789abcdef").ok());
  }

  // As after a start of node 1 on that disk.
  TierClaim Open(const std::string& disk, bool is_replacement = false) {
    fs::create_directories(top_ / disk);
    return {&store_, NodeId(1), {top_ / disk, is_replacement}};
  }
  void Copy(const std::string& from, const std::string& to) {
    fs::copy(top_ / from, top_ / to);
  }
  static bool IsFenced(TierClaim claim) {
    return absl::IsFailedPrecondition(claim.Check()) &&
           absl::IsFailedPrecondition(claim.Renew(absl::FromUnixSeconds(99)));
  }

  TemporaryDirectory directory_;
  const fs::path top_ = directory_.path();
  TierOptions options_ = TierOptions::At(top_ / "tier");
  TierStore store_{&options_, [] { return false; }, nullptr};
};

TEST_F(TierClaimTest, ACopyIsFencedOnceTheOriginalRenewsWhateverItsClockSays) {
  ASSERT_TRUE(Open("original").Renew(absl::FromUnixSeconds(9)).ok());
  Copy("original", "copy");
  EXPECT_TRUE(Open("copy").Check().ok());
  ASSERT_TRUE(Open("original").Renew(absl::FromUnixSeconds(1)).ok());
  EXPECT_TRUE(IsFenced(Open("copy")));
  EXPECT_TRUE(Open("original").Check().ok());

  fs::remove(top_ / "tier/cluster.node-1");
  ASSERT_TRUE(Open("copy").Renew(absl::FromUnixSeconds(20)).ok());
  EXPECT_TRUE(IsFenced(Open("original")));
}

TEST_F(TierClaimTest, ACopyCannotTakeOverWhileTheStoreIsNotMounted) {
  ASSERT_TRUE(Open("original").Renew(absl::FromUnixSeconds(1)).ok());
  Copy("original", "copy");
  ASSERT_TRUE(Open("original").Renew(absl::FromUnixSeconds(2)).ok());
  fs::rename(top_ / "tier", top_ / "unmounted");
  fs::create_directory(top_ / "tier");
  EXPECT_TRUE(
      absl::IsUnavailable(Open("copy").Renew(absl::FromUnixSeconds(3))));
  EXPECT_TRUE(fs::is_empty(top_ / "tier"));
  fs::rename(top_ / "unmounted", top_ / "tier");
  EXPECT_TRUE(IsFenced(Open("copy")));
}

TEST_F(TierClaimTest, OnlyAReplacementAdoptsAClaimAndOnlyOnce) {
  ASSERT_TRUE(Open("original").Renew(absl::FromUnixSeconds(1)).ok());
  EXPECT_TRUE(IsFenced(Open("copy from before the tier")));
  EXPECT_TRUE(Open("new", /*is_replacement=*/true).Check().ok());
  ASSERT_TRUE(Open("original").Renew(absl::FromUnixSeconds(2)).ok());
  EXPECT_TRUE(IsFenced(Open("new", /*is_replacement=*/true)));
}

TEST_F(TierClaimTest, TheWaitOutlivesRestartsButNotARenewalOrAFence) {
  const auto wait_after_start = [&](const std::string& disk) {
    TierClaim claim = Open(disk);
    EXPECT_TRUE(claim.Check().ok());
    EXPECT_TRUE(claim.AddWait(absl::Seconds(5)).ok());
    return claim.waited();
  };
  EXPECT_EQ(wait_after_start("original"), absl::Seconds(5));
  EXPECT_EQ(wait_after_start("original"), absl::Seconds(10));
  Copy("original", "copy");
  ASSERT_TRUE(Open("original").Renew(absl::FromUnixSeconds(1)).ok());
  EXPECT_EQ(wait_after_start("original"), absl::Seconds(5));

  EXPECT_TRUE(IsFenced(Open("copy")));
  fs::remove(top_ / "tier/cluster.node-1");
  EXPECT_EQ(wait_after_start("copy"), absl::Seconds(5));
}

}  // namespace
}  // namespace trireme
