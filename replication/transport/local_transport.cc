#include "replication/transport/local_transport.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "storage/base/status_macros.h"

namespace trireme {

void LocalTransport::Add(NodeId node, EnvelopeReceiver* receiver,
                         ReplicatedState* state) {
  absl::MutexLock lock(&mu_);
  members_[node] = {receiver, state};
}

void LocalTransport::Remove(NodeId node) {
  absl::MutexLock lock(&mu_);
  members_.erase(node);
}

bool LocalTransport::Send(NodeId to, Envelope envelope) {
  // Under the lock, so that Remove returns only when nobody is being called.
  absl::ReaderMutexLock lock(&mu_);
  const auto member = members_.find(to);
  if (member == members_.end()) return false;
  member->second.receiver->Receive(std::move(envelope));
  return true;
}

absl::StatusOr<std::unique_ptr<StateSource>> LocalTransport::PullState(
    NodeId from, GroupId group, absl::string_view held) {
  ASSIGN_OR_RETURN(ReplicatedState* const state, StateOf(from));
  return state->OpenSource(group, held);
}

absl::StatusOr<std::unique_ptr<DigestSource>> LocalTransport::OpenDigest(
    NodeId from, GroupId group) {
  ASSIGN_OR_RETURN(ReplicatedState* const state, StateOf(from));
  return state->OpenDigest(group);
}

absl::Status LocalTransport::Distrust(NodeId node, absl::string_view why) {
  ASSIGN_OR_RETURN(ReplicatedState* const state, StateOf(node));
  return state->Distrust(why);
}

absl::StatusOr<ReplicatedState*> LocalTransport::StateOf(NodeId node) {
  absl::ReaderMutexLock lock(&mu_);
  const auto member = members_.find(node);
  if (member == members_.end() || member->second.state == nullptr) {
    return absl::UnavailableError(
        absl::StrCat("node ", node.value(), " is not running"));
  }
  return member->second.state;
}

}  // namespace trireme
