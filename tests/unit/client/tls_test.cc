#include "client/tls.h"

#include <gtest/gtest.h>
#include <openssl/crypto.h>

#include <cstdlib>

namespace trireme::client {
namespace {

// Exits with 1 if OpenSSL frees its state while the process ends.
[[noreturn]] void UseTlsAndExit() {
  const bool is_ready =
      MakeTlsCredentials({}).ok() &&
      OPENSSL_init_crypto(OPENSSL_INIT_ADD_ALL_CIPHERS, nullptr) == 1 &&
      OPENSSL_atexit([] { std::_Exit(1); }) == 1;
  std::exit(is_ready ? 0 : 2);
}

TEST(TlsDeathTest, OpenSslStaysUsableWhileTheProcessEnds) {
  GTEST_FLAG_SET(death_test_style, "threadsafe");
  EXPECT_EXIT(UseTlsAndExit(), ::testing::ExitedWithCode(0), "");
}

}  // namespace
}  // namespace trireme::client
