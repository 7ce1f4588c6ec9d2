#include "server/grpc/tls_credentials.h"

#include <filesystem>
#include <fstream>
#include <map>
#include <sstream>
#include <string>
#include <system_error>

#include "absl/strings/match.h"
#include "gmock/gmock.h"
#include "server/base/config/self_signed_certificate.h"

namespace trireme {
namespace {

// The contents of this process's files in memory, by path.
std::map<std::string, std::string> MemoryFiles() {
  std::map<std::string, std::string> files;
  for (const auto& file :
       std::filesystem::directory_iterator("/proc/self/fd")) {
    std::error_code closed_meanwhile;
    const auto target = std::filesystem::read_symlink(file, closed_meanwhile);
    if (!absl::StartsWith(target.string(), "/memfd:")) continue;
    std::ostringstream contents;
    contents << std::ifstream(file.path()).rdbuf();
    files[file.path()] = contents.str();
  }
  return files;
}

class TlsCredentialsTest : public ::testing::Test {
 protected:
  ~TlsCredentialsTest() override { std::filesystem::remove_all(directory_); }

  TlsFiles NewCertificate(const std::string& name) const {
    const std::string directory = directory_ + "/" + name;
    std::filesystem::create_directories(directory);
    EXPECT_TRUE(LoadOrMakeCertificate(directory).ok());
    const std::string certificate = directory + "/kinesis-tls.crt";
    return {.certificate = certificate,
            .key = directory + "/kinesis-tls.key",
            .ca = certificate};
  }

 private:
  const std::string directory_ =
      testing::TempDir() + "/tls_credentials_" +
      testing::UnitTest::GetInstance()->current_test_info()->name();
};

// A channel, and gRPC's thread that reads the files, can outlive credentials.
TEST_F(TlsCredentialsTest, WatchedFilesOutliveTheCredentialsUnchanged) {
  const TlsFiles files = NewCertificate("first");
  auto credentials = PeerChannelCredentials(files);
  ASSERT_TRUE(credentials.ok()) << credentials.status();
  const auto watched = MemoryFiles();
  ASSERT_GE(watched.size(), 3U);

  credentials->reset();
  ASSERT_TRUE(PeerChannelCredentials(NewCertificate("second")).ok());

  EXPECT_THAT(MemoryFiles(), testing::IsSupersetOf(watched));
}

// A joining node creates credentials for each attempt.
TEST_F(TlsCredentialsTest, RepeatedCredentialsOpenNoFurtherFiles) {
  const TlsFiles files = NewCertificate("first");
  ASSERT_TRUE(PeerChannelCredentials(files).ok());
  const size_t open = MemoryFiles().size();

  for (int attempt = 0; attempt < 10; ++attempt) {
    ASSERT_TRUE(PeerChannelCredentials(files).ok());
  }

  EXPECT_EQ(MemoryFiles().size(), open);
}

}  // namespace
}  // namespace trireme
