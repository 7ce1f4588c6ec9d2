#include "server/access/role_session.h"

#include <memory>
#include <string>

#include "gtest/gtest.h"
#include "storage/base/errors.h"
#include "trireme/internal/access_rows.pb.h"

namespace trireme {
namespace {

class RoleSessionTest : public testing::Test {
 protected:
  static std::shared_ptr<const AccessDirectory> DirectoryWithRole(
      const std::string& secret, const std::string& master_key = "") {
    v1::UserRow row;
    row.set_master_key(master_key);
    row.set_session_secret(secret);
    v1::TrustRuleRow& rule = *row.add_trust_rules();
    rule.set_issuer("issuer");
    rule.set_audience("trireme");
    rule.set_subject("pod:*");
    ItemTable table;
    table.items["user/job"] = {
        1, std::make_shared<std::string>(row.SerializeAsString())};
    return *AccessDirectory::Make(AccessKeys(), /*closed=*/true, &table,
                                  MasterKeys());
  }

  const std::shared_ptr<const AccessDirectory> known_ =
      DirectoryWithRole("first");
  const absl::Time expires_ = absl::FromUnixSeconds(1'800'000'000);
  const RoleSession session_ = StartSession(
      *known_->FindUser("job"), "name", {"issuer", "trireme", "pod:1"},
      expires_ - absl::Hours(1), absl::Hours(1));
};

TEST_F(RoleSessionTest, AnotherNodeDerivesTheSameKeyUntilItExpires) {
  const auto opened =
      OpenSession(*DirectoryWithRole("first"), session_.key.id, session_.token);
  ASSERT_TRUE(opened.ok()) << opened.status();
  EXPECT_EQ((*opened)->key.secret, session_.key.secret);
  EXPECT_TRUE(
      RoleOfSession(*known_, **opened, expires_ - absl::Seconds(1)).ok());
  EXPECT_EQ(ReasonOf(RoleOfSession(*known_, **opened, expires_).status()),
            ErrorReason::kExpiredToken);
}

TEST_F(RoleSessionTest, NoCharacterOfTheTokenCanBeChanged) {
  for (size_t i = 0; i < session_.token.size(); ++i) {
    std::string altered = session_.token;
    altered[i] = altered[i] == 'A' ? 'B' : 'A';
    EXPECT_FALSE(OpenSession(*known_, session_.key.id, altered).ok()) << i;
  }
}

TEST_F(RoleSessionTest, ARoleThatIsCreatedAgainHasNoneOfTheOldSessions) {
  const auto again = DirectoryWithRole("second");
  EXPECT_FALSE(OpenSession(*again, session_.key.id, session_.token).ok());
  EXPECT_FALSE(RoleOfSession(*again, session_, expires_ - absl::Hours(1)).ok());
}

TEST_F(RoleSessionTest, ANodeWithoutTheMasterKeyCannotJudgeASession) {
  const auto locked = DirectoryWithRole("wrapped", "absent");
  EXPECT_TRUE(absl::IsUnavailable(
      OpenSession(*locked, session_.key.id, session_.token).status()));
  EXPECT_TRUE(absl::IsUnavailable(
      RoleOfSession(*locked, session_, expires_ - absl::Hours(1)).status()));
}

TEST_F(RoleSessionTest, AStoredRoleWithoutALimitAllowsOneHour) {
  EXPECT_EQ(known_->FindUser("job")->session_seconds_max, 3'600u);
}

}  // namespace
}  // namespace trireme
