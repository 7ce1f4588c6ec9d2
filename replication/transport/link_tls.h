// LinkTls encrypts one end of a link (replication/transport/peer_link.h): TLS
// 1.3 with a secret that both ends have beforehand, and no certificates. The
// link's stream has checked those, and brought the secret.
//
// It reads from the socket itself. What it has to say waits in rest(), to be
// sent with one system call for many TLS records.
//
// Owned by the link's end. One thread at a time.
#ifndef TRIREME_REPLICATION_TRANSPORT_LINK_TLS_H_
#define TRIREME_REPLICATION_TRANSPORT_LINK_TLS_H_

#include <openssl/types.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace trireme {

// An error is its last word; Unavailable, unless said otherwise.
class LinkTls {
 public:
  enum class End : uint8_t { kSends, kReceives };
  // A cipher's key is replaced after so many TLS records (RFC 8446 §5.5).
  static constexpr uint64_t kRecordsPerKey = 1u << 16;

  // `socket` does not block, and outlives it.
  static absl::StatusOr<std::unique_ptr<LinkTls>> Make(End end, int socket,
                                                       std::string secret);

  // Takes the handshake as far as what has arrived allows.
  absl::Status Shake();
  // The other end has shown that it knows the secret.
  bool is_open() const { return is_open_; }

  // Once it is open, and rest() is empty. Returns how many bytes it has taken,
  // from the first piece on.
  absl::StatusOr<size_t> Write(std::span<const absl::string_view> pieces);
  // What waits to be sent, as FrameWriter has it.
  std::span<const absl::string_view> rest();
  void Sent(size_t bytes);

  // Once it is open. Returns how much of `room` it has filled: less than all
  // only if more has to come from the socket first. OutOfRange: the other end
  // has closed.
  absl::StatusOr<size_t> Read(std::span<char> room);

 private:
  struct Free {
    void operator()(SSL* ssl) const;
    void operator()(BIO* bio) const;
  };

  explicit LinkTls(std::string secret);

  absl::Status WriteRecord(absl::string_view bytes);

  std::string secret_;
  std::unique_ptr<BIO, Free> unsent_;  // The other half is the session's.
  std::unique_ptr<SSL, Free> session_;
  bool is_open_ = false;
  uint64_t records_ = 0;    // Written.
  std::string gathered_;    // Small pieces, for one record.
  absl::string_view rest_;  // Of `unsent_`.
};

}  // namespace trireme

#endif  // TRIREME_REPLICATION_TRANSPORT_LINK_TLS_H_
