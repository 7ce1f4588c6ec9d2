// A link carries the envelopes of one Exchange stream on a bare connection
// beside it, to the same port: a small message costs gRPC several times what
// both nodes do with it (docs/replication.md#links).
//
// The stream stays open: it has shown who calls and brings the link's key. Each
// of the two ends the other. Who is offered no key, or cannot make the
// connection, uses the stream.
#ifndef TRIREME_REPLICATION_PEER_LINK_H_
#define TRIREME_REPLICATION_PEER_LINK_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "absl/base/thread_annotations.h"
#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/synchronization/mutex.h"
#include "replication/crew.h"
#include "replication/frame_reader.h"
#include "replication/frame_writer.h"
#include "trireme/v1/replication.pb.h"

namespace trireme {

// The key in the stream's initial metadata.
inline constexpr char kLinkMetadata[] = "trireme-link";
// What a link begins with; then its key.
inline constexpr char kLinkGreeting[] = "trireme-link-1 ";
inline constexpr size_t kLinkKeyBytes = 32;

// The end that sends. One thread at a time.
class LinkSender {
 public:
  // `peer`: where the stream leads, as gRPC tells it. Takes at most a second
  // to connect, and another one to be let in.
  static absl::StatusOr<std::unique_ptr<LinkSender>> Connect(
      absl::string_view peer, absl::string_view key);
  ~LinkSender();
  LinkSender(const LinkSender&) = delete;
  LinkSender& operator=(const LinkSender&) = delete;

  // After kPart the connection takes no more now: SendRest goes on, until all
  // is sent, before the next message.
  enum class Sent { kAll, kPart, kBroken };
  Sent Send(Envelope envelope);
  Sent SendRest();

  int socket() const { return socket_; }

 private:
  explicit LinkSender(int socket) : socket_(socket) {}

  const int socket_;
  FrameWriter frame_;
};

// The ends that receive, of all peers. Thread-safe.
class LinkReceivers {
 public:
  // An error ends the link.
  using Take = absl::AnyInvocable<absl::Status(v1::Envelope&)>;
  // Called once, last; what ended it, or OK.
  using Ended = absl::AnyInvocable<void(absl::Status)>;

  // The key of a link that may be made, once, until Withdraw. `crew` works at
  // what it brings.
  std::string Offer(Crew* crew, Take take, Ended ended);
  // Nobody is called afterwards. Not for `take` and `ended` themselves.
  void Withdraw(const std::string& key);

  // Owns the connection, which begins with a greeting.
  void Accept(int connection);

 private:
  struct Link {
    Crew* crew;
    Take take;
    Ended ended;
    int connection = -1;
    uint64_t listening = 0;
    FrameReader frames = {};
    v1::Envelope envelope = {};
  };

  // False: it has ended.
  static bool Read(Link& link);
  static absl::Status TakeFrames(Link& link);

  absl::Mutex mu_;
  std::map<std::string, std::unique_ptr<Link>> links_ ABSL_GUARDED_BY(mu_);
};

}  // namespace trireme

#endif  // TRIREME_REPLICATION_PEER_LINK_H_
