#include "server/base/api/request_id.h"

#include <gmock/gmock.h>

#include <string>

namespace trireme {
namespace {

constexpr char kUuid[] =
    "[0-9a-f]{8}-[0-9a-f]{4}-4[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}";

TEST(RequestIdTest, OneThatIsMadeIsARandomUuid) {
  const RequestId id = RequestId::Random();
  EXPECT_THAT(std::string(id.text()), testing::MatchesRegex(kUuid));
  EXPECT_NE(id.text(), RequestId::Random().text());
  EXPECT_EQ(RequestId().text(), "");
}

TEST(RequestIdTest, ACallersOwnIsTakenWhenItIsFitForALog) {
  const std::string longest(RequestId::kBytesMax, 'x');
  for (const std::string& fit :
       {longest, std::string("Root=1-5759e988-bd862e3fe1be46a994272793"),
        std::string("a_b.c:d/e+f@g")}) {
    EXPECT_EQ(RequestId::OfCaller(fit).text(), fit);
  }
  for (const std::string& unfit :
       {longest + "x", std::string(), std::string("a b"), std::string("a\nb"),
        std::string("\"}"), std::string("\xc3\xbc"), std::string("a\0b", 3)}) {
    EXPECT_THAT(std::string(RequestId::OfCaller(unfit).text()),
                testing::MatchesRegex(kUuid))
        << unfit;
  }
}

}  // namespace
}  // namespace trireme
