// What `trireme` advises when TLS fails, against real handshakes.
#include <gmock/gmock.h>
#include <grpcpp/security/server_credentials.h>
#include <grpcpp/server_builder.h>

#include <memory>
#include <string>
#include <vector>

#include "proto/common/crypto/certificates.h"
#include "tests/unit/client/cli/cli_fixture.h"
#include "trireme/v1/cluster.grpc.pb.h"

namespace trireme::cli {
namespace {

using ::testing::HasSubstr;

constexpr absl::Duration kLife = absl::Hours(1);

class TlsCliTest : public CliTest {
 protected:
  void SetUp() override {
    const auto authority = MakeAuthority("authority", kLife);
    ASSERT_TRUE(authority.ok()) << authority.status();
    authority_ = *authority;
    ca_ = TemporaryFile(authority_.certificate);
  }
  void TearDown() override {
    if (server_ != nullptr) server_->Shutdown();
  }

  // A node whose certificate is for `address`.
  void Serve(const std::string& address, bool asks_who = false) {
    const auto node = MakeCertificate(authority_, "node", {address}, kLife);
    ASSERT_TRUE(node.ok()) << node.status();
    grpc::SslServerCredentialsOptions options(
        asks_who ? GRPC_SSL_REQUEST_AND_REQUIRE_CLIENT_CERTIFICATE_AND_VERIFY
                 : GRPC_SSL_DONT_REQUEST_CLIENT_CERTIFICATE);
    options.pem_root_certs = authority_.certificate;
    options.pem_key_cert_pairs = {{node->key, node->certificate}};
    grpc::ServerBuilder builder;
    builder.AddListeningPort("127.0.0.1:0", grpc::SslServerCredentials(options),
                             &port_);
    builder.RegisterService(&service_);
    server_ = builder.BuildAndStart();
    ASSERT_NE(server_, nullptr);
  }
  // What `trireme stream list` prints when it cannot connect to `endpoint`.
  std::string AdviceFor(const std::string& endpoint,
                        const std::vector<std::string>& options) {
    std::vector<std::string> arguments = {"--endpoint", endpoint, "stream",
                                          "list"};
    arguments.insert(arguments.end(), options.begin(), options.end());
    EXPECT_EQ(RunAnywhere(arguments), kExitUnavailable) << err_;
    EXPECT_THAT(err_, HasSubstr("NotConnected"));
    return err_;
  }
  std::string node() const { return absl::StrCat("127.0.0.1:", port_); }

  CertifiedKey authority_;
  std::string ca_;
  v1::Cluster::Service service_;
  std::unique_ptr<grpc::Server> server_;
  int port_ = 0;
};

TEST_F(TlsCliTest, ANodeWithoutTls) {
  EXPECT_THAT(AdviceFor("https://" + fake_.address(), {"--tls-ca", ca_}),
              HasSubstr("hint: the node does not use TLS"));
}

TEST_F(TlsCliTest, ANodeWithTlsThatIsNamedWithout) {
  Serve("127.0.0.1");
  EXPECT_THAT(AdviceFor(node(), {}),
              HasSubstr("hint: the node may require TLS"));
}

TEST_F(TlsCliTest, AnotherAuthority) {
  Serve("127.0.0.1");
  const auto other = MakeAuthority("other", kLife);
  ASSERT_TRUE(other.ok()) << other.status();
  EXPECT_THAT(AdviceFor("https://" + node(),
                        {"--tls-ca", TemporaryFile(other->certificate)}),
              HasSubstr("hint: --tls-ca must be the CA certificate"));
}

TEST_F(TlsCliTest, ACertificateForAnotherAddress) {
  Serve("10.0.0.1");
  EXPECT_THAT(
      AdviceFor("https://" + node(), {"--tls-ca", ca_}),
      HasSubstr("hint: the node's certificate does not cover this host"));
}

TEST_F(TlsCliTest, ANodeThatWantsToKnowWhoConnects) {
  Serve("127.0.0.1", /*asks_who=*/true);
  EXPECT_THAT(AdviceFor("https://" + node(), {"--tls-ca", ca_}),
              HasSubstr("--tls-cert and --tls-key"));
}

}  // namespace
}  // namespace trireme::cli
