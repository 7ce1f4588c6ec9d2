#include "storage/store/held_rows.h"

#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace trireme {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

TEST(HeldRowsTest, OnlyTheLastChangeOfARowIsLeft) {
  HeldRows held;
  held.Add({Key("b"), "1"});
  held.Add({Key("a"), "2"});
  held.Add({Key("b"), "3"});
  held.Add({Key("a"), std::nullopt});
  EXPECT_THAT(held.TakeAll(),
              ElementsAre(HeldRows::Change{Key("a"), std::nullopt},
                          HeldRows::Change{Key("b"), "3"}));
  EXPECT_THAT(held.TakeAll(), IsEmpty());
}

TEST(HeldRowsTest, ARowIsDeletedOnlyIfItMayBeStored) {
  HeldRows held;
  held.Add({Key("written"), "1", /*is_new=*/true});
  held.TakeAll();
  held.Add({Key("replaced"), std::nullopt});
  held.Add({Key("replaced"), "2", /*is_new=*/true});
  held.Add({Key("passing"), "3", /*is_new=*/true});
  for (const char* key : {"written", "replaced", "passing"}) {
    held.Add({Key(key), std::nullopt});
  }
  EXPECT_THAT(held.TakeAll(),
              ElementsAre(HeldRows::Change{Key("replaced"), std::nullopt},
                          HeldRows::Change{Key("written"), std::nullopt}));
}

TEST(HeldRowsTest, WhatIsReplacedTakesNoRoom) {
  HeldRows held;
  const std::string value(1 << 20, 'v');
  for (int i = 0; i < 10; ++i) held.Add({Key("a"), value});
  EXPECT_FALSE(held.is_full());
  held.Add({Key("b"), value});
  held.Add({Key("c"), value});
  EXPECT_TRUE(held.is_full());
}

}  // namespace
}  // namespace trireme
