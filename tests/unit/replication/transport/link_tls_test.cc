#include "replication/transport/link_tls.h"

#include <openssl/ssl.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <random>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "proto/common/check.h"

namespace trireme {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

constexpr absl::string_view kLinkSecret = "what the stream has brought";

// The test is the network: it takes what an end has to say, and hands it to
// the other one's socket as it likes.
class LinkTlsTest : public ::testing::Test {
 protected:
  struct Side {
    Side(LinkTls::End end, absl::string_view secret) {
      CHECK(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0,
                         sockets.data()) == 0);
      tls = LinkTls::Make(end, sockets[0], std::string(secret)).value();
    }
    ~Side() {
      for (const int socket : sockets) ::close(socket);
    }
    Side(const Side&) = delete;
    Side& operator=(const Side&) = delete;

    std::string TakeSaid() const {
      std::string said;
      for (auto rest = tls->rest(); !rest.empty(); rest = tls->rest()) {
        absl::StrAppend(&said, rest.front());
        tls->Sent(rest.front().size());
      }
      return said;
    }
    void Give(absl::string_view bytes) const {
      CHECK(::write(sockets[1], bytes.data(), bytes.size()) ==
            std::ssize(bytes));
    }

    std::array<int, 2> sockets = {};
    std::unique_ptr<LinkTls> tls;
  };

  void Open() {
    for (int flight = 0; flight < 2; ++flight) {
      ASSERT_EQ(sender_.tls->Shake(), absl::OkStatus());
      receiver_.Give(sender_.TakeSaid());
      ASSERT_EQ(receiver_.tls->Shake(), absl::OkStatus());
      sender_.Give(receiver_.TakeSaid());
    }
    ASSERT_TRUE(sender_.tls->is_open());
    ASSERT_TRUE(receiver_.tls->is_open());
  }

  // What goes over the network for it.
  std::string Seal(absl::string_view text) const {
    EXPECT_EQ(sender_.tls->Write({&text, 1}).value(), text.size());
    return sender_.TakeSaid();
  }

  // As a link does: while the room is filled, or the socket has more.
  absl::StatusOr<std::string> Receive(absl::string_view wire,
                                      size_t room_bytes = 1000) const {
    receiver_.Give(wire);
    std::string text;
    std::string room(room_bytes, '\0');
    for (;;) {
      const absl::StatusOr<size_t> bytes = receiver_.tls->Read(room);
      if (!bytes.ok()) return bytes.status();
      text.append(room, 0, *bytes);
      pollfd socket = {receiver_.sockets[0], POLLIN, 0};
      if (*bytes < room.size() && ::poll(&socket, 1, 0) == 0) return text;
    }
  }

  Side sender_{LinkTls::End::kSends, kLinkSecret};
  Side receiver_{LinkTls::End::kReceives, kLinkSecret};
};

TEST_F(LinkTlsTest, PiecesArriveAsTheyWereHoweverTheNetworkCutsThem) {
  Open();
  std::mt19937 random(1);
  const auto some_size = [&] { return 1 + random() % (1u << random() % 18); };
  std::string text(4 << 20, '\0');
  for (char& byte : text) byte = static_cast<char>(random());
  std::string received;
  for (absl::string_view rest = text; !rest.empty();) {
    std::vector<absl::string_view> pieces;
    size_t count = 1 + random() % 40;
    for (size_t at = 0; count > 0 && at < rest.size(); --count) {
      at += pieces.emplace_back(rest.substr(at, some_size())).size();
    }
    rest.remove_prefix(sender_.tls->Write(pieces).value());
    const std::string wire = sender_.TakeSaid();
    ASSERT_FALSE(wire.empty());
    for (size_t at = 0; at < wire.size();) {
      const std::string part = wire.substr(at, some_size());
      received += Receive(part, some_size()).value();
      at += part.size();
    }
    // Nothing stays behind, of which no socket would tell.
    ASSERT_EQ(received.size(), text.size() - rest.size());
  }
  EXPECT_TRUE(received == text);
}

TEST_F(LinkTlsTest, SmallPiecesShareARecordThatDoesNotShowThem) {
  Open();
  const std::vector<absl::string_view> pieces(100, "private");
  ASSERT_EQ(sender_.tls->Write(pieces).value(), 700u);
  const std::string wire = sender_.TakeSaid();
  EXPECT_THAT(wire, Not(HasSubstr("private")));
  EXPECT_LT(wire.size(), 730u);
}

TEST_F(LinkTlsTest, ALinkOutlastsItsKey) {
  Open();
  // What tells of a new key goes with a record.
  std::map<size_t, uint64_t> records_by_size;
  for (uint64_t i = 0; i < LinkTls::kRecordsPerKey + 10; ++i) {
    const std::string wire = Seal("x");
    ++records_by_size[wire.size()];
    ASSERT_EQ(Receive(wire).value(), "x");
  }
  ASSERT_EQ(records_by_size.size(), 2u);
  EXPECT_EQ(records_by_size.rbegin()->second, 1u);
}

TEST_F(LinkTlsTest, AChangedByteEndsIt) {
  Open();
  std::string wire = Seal("a vote");
  wire[7] ^= 1;
  EXPECT_TRUE(absl::IsUnavailable(Receive(wire).status()));
}

TEST_F(LinkTlsTest, ARecordThatComesAgainEndsIt) {
  Open();
  const std::string wire = Seal("a vote");
  EXPECT_EQ(Receive(wire).value(), "a vote");
  EXPECT_TRUE(absl::IsUnavailable(Receive(wire).status()));
}

TEST_F(LinkTlsTest, TheEndOfTheConnectionIsToldFromAnError) {
  Open();
  EXPECT_EQ(Receive("").value(), "");
  ::shutdown(receiver_.sockets[1], SHUT_WR);
  std::array<char, 1> room = {};
  EXPECT_TRUE(absl::IsOutOfRange(receiver_.tls->Read(room).status()));
}

TEST_F(LinkTlsTest, ASenderWithAnotherSecretIsRefused) {
  const Side stranger(LinkTls::End::kSends, "a guess");
  ASSERT_EQ(stranger.tls->Shake(), absl::OkStatus());
  receiver_.Give(stranger.TakeSaid());
  EXPECT_TRUE(absl::IsUnavailable(receiver_.tls->Shake()));
  EXPECT_FALSE(receiver_.tls->is_open());
}

TEST_F(LinkTlsTest, AReceiverWithACertificateInPlaceOfTheSecretIsRefused) {
  const std::unique_ptr<SSL_CTX, void (*)(SSL_CTX*)> context(
      SSL_CTX_new(TLS_server_method()), SSL_CTX_free);
  const std::unique_ptr<EVP_PKEY, void (*)(EVP_PKEY*)> key(EVP_EC_gen("P-256"),
                                                           EVP_PKEY_free);
  const std::unique_ptr<X509, void (*)(X509*)> certificate(X509_new(),
                                                           X509_free);
  X509_gmtime_adj(X509_getm_notBefore(certificate.get()), 0);
  X509_gmtime_adj(X509_getm_notAfter(certificate.get()), 3600);
  X509_set_pubkey(certificate.get(), key.get());
  ASSERT_GT(X509_sign(certificate.get(), key.get(), EVP_sha256()), 0);
  ASSERT_EQ(SSL_CTX_use_certificate(context.get(), certificate.get()), 1);
  ASSERT_EQ(SSL_CTX_use_PrivateKey(context.get(), key.get()), 1);
  const std::unique_ptr<SSL, void (*)(SSL*)> impostor(SSL_new(context.get()),
                                                      SSL_free);
  SSL_set_rfd(impostor.get(), receiver_.sockets[0]);
  SSL_set_wfd(impostor.get(), sender_.sockets[1]);

  ASSERT_EQ(sender_.tls->Shake(), absl::OkStatus());
  receiver_.Give(sender_.TakeSaid());
  ASSERT_EQ(SSL_get_error(impostor.get(), SSL_accept(impostor.get())),
            SSL_ERROR_WANT_READ);
  EXPECT_THAT(sender_.tls->Shake().ToString(),
              HasSubstr("does not know the link's secret"));
  EXPECT_FALSE(sender_.tls->is_open());
}

}  // namespace
}  // namespace trireme
