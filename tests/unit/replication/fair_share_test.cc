#include "replication/fair_share.h"

#include "gtest/gtest.h"

namespace trireme {
namespace {

TEST(FairShareTest, ThoseWhoAllWantMuchGetEqualParts) {
  EXPECT_EQ(FairShare({500, 40, 70}, 90), 30u);
}

TEST(FairShareTest, WhatSomeDoNotWantGoesToTheOthers) {
  EXPECT_EQ(FairShare({500, 10, 70}, 90), 40u);
  EXPECT_EQ(FairShare({0, 500, 0}, 90), 90u);
}

TEST(FairShareTest, NobodyIsCutWhileThereIsEnough) {
  EXPECT_GE(FairShare({60, 10, 20}, 90), 60u);
  EXPECT_EQ(FairShare({}, 90), 90u);
}

}  // namespace
}  // namespace trireme
