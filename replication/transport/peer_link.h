// A link carries the envelopes of one Exchange stream on a connection beside
// it, to the same port: a small message costs gRPC several times what both
// nodes do with it (docs/internals/replication.md#links).
//
// The stream stays open: it has shown who calls and brings the link's offer.
// Each of the two ends the other. Who is offered none, or cannot make the
// connection, uses the stream.
#ifndef TRIREME_REPLICATION_TRANSPORT_PEER_LINK_H_
#define TRIREME_REPLICATION_TRANSPORT_PEER_LINK_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/synchronization/mutex.h"
#include "replication/crew.h"
#include "replication/transport/frame_reader.h"
#include "replication/transport/frame_writer.h"
#include "replication/transport/link_kind.h"
#include "replication/transport/link_tls.h"
#include "trireme/internal/replication.pb.h"

namespace trireme {

// Where the stream's initial metadata has the offer: the link's key, and with
// TLS its secret behind that. Each kind has a name of its own, so that nobody
// takes one for the other.
inline const char* LinkMetadata(LinkKind kind) {
  return kind == LinkKind::kTls ? "trireme-tls-link" : "trireme-link";
}
// What a link begins with; then its key.
inline constexpr char kLinkGreeting[] = "trireme-link-1 ";
inline constexpr size_t kLinkKeyBytes = 32;
inline constexpr size_t kLinkSecretBytes = 64;

// The end that sends. One thread at a time.
class LinkSender {
 public:
  // `peer`: where the stream leads, as gRPC tells it. Takes at most a second
  // to connect, another one to be let in, and five for TLS.
  static absl::StatusOr<std::unique_ptr<LinkSender>> Connect(
      LinkKind kind, absl::string_view peer, absl::string_view offer);
  ~LinkSender();
  LinkSender(const LinkSender&) = delete;
  LinkSender& operator=(const LinkSender&) = delete;

  enum class Sent { kAll, kPart, kBroken };
  // Call SendRest until it returns kAll, before you begin the next message.
  void Begin(Envelope envelope) { frame_.Begin(std::move(envelope)); }
  // kPart: the connection takes no more at the moment.
  Sent SendRest();

  int socket() const { return socket_; }

 private:
  explicit LinkSender(int socket) : socket_(socket) {}

  absl::Status Encrypt(absl::string_view secret);

  const int socket_;
  FrameWriter frame_;
  std::unique_ptr<LinkTls> tls_;  // Null: the link is bare.
};

// The ends that receive, of all peers. Thread-safe.
class LinkReceivers {
 public:
  // An error ends the link.
  using Take = absl::AnyInvocable<absl::Status(v1::Envelope&)>;
  // Called once, last; what ended it, or OK. Not for one whose handshake has
  // failed: its peer goes on by the stream.
  using Ended = absl::AnyInvocable<void(absl::Status)>;

  // The offer of a link that may be made, once, until Withdraw. `crew` works at
  // what it brings.
  std::string Offer(LinkKind kind, Crew* crew, Take take, Ended ended);
  // Nobody is called afterwards. Not for `take` and `ended` themselves.
  void Withdraw(const std::string& offer);

  // Owns the connection, which begins with a greeting.
  void Accept(int connection);

 private:
  struct Link {
    Crew* crew;
    Take take;
    Ended ended;
    std::string secret;  // Empty: it is bare.
    int connection = -1;
    std::unique_ptr<LinkTls> tls = nullptr;
    uint64_t listening = 0;
    FrameReader frames = {};
    v1::Envelope envelope = {};
  };

  // False: the connection is not taken.
  static bool Begin(Link& link, int connection);
  // False: it has ended.
  static bool Hear(Link& link);
  static bool Read(Link& link);
  static absl::Status TakeFrames(Link& link);

  absl::Mutex mu_;
  std::map<std::string, std::unique_ptr<Link>> links_ ABSL_GUARDED_BY(mu_);
};

}  // namespace trireme

#endif  // TRIREME_REPLICATION_TRANSPORT_PEER_LINK_H_
