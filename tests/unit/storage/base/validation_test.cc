#include "storage/base/validation.h"

#include <string>

#include "gtest/gtest.h"
#include "proto/common/text/utf8.h"
#include "storage/base/errors.h"

namespace trireme {
namespace {

TEST(ResourceNameTest, TakesWhatTheServiceTakes) {
  for (const std::string& name :
       {std::string("a"), std::string("My_stream.v2-x"),
        std::string(128, 'z')}) {
    EXPECT_EQ(CheckResourceName("streamName", name), absl::OkStatus());
  }
}

TEST(ResourceNameTest, RefusesInTheServicesWords) {
  const absl::Status bad = CheckResourceName("streamName", "a/b");
  EXPECT_EQ(ReasonOf(bad), ErrorReason::kValidation);
  EXPECT_EQ(bad.message(),
            "1 validation error detected: Value 'a/b' at 'streamName' failed "
            "to satisfy constraint: Member must satisfy regular expression "
            "pattern: [a-zA-Z0-9_.-]+");
  EXPECT_EQ(CheckResourceName("streamName", "").message(),
            "2 validation errors detected: Value '' at 'streamName' failed to "
            "satisfy constraint: Member must satisfy regular expression "
            "pattern: [a-zA-Z0-9_.-]+; Value '' at 'streamName' failed to "
            "satisfy constraint: Member must have length greater than or equal "
            "to 1");
  const std::string long_name(129, 'a');
  EXPECT_EQ(CheckResourceName("streamName", long_name).message(),
            "1 validation error detected: Value '" + long_name +
                "' at 'streamName' failed to satisfy constraint: Member must "
                "have length less than or equal to 128");
}

TEST(ViolationsTest, ManyViolationsAreCountedAndTenAreTold) {
  Violations violations;
  for (int i = 0; i < 30; ++i) violations.CheckRange("limit", 0, 1, 10);
  const absl::Status status = violations.ToStatus();
  EXPECT_EQ(status.message().substr(0, 30), "30 validation errors detected:");
  EXPECT_EQ(ViolationsOf(status).size(), 10u);
}

TEST(ViolationsTest, CharactersAreCodePointsAndNumbersAreDecimal) {
  EXPECT_EQ(Utf8Characters("aé€😀"), 4u);
  EXPECT_TRUE(IsDecimal("0", 39));
  EXPECT_TRUE(IsDecimal("340282366920938463463374607431768211455", 39));
  for (const char* bad : {"", "00", "01", "-1", "+1", " 1", "1 ", "1e3"}) {
    EXPECT_FALSE(IsDecimal(bad, 39)) << bad;
  }
  EXPECT_FALSE(IsDecimal(std::string(40, '1'), 39));
}

}  // namespace
}  // namespace trireme
