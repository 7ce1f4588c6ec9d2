// PeerConnection is this node's Exchange stream to one peer, with its link
// (replication/transport/peer_link.h): it queues envelopes, sends all that wait
// in one message, and connects again when the stream breaks.
//
// Owned by the GrpcTransport. Thread-safe.
#ifndef TRIREME_REPLICATION_TRANSPORT_PEER_CONNECTION_H_
#define TRIREME_REPLICATION_TRANSPORT_PEER_CONNECTION_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "grpcpp/security/credentials.h"
#include "replication/identity.h"
#include "replication/transport.h"
#include "replication/transport/link_kind.h"
#include "replication/transport/peer_addresses.h"
#include "replication/transport/peer_gate.h"
#include "storage/base/monotonic_event.h"
#include "trireme/internal/replication.grpc.pb.h"

namespace trireme {

class PeerConnection {
 public:
  // See GrpcTransportOptions for `on_retired`.
  PeerConnection(PeerCaller self, NodeId peer,
                 std::shared_ptr<const PeerAddresses> addresses,
                 std::shared_ptr<grpc::ChannelCredentials> credentials,
                 LinkKind links, uint64_t queued_bytes_max,
                 std::function<void(const std::string&)> on_retired = nullptr);
  ~PeerConnection();

  // Opens the stream, and again whenever it breaks, until Stop.
  void Start(EnvelopeReceiver* receiver);
  void Stop();

  // Asks the peer who it is, and says who asks. Blocks for at most two seconds.
  absl::StatusOr<Identity> Introduce(const Identity& self = {});

  bool Send(Envelope envelope);
  // Why nothing can be sent now; OK when it can.
  absl::Status state();
  // A call to the peer has failed: what keeps it away is told once.
  void OnFailure(const std::string& why);
  // For calls to the peer where it is now.
  std::shared_ptr<v1::Replication::Stub> stub();

 private:
  class Stream;

  // The connecting thread: opens a stream, waits for its end, tells the
  // receiver, waits a little, and so on.
  void Run();
  // Called by the stream.
  void OnConnected(Stream* stream);
  void OnBroken();
  void OnWriteDone(Stream* stream, bool ok);

  void MaybeWrite(Stream* stream) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  Envelope TakeQueued() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  static void Merge(Envelope from, Envelope* into);
  static uint64_t SizeOf(const Envelope& envelope);

  // Set at construction.
  const PeerCaller self_;
  const NodeId peer_;
  const std::shared_ptr<const PeerAddresses> addresses_;
  const std::shared_ptr<grpc::ChannelCredentials> credentials_;
  const LinkKind links_;
  const uint64_t queued_bytes_max_;
  const std::function<void(const std::string&)> on_retired_;

  EnvelopeReceiver* receiver_ = nullptr;  // Set by Start.
  std::thread thread_;

  MonotonicEvent stop_;  // Ends the pause between two streams.

  absl::Mutex mu_;
  std::string address_ ABSL_GUARDED_BY(mu_);  // That stub_ calls.
  std::shared_ptr<v1::Replication::Stub> stub_ ABSL_GUARDED_BY(mu_);
  bool stopping_ ABSL_GUARDED_BY(mu_) = false;
  bool connected_ ABSL_GUARDED_BY(mu_) = false;
  bool broken_ ABSL_GUARDED_BY(mu_) = false;         // This stream is.
  bool was_connected_ ABSL_GUARDED_BY(mu_) = false;  // In this stream's life.
  Stream* stream_ ABSL_GUARDED_BY(mu_) = nullptr;
  bool writing_ ABSL_GUARDED_BY(mu_) = false;
  std::vector<Envelope> queue_ ABSL_GUARDED_BY(mu_);
  uint64_t queued_bytes_ ABSL_GUARDED_BY(mu_) = 0;
  std::string failure_ ABSL_GUARDED_BY(mu_);  // Of the last call.
  std::string told_ ABSL_GUARDED_BY(mu_);     // Of the failures.
  absl::Time tell_at_ ABSL_GUARDED_BY(mu_);   // The next, if it is another.
};

}  // namespace trireme

#endif  // TRIREME_REPLICATION_TRANSPORT_PEER_CONNECTION_H_
