#include "replication/transport/link_tls.h"

#include <openssl/bio.h>
#include <openssl/err.h>
#include <openssl/ssl.h>

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

constexpr size_t kTlsRecordBytes = SSL3_RT_MAX_PLAIN_LENGTH;
// For one system call, in either direction.
constexpr size_t kTlsRecordsAtOnce = 8;
// With the records' headers and tags, and a change of keys.
constexpr size_t kTlsBufferBytes = kTlsRecordsAtOnce * kTlsRecordBytes + 1024;

constexpr absl::string_view kSecretName = "link";

// OpenSSL keeps its errors by thread: none is left for the next one to find.
absl::Status TlsFailed(absl::string_view what) {
  const char* const reason = ERR_reason_error_string(ERR_peek_error());
  ERR_clear_error();
  return absl::UnavailableError(
      absl::StrCat("TLS: ", what, ": ",
                   reason != nullptr ? reason : "the connection broke"));
}

unsigned CopySecret(SSL* session, unsigned char* to, unsigned room) {
  const auto& secret = *static_cast<std::string*>(SSL_get_app_data(session));
  if (secret.size() > room) return 0;
  std::ranges::copy(secret, to);
  return static_cast<unsigned>(secret.size());
}

unsigned OfferSecret(SSL* session, const char* /*hint*/, char* name,
                     unsigned name_room, unsigned char* to, unsigned room) {
  if (kSecretName.size() >= name_room) return 0;
  *std::ranges::copy(kSecretName, name).out = '\0';
  return CopySecret(session, to, room);
}

unsigned FindSecret(SSL* session, const char* /*name*/, unsigned char* to,
                    unsigned room) {
  return CopySecret(session, to, room);
}

// Null: OpenSSL refuses.
SSL* NewLinkSession(LinkTls::End end) {
  const std::unique_ptr<SSL_CTX, void (*)(SSL_CTX*)> owner(
      SSL_CTX_new(TLS_method()), SSL_CTX_free);
  SSL_CTX* const context = owner.get();
  if (context == nullptr ||
      SSL_CTX_set_min_proto_version(context, TLS1_3_VERSION) != 1 ||
      SSL_CTX_set_ciphersuites(context, "TLS_AES_128_GCM_SHA256") != 1 ||
      SSL_CTX_set_num_tickets(context, 0) != 1) {
    return nullptr;
  }
  // Frames tell their length: one that is cut short is not taken.
  SSL_CTX_set_options(context, SSL_OP_IGNORE_UNEXPECTED_EOF);
  if (end == LinkTls::End::kSends) {
    SSL_CTX_set_psk_client_callback(context, OfferSecret);
  } else {
    SSL_CTX_set_psk_server_callback(context, FindSecret);
    SSL_CTX_set_read_ahead(context, 1);
    SSL_CTX_set_default_read_buffer_len(context, kTlsBufferBytes);
  }
  return SSL_new(context);
}

}  // namespace

void LinkTls::Free::operator()(SSL* ssl) const { SSL_free(ssl); }
void LinkTls::Free::operator()(BIO* bio) const { BIO_free(bio); }

LinkTls::LinkTls(std::string secret) : secret_(std::move(secret)) {}

absl::StatusOr<std::unique_ptr<LinkTls>> LinkTls::Make(End end, int socket,
                                                       std::string secret) {
  std::unique_ptr<LinkTls> tls(new LinkTls(std::move(secret)));
  tls->session_.reset(NewLinkSession(end));
  SSL* const session = tls->session_.get();
  BIO* written = nullptr;
  BIO* unsent = nullptr;
  if (session == nullptr || SSL_set_rfd(session, socket) != 1 ||
      BIO_new_bio_pair(&written, kTlsBufferBytes, &unsent, 1) != 1) {
    return TlsFailed("setting up");
  }
  tls->unsent_.reset(unsent);
  SSL_set0_wbio(session, written);
  SSL_set_app_data(session, &tls->secret_);
  if (end == End::kSends) {
    SSL_set_connect_state(session);
  } else {
    SSL_set_accept_state(session);
  }
  return tls;
}

absl::Status LinkTls::Shake() {
  ERR_clear_error();
  const int result = SSL_do_handshake(session_.get());
  if (result != 1) {
    const int why = SSL_get_error(session_.get(), result);
    return why == SSL_ERROR_WANT_READ ? absl::OkStatus()
                                      : TlsFailed("handshake");
  }
  // TLS lets a server pass over the secret and show any certificate.
  if (SSL_session_reused(session_.get()) != 1) {
    return absl::UnavailableError(
        "TLS: the other end does not know the link's secret");
  }
  is_open_ = true;
  return absl::OkStatus();
}

absl::StatusOr<size_t> LinkTls::Write(
    std::span<const absl::string_view> pieces) {
  absl::string_view piece;
  const auto take = [&](size_t bytes_max) {
    if (piece.empty() && !pieces.empty()) {
      piece = pieces.front();
      pieces = pieces.subspan(1);
    }
    const absl::string_view part = piece.substr(0, bytes_max);
    piece.remove_prefix(part.size());
    return part;
  };
  size_t taken = 0;
  for (size_t i = 0; i < kTlsRecordsAtOnce; ++i) {
    absl::string_view record = take(kTlsRecordBytes);
    if (record.size() < kTlsRecordBytes && !pieces.empty()) {
      gathered_.assign(record.data(), record.size());
      while (gathered_.size() < kTlsRecordBytes && !pieces.empty()) {
        absl::StrAppend(&gathered_, take(kTlsRecordBytes - gathered_.size()));
      }
      record = gathered_;
    }
    if (record.empty()) break;
    RETURN_IF_ERROR(WriteRecord(record));
    taken += record.size();
  }
  return taken;
}

absl::Status LinkTls::WriteRecord(absl::string_view bytes) {
  SSL* const session = session_.get();
  if (++records_ % kRecordsPerKey == 0 &&
      SSL_key_update(session, SSL_KEY_UPDATE_NOT_REQUESTED) != 1) {
    return TlsFailed("changing keys");
  }
  size_t written = 0;
  if (SSL_write_ex(session, bytes.data(), bytes.size(), &written) != 1) {
    return TlsFailed("writing");
  }
  return absl::OkStatus();
}

std::span<const absl::string_view> LinkTls::rest() {
  char* bytes = nullptr;
  const int count = BIO_nread0(unsent_.get(), &bytes);
  if (count <= 0) return {};
  rest_ = {bytes, static_cast<size_t>(count)};
  return {&rest_, 1};
}

void LinkTls::Sent(size_t bytes) {
  char* gone = nullptr;
  BIO_nread(unsent_.get(), &gone, static_cast<int>(bytes));
}

absl::StatusOr<size_t> LinkTls::Read(std::span<char> room) {
  SSL* const session = session_.get();
  ERR_clear_error();
  size_t filled = 0;
  do {
    size_t bytes = 0;
    if (SSL_read_ex(session, room.data() + filled, room.size() - filled,
                    &bytes) != 1) {
      const int why = SSL_get_error(session, 0);
      if (why == SSL_ERROR_WANT_READ) break;
      if (why == SSL_ERROR_SSL) return TlsFailed("reading");
      return absl::OutOfRangeError("the peer closed the link");
    }
    filled += bytes;
    // Asking the socket once more would mostly be in vain.
  } while (filled < room.size() && SSL_has_pending(session) == 1);
  return filled;
}

}  // namespace trireme
