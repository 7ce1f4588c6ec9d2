#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "tests/unit/server/grpc/grpc_command_fixture.h"

namespace trireme {
namespace {

using ::testing::HasSubstr;

constexpr char kId[] = R"({"type":"record","name":"Order","fields":[
  {"name":"id","type":"string"}]})";
constexpr char kTotal[] = R"({"type":"record","name":"Order","fields":[
  {"name":"id","type":"string"},{"name":"total","type":"long"}]})";

// `trireme schema` against a real server.
class GrpcSchemasTest : public GrpcCommandTest {
 protected:
  int Run(std::vector<std::string> arguments) {
    arguments.insert(arguments.begin(), "schema");
    return GrpcCommandTest::Run(std::move(arguments));
  }
};

TEST_F(GrpcSchemasTest, VersionsAreAddedAsTheSchemaAllows) {
  ASSERT_EQ(Run({"create", "orders", "--definition", kId}), cli::kExitOk)
      << err_;
  EXPECT_THAT(out_, HasSubstr("version 1 of schema orders has the ID "));
  EXPECT_EQ(Run({"register", "orders", "--definition", kTotal}),
            cli::kExitUsage);
  EXPECT_THAT(err_,
              HasSubstr("Order.total is missing from the writer's schema"));

  ASSERT_EQ(Run({"update", "orders", "--compatibility", "NONE"}), cli::kExitOk)
      << err_;
  ASSERT_EQ(Run({"register", "orders", "--definition", kTotal}), cli::kExitOk)
      << err_;
  ASSERT_EQ(Run({"show", "orders"}), cli::kExitOk) << err_;
  EXPECT_EQ(out_, absl::StrCat(kTotal, "\n"));
  ASSERT_EQ(Run({"show", "orders", "--version", "1"}), cli::kExitOk) << err_;
  EXPECT_EQ(out_, absl::StrCat(kId, "\n"));
  ASSERT_EQ(Run({"list"}), cli::kExitOk) << err_;
  EXPECT_THAT(out_, HasSubstr("orders"));
  EXPECT_THAT(out_, HasSubstr("NONE"));
}

TEST_F(GrpcSchemasTest, ADeletedSchemaIsGone) {
  ASSERT_EQ(Run({"create", "orders", "--definition", kId}), cli::kExitOk)
      << err_;
  ASSERT_EQ(Run({"delete", "orders"}), cli::kExitOk) << err_;
  EXPECT_EQ(Run({"show", "orders"}), cli::kExitNotFound);
  EXPECT_THAT(err_, HasSubstr("run `trireme schema list`"));
  EXPECT_EQ(Run({"delete", "orders"}), cli::kExitNotFound);
}

}  // namespace
}  // namespace trireme
