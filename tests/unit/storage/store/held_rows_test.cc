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
  held.Add({"b", "1"});
  held.Add({"a", "2"});
  held.Add({"b", "3"});
  held.Add({"a", std::nullopt});
  EXPECT_THAT(held.TakeAll(), ElementsAre(HeldRows::Change{"a", std::nullopt},
                                          HeldRows::Change{"b", "3"}));
  EXPECT_THAT(held.TakeAll(), IsEmpty());
}

TEST(HeldRowsTest, ARowIsDeletedOnlyIfItMayBeStored) {
  HeldRows held;
  held.Add({"written", "1", /*is_new=*/true});
  held.TakeAll();
  held.Add({"replaced", std::nullopt});
  held.Add({"replaced", "2", /*is_new=*/true});
  held.Add({"passing", "3", /*is_new=*/true});
  for (const char* key : {"written", "replaced", "passing"}) {
    held.Add({key, std::nullopt});
  }
  EXPECT_THAT(held.TakeAll(),
              ElementsAre(HeldRows::Change{"replaced", std::nullopt},
                          HeldRows::Change{"written", std::nullopt}));
}

TEST(HeldRowsTest, WhatIsReplacedTakesNoRoom) {
  HeldRows held;
  const std::string value(1 << 20, 'v');
  for (int i = 0; i < 10; ++i) held.Add({"a", value});
  EXPECT_FALSE(held.is_full());
  held.Add({"b", value});
  held.Add({"c", value});
  EXPECT_TRUE(held.is_full());
}

}  // namespace
}  // namespace trireme
