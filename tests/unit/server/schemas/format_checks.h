// Runs the checks of a schema format. Each result is "" or an error message.
#ifndef TRIREME_TESTS_UNIT_SERVER_SCHEMAS_FORMAT_CHECKS_H_
#define TRIREME_TESTS_UNIT_SERVER_SCHEMAS_FORMAT_CHECKS_H_

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "server/schemas/schema_format.h"

namespace trireme {

class FormatTest : public ::testing::Test {
 protected:
  explicit FormatTest(const char* name) : format_(*SchemaFormatNamed(name)) {}

  std::string Invalidity(const std::string& definition) const {
    return std::string(format_.Validate(definition).message());
  }
  // What BACKWARD reports if `before` is stored and `after` is registered.
  std::string Upgrade(const std::string& before,
                      const std::string& after) const {
    EXPECT_EQ(Invalidity(after), "") << after;
    return std::string(format_.CheckReads(after, before).message());
  }
  // `wide` may follow `narrow`, and the opposite change fails with `problem`.
  void ExpectWidens(const std::string& narrow, const std::string& wide,
                    const std::string& problem) const {
    SCOPED_TRACE(narrow + " and " + wide);
    EXPECT_EQ(Upgrade(narrow, wide), "");
    EXPECT_THAT(Upgrade(wide, narrow), ::testing::HasSubstr(problem));
  }
  void ExpectEquivalent(const std::string& one,
                        const std::string& other) const {
    SCOPED_TRACE(one + " and " + other);
    EXPECT_EQ(Upgrade(one, other), "");
    EXPECT_EQ(Upgrade(other, one), "");
  }

  const SchemaFormat& format_;
};

}  // namespace trireme

#endif  // TRIREME_TESTS_UNIT_SERVER_SCHEMAS_FORMAT_CHECKS_H_
