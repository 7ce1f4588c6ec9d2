// A closed cluster of three real processes that speak TLS, as `trireme` sets it
// up: who may do what, on every node at once.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "absl/time/clock.h"
#include "tests/cluster/cluster_test.h"

namespace trireme {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

class AccessTest : public ::testing::Test {
 protected:
  explicit AccessTest(int node_count = ClusterProcess::kNodes)
      : cluster_(nullptr, node_count), node_count_(node_count) {}

  void SetUp() override {
    setenv("TRIREME_CONTEXTS", (cluster_.folder() + "/contexts.json").c_str(),
           /*overwrite=*/1);
    ASSERT_EQ(Run({"cert", "authority", "--dir", certs_}), 0) << told_;
    for (int node = 0; node < node_count_; ++node) {
      ASSERT_EQ(IssueTo(node), 0) << told_;
    }
    ASSERT_EQ(Run({"key", "generate"}), 0) << told_;
    WriteFileText(Path("access-keys"), told_);
    const std::vector<std::string> key =
        absl::StrSplit(absl::StripAsciiWhitespace(told_), ' ');
    root_ = {key[0], key[1]};
    for (int node = 0; node < node_count_; ++node) {
      const std::string files =
          absl::StrCat("certificate: ", certs_, "/node-", node,
                       ".crt, key: ", certs_, "/node-", node, ".key");
      lines_.push_back(absl::StrCat("audit_log: ", Path("audit-"), node,
                                    "\ntls: {", files, "}\npeer_tls: {", files,
                                    ", ca: ", certs_, "/ca.crt}\n"));
      cluster_.Configure(
          node, absl::StrCat("access_keys: ", Path("access-keys"), "\n",
                             lines_.back()));
    }
    cluster_.Identify(Tls(), root_);
    cluster_.StartAll();
    ASSERT_OK(cluster_.WaitReady());
  }
  void TearDown() override {
    if (HasFailure()) cluster_.KeepForInspection();
    unsetenv("TRIREME_CONTEXTS");
  }

  std::string Path(const std::string& name) const {
    return absl::StrCat(cluster_.folder(), "/", name);
  }
  client::TlsOptions Tls() const { return {certs_ + "/ca.crt", "", ""}; }
  int IssueTo(int node) {
    return Run({"cert", "node", absl::StrCat("node-", node), "127.0.0.1",
                "--dir", certs_});
  }

  // What `trireme ARGUMENTS...` ends with.
  int Run(std::vector<std::string> arguments) {
    const int code = RunTrireme(std::move(arguments), Path("trireme.out"));
    told_ = ReadFileText(Path("trireme.out"));
    return code;
  }
  // The same, by `key` and through `node`.
  int RunAs(const client::AccessKey& key, int node,
            std::vector<std::string> arguments) {
    setenv("AWS_ACCESS_KEY_ID", key.id.c_str(), /*overwrite=*/1);
    setenv("AWS_SECRET_ACCESS_KEY", key.secret.c_str(), /*overwrite=*/1);
    arguments.insert(arguments.begin(),
                     {"--endpoint", "https://" + cluster_.address(node),
                      "--tls-ca", certs_ + "/ca.crt"});
    const int code = Run(std::move(arguments));
    unsetenv("AWS_ACCESS_KEY_ID");
    unsetenv("AWS_SECRET_ACCESS_KEY");
    return code;
  }
  client::AccessKey MakeKey(const std::string& user,
                            const std::vector<std::string>& options) {
    std::vector<std::string> command = {"key", "create", user, "--output",
                                        "json"};
    command.insert(command.end(), options.begin(), options.end());
    EXPECT_EQ(RunAs(root_, 0, command), 0) << told_;
    const auto json = nlohmann::json::parse(told_, nullptr, false);
    if (json.is_discarded()) {
      ADD_FAILURE() << "no JSON: " << told_;
      return {};
    }
    return {json["AccessKey"]["AccessKeyId"],
            json["AccessKey"]["SecretAccessKey"]};
  }

  ClusterProcess cluster_;
  const int node_count_;
  const std::string certs_ = Path("certs");
  std::vector<std::string> lines_;  // Of each node's configuration.
  client::AccessKey root_;
  std::string told_;
};

TEST_F(AccessTest, NodesEncryptTheirLinks) {
  for (int node = 0; node < ClusterProcess::kNodes; ++node) {
    EXPECT_THAT(ReadFileText(cluster_.log_path(node)),
                HasSubstr("over a peer link with TLS"));
  }
}

TEST_F(AccessTest, AKeyDoesWhatItsRoleSaysOnEveryNode) {
  ASSERT_EQ(RunAs(root_, 0, {"stream", "create", "orders", "--wait"}), 0)
      << told_;
  const client::AccessKey key = MakeKey("ingest", {"--role", "produce:ord*"});
  const std::vector<std::string> put = {"put", "orders", "--key",
                                        "k",   "--data", "x"};
  for (int node = 0; node < ClusterProcess::kNodes; ++node) {
    EXPECT_EQ(RunAs(key, node, put), 0) << told_;
    EXPECT_NE(RunAs(key, node, {"get", "orders"}), 0);
    EXPECT_THAT(told_, HasSubstr("user/ingest is not authorized to perform: "
                                 "kinesis:GetShardIterator"));
    EXPECT_NE(RunAs({"stranger", "any-secret"}, node, put), 0);
    EXPECT_THAT(told_, HasSubstr("UnrecognizedClientException"));
  }
  EXPECT_EQ(RunAs(root_, 1, {"key", "disable", key.id}), 0) << told_;
  for (int node = 0; node < ClusterProcess::kNodes; ++node) {
    EXPECT_NE(RunAs(key, node, put), 0);
    EXPECT_THAT(told_, HasSubstr("is disabled"));
  }
  EXPECT_EQ(RunAs(root_, 0, {"key", "enable", key.id}), 0) << told_;
  EXPECT_EQ(RunAs(root_, 0, {"key", "rotate", "ingest", "--disable-others"}), 0)
      << told_;
  EXPECT_NE(RunAs(key, 2, put), 0);
  EXPECT_EQ(RunAs(root_, 2, {"key", "delete-user", "ingest"}), 0) << told_;
  EXPECT_EQ(RunAs(root_, 1, {"key", "list"}), 0) << told_;
  EXPECT_THAT(told_, Not(HasSubstr("ingest")));

  ASSERT_OK(cluster_.TerminateAll());
  std::string logs;
  for (int node = 0; node < ClusterProcess::kNodes; ++node) {
    absl::StrAppend(&logs, ReadFileText(cluster_.log_path(node)),
                    ReadFileText(absl::StrCat(Path("audit-"), node)));
  }
  EXPECT_THAT(logs, HasSubstr(R"("action":"trireme:CreateAccessKey")"));
  EXPECT_THAT(logs, HasSubstr(R"("error":"AccessDeniedException")"));
  for (const std::string& secret : {root_.secret, key.secret}) {
    EXPECT_FALSE(absl::StrContains(logs, secret));
  }
  EXPECT_FALSE(absl::StrContains(logs, "trireme-v1."));
}

TEST_F(AccessTest, ANodeWithoutFileAndDiskLetsNoStrangerIn) {
  const client::AccessKey admin = MakeKey("admin", {"--role", "admin"});
  cluster_.Kill(1);
  cluster_.Wipe(1);
  cluster_.Configure(1, lines_[1]);
  cluster_.Start(1);
  const std::vector<std::string> intrude = {
      "--timeout", "1s", "key", "create", "stranger", "--role", "admin"};
  // It asks who calls from its first answer on.
  const absl::Time deadline = absl::Now() + absl::Seconds(60);
  do {
    ASSERT_NE(RunAs({}, 1, intrude), 0) << told_;
    ASSERT_LT(absl::Now(), deadline);
  } while (RunAs(admin, 1, {"--timeout", "1s", "whoami"}) != 0);
  EXPECT_NE(RunAs({}, 1, intrude), 0);
  EXPECT_THAT(told_, HasSubstr("authentication is required"));
  EXPECT_EQ(RunAs(root_, 0, {"key", "list"}), 0) << told_;
  EXPECT_THAT(told_, Not(HasSubstr("stranger")));
}

TEST_F(AccessTest, AStartingNodeDoesNotRejectAKeyThatItHasMissed) {
  cluster_.Kill(1);
  const client::AccessKey key = MakeKey("late", {"--role", "view"});
  // Without its peers the node cannot catch up.
  cluster_.Pause(0);
  cluster_.Pause(2);
  cluster_.Start(1);
  const absl::Time deadline = absl::Now() + absl::Seconds(60);
  do {
    ASSERT_NE(RunAs(key, 1, {"--timeout", "1s", "whoami"}), 0) << told_;
    ASSERT_THAT(told_, Not(HasSubstr("UnrecognizedClientException")));
    ASSERT_LT(absl::Now(), deadline) << told_;
  } while (!absl::StrContains(told_, "current access keys"));
  cluster_.Resume(0);
  cluster_.Resume(2);
  EXPECT_EQ(RunAs(key, 1, {"whoami"}), 0) << told_;
  EXPECT_THAT(told_, HasSubstr("user/late"));
}

TEST_F(AccessTest, ACertificateWithoutItsKeyIsNotTaken) {
  const std::string before = ReadFileText(certs_ + "/node-0.key");
  ASSERT_EQ(IssueTo(0), 0) << told_;
  const std::string key = ReadFileText(certs_ + "/node-0.key");
  WriteFileText(certs_ + "/node-0.key", before);
  const absl::Time deadline = absl::Now() + absl::Seconds(60);
  while (!absl::StrContains(ReadFileText(cluster_.log_path(0)),
                            "the private key does not match the certificate")) {
    ASSERT_LT(absl::Now(), deadline);
    ASSERT_EQ(RunAs(root_, 0, {"whoami"}), 0) << told_;
  }
  EXPECT_EQ(RunAs(root_, 0, {"whoami"}), 0) << told_;
  WriteFileText(certs_ + "/node-0.key", key);
}

TEST_F(AccessTest, SighupFollowsAnAuditLogThatWasMoved) {
  const std::string audit = Path("audit-0");
  std::filesystem::rename(audit, audit + ".moved");
  cluster_.Reload(0);
  const absl::Time deadline = absl::Now() + absl::Seconds(60);
  while (!std::filesystem::exists(audit)) {
    ASSERT_LT(absl::Now(), deadline);
    ASSERT_EQ(RunAs(root_, 0, {"whoami"}), 0) << told_;
  }
  ASSERT_EQ(RunAs(root_, 0, {"stream", "create", "orders"}), 0) << told_;
  EXPECT_THAT(ReadFileText(audit), HasSubstr("kinesis:CreateStream"));
}

TEST_F(AccessTest, CertificatesAreReplacedWhileNodesServe) {
  const std::string authority = ReadFileText(certs_ + "/ca.crt");
  std::filesystem::remove_all(certs_);
  ASSERT_EQ(Run({"cert", "authority", "--dir", certs_}), 0) << told_;
  ASSERT_NE(ReadFileText(certs_ + "/ca.crt"), authority);
  for (int node = 0; node < ClusterProcess::kNodes; ++node) {
    ASSERT_EQ(IssueTo(node), 0) << told_;
  }
  // Who trusts the new authority alone is served soon.
  const absl::Time deadline = absl::Now() + absl::Seconds(60);
  for (int node = 0; node < ClusterProcess::kNodes; ++node) {
    while (RunAs(root_, node, {"--timeout", "2s", "whoami"}) != 0) {
      ASSERT_LT(absl::Now(), deadline) << told_;
    }
  }
  // A node that comes back finds the others, which trust the new one too.
  cluster_.Identify(Tls(), root_);
  cluster_.Kill(1);
  cluster_.Start(1);
  ASSERT_OK(cluster_.WaitReady());
}

class AccessOfCellsTest : public AccessTest {
 protected:
  AccessOfCellsTest() : AccessTest(2 * ClusterProcess::kNodes) {}
};

TEST_F(AccessOfCellsTest, NodesThatCameAreAsClosedAsTheFirst) {
  constexpr int kGroupsOfCell = 8;
  const absl::Time deadline = absl::Now() + absl::Seconds(20);
  while (RunAs(root_, 0, {"cluster", "add-cell"}) != 0)
    ASSERT_LT(absl::Now(), deadline) << told_;
  cluster_.ExpectAllNodes(kGroupsOfCell);
  ASSERT_OK(cluster_.WaitReady());
  // Its shards lie in both cells.
  ASSERT_EQ(RunAs(root_, 4,
                  {"stream", "create", "orders", "--shards", "16", "--wait"}),
            0)
      << told_;
  const client::AccessKey key = MakeKey("ingest", {"--role", "produce:ord*"});
  for (int node = 0; node < node_count_; ++node) {
    for (const char* record : {"a", "b", "c", "d"}) {
      EXPECT_EQ(
          RunAs(key, node, {"put", "orders", "--key", record, "--data", "x"}),
          0)
          << told_;
    }
    EXPECT_NE(RunAs(key, node, {"get", "orders"}), 0);
    EXPECT_NE(RunAs({"stranger", "any-secret"}, node, {"cluster", "status"}),
              0);
  }
  EXPECT_EQ(RunAs(root_, 5, {"get", "orders"}), 0) << told_;
  EXPECT_EQ(RunAs(root_, 0, {"cluster", "verify"}), 0) << told_;
}

}  // namespace
}  // namespace trireme
