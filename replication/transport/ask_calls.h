// AskCalls sends this node's questions to its peers, and tracks those in flight
// so that no callback runs after the node has stopped.
//
// Owned by a GrpcTransport. Thread-safe.
#ifndef TRIREME_REPLICATION_TRANSPORT_ASK_CALLS_H_
#define TRIREME_REPLICATION_TRANSPORT_ASK_CALLS_H_

#include <memory>
#include <string>

#include "absl/base/thread_annotations.h"
#include "absl/container/flat_hash_set.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "replication/transport.h"
#include "replication/transport/peer_gate.h"
#include "trireme/internal/replication.grpc.pb.h"

namespace trireme {

class AskCalls {
 public:
  // After Stop, it calls `done` immediately with Unavailable.
  void Ask(std::shared_ptr<v1::Replication::Stub> peer, const PeerCaller& self,
           std::string question, absl::Duration timeout,
           QuestionReceiver::Done done);
  // Cancels the calls in flight, and waits until their callbacks have returned
  // and are destroyed.
  void Stop();

 private:
  struct Call;

  bool Add(const std::shared_ptr<Call>& call);
  void Finish(Call* call, const grpc::Status& status);

  absl::Mutex mu_;
  bool stopped_ ABSL_GUARDED_BY(mu_) = false;
  absl::flat_hash_set<std::shared_ptr<Call>> calls_ ABSL_GUARDED_BY(mu_);
};

}  // namespace trireme

#endif  // TRIREME_REPLICATION_TRANSPORT_ASK_CALLS_H_
